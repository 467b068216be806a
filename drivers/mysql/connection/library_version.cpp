#include "drivers/mysql/connection/library_version.hpp"

#include <fmt/core.h>

#include <string>
#include <string_view>

#include "harness/base/errors.hpp"

namespace lockmark::mysql {
namespace {

// Before you extend this range, compare st_mariadb_methods, MYSQL_DATA, NET and the login code with
// those of the last supported series, and run `./check --area mysql`.
constexpr unsigned long oldest_mariadb = 3'03'02;
constexpr unsigned long first_unknown_mariadb = 3'05'00;

constexpr unsigned long first_verifying_by_default = 3'04'00;
constexpr unsigned long first_with_verification_callback = 3'04'03;

std::string dotted_version(unsigned long version) {
  return fmt::format("{}.{}.{}", version / 10000, version / 100 % 100, version % 100);
}

void check_same_series(std::string_view library, unsigned long loaded, unsigned long built_with) {
  if (loaded / 100 == built_with / 100) return;
  throw usage_error(
      "{} {} is installed, but lockmark was built with version {}; rebuild lockmark, or use its "
      "tarball or wheel, which includes a client library",
      library, dotted_version(loaded), dotted_version(built_with));
}

}  // namespace

void check_mariadb_version(unsigned long loaded) {
  if (loaded >= oldest_mariadb && loaded < first_unknown_mariadb) return;
  throw usage_error(
      "MariaDB Connector/C {} is not supported; install a version from 3.3.2 to 3.4.x, or use "
      "lockmark's tarball or wheel, which includes the library",
      dotted_version(loaded));
}

void check_mariadb_tls_version(unsigned long loaded, unsigned long built_with) {
  check_same_series("cannot use TLS: MariaDB Connector/C", loaded, built_with);
  for (const unsigned long version : {loaded, built_with}) {
    if (version < first_verifying_by_default || version >= first_with_verification_callback) {
      continue;
    }
    throw usage_error(
        "cannot use TLS with MariaDB Connector/C {}; upgrade it to 3.4.3 or later, and rebuild "
        "lockmark",
        dotted_version(version));
  }
}

void check_mysql_version(unsigned long loaded, unsigned long built_with) {
  check_same_series("MySQL's client library", loaded, built_with);
}

}  // namespace lockmark::mysql
