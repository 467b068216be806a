#include "drivers/mysql/connection/library_version.hpp"

#include <gmock/gmock.h>

#include "harness/base/errors.hpp"

namespace lockmark::mysql {
namespace {

auto is_refused_with(const char* text) {
  return testing::ThrowsMessage<usage_error>(testing::HasSubstr(text));
}

TEST(library_version, accepts_both_known_series_of_mariadb) {
  for (const unsigned long version : {30302UL, 30320UL, 30400UL, 30410UL, 30499UL}) {
    EXPECT_NO_THROW(check_mariadb_version(version)) << version;
  }
}

TEST(library_version, refuses_an_unknown_layout) {
  EXPECT_THAT([] { check_mariadb_version(30301); }, is_refused_with("3.3.1 is not supported"));
  EXPECT_THAT([] { check_mariadb_version(30500); }, is_refused_with("3.5.0 is not supported"));
  EXPECT_THAT([] { check_mariadb_version(40010); }, is_refused_with("4.0.10 is not supported"));
}

TEST(library_version, a_patch_update_needs_no_rebuild) {
  EXPECT_NO_THROW(check_mariadb_tls_version(30321, 30319));
  EXPECT_NO_THROW(check_mariadb_tls_version(30411, 30403));
  EXPECT_NO_THROW(check_mysql_version(80407, 80406));
}

TEST(library_version, another_series_needs_a_rebuild) {
  EXPECT_THAT([] { check_mariadb_tls_version(30410, 30320); },
              is_refused_with("3.4.10 is installed, but lockmark was built with version 3.3.20"));
  EXPECT_THAT([] { check_mysql_version(90100, 80406); }, is_refused_with("rebuild lockmark"));
}

TEST(library_version, tls_needs_the_verification_callback) {
  EXPECT_THAT([] { check_mariadb_tls_version(30401, 30410); }, is_refused_with("C 3.4.1; upgrade"));
  EXPECT_THAT([] { check_mariadb_tls_version(30410, 30402); }, is_refused_with("C 3.4.2; upgrade"));
}

}  // namespace
}  // namespace lockmark::mysql
