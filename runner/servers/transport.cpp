#include "runner/servers/transport.hpp"

#include <exception>
#include <optional>
#include <utility>

#include "drivers/backends.hpp"
#include "drivers/postgres/connection/login_parameters.hpp"
#include "harness/api/server_admin.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/url_text.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"
#include "runner/jobs/run_names.hpp"

namespace lockmark::cli {
namespace {

task<void> try_login(loop& l, server_admin& admin, std::optional<bool>& is_encrypted) {
  std::exception_ptr failure;
  try {
    is_encrypted = co_await admin.negotiates_encryption(l.now() + housekeeping::contact_timeout);
  } catch (const no_server&) {
    is_encrypted.reset();  // an adapter may have a login or a route that lockmark lacks
  } catch (...) {
    failure = std::current_exception();
  }
  co_await admin.close(l.now() + housekeeping::contact_timeout);
  if (failure) std::rethrow_exception(failure);
}

}  // namespace

std::string with_inherited_security(std::string url) {
  const auto t = config::parse_target(url);
  if (!t || !t->scheme.starts_with("postgres")) return url;
  for (const auto& [name, value] : postgres::inherited_security(*t)) {
    url = with_parameter(url, name, value);
  }
  return url;
}

bool settle_transport(std::string& url, option_values& options) {
  const auto option = options.find("server");
  std::string& server = url.starts_with("exec:") && option != options.end() ? option->second : url;
  server = with_inherited_security(std::move(server));
  const auto t = config::parse_target(server);
  if (!t || !config::find_scheme(t->scheme)->negotiates_tls) return false;
  if (t->tls.explicit_mode && !t->tls.on && !t->tls.preferred) return false;

  const real_clock clock;
  loop l{clock};
  const driver_setup setup{.target = server, .run_names = {new_run_id(), {}, ""}, .options = {}};
  const auto admin = backends::of<&backend::make_admin>(t->scheme)(l, setup);
  std::optional<bool> is_encrypted;
  run_to_end(l, try_login(l, *admin, is_encrypted));
  if (!t->tls.on && is_encrypted == true) server = with_parameter(server, "sslmode", "require");
  return is_encrypted == false;
}

}  // namespace lockmark::cli
