#include "drivers/exec/certificate_names.hpp"

#include <fmt/format.h>

#include <chrono>
#include <memory>

#include "harness/base/async/scope.hpp"
#include "harness/base/async/tls.hpp"
#include "harness/base/errors.hpp"
#include "harness/job/target/proxied.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark::exec {
namespace {

constexpr duration handshake_within = std::chrono::seconds{5};

// Null if the files cannot be read here. The adapter may know their format.
std::shared_ptr<const tls_context> context_for(const config::target& t) {
  tls_settings settings;
  settings.ca = t.tls.ca;
  settings.server_name = t.tls.server_name;
  settings.proxied = config::proxied_servers(t);
  try {
    return std::make_shared<tls_context>(settings);
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

task<void> try_handshake(loop& l, std::shared_ptr<const tls_context> context, host_port at,
                         std::error_code& error) {
  tls_stream stream(l, std::move(context));
  const time_point deadline = l.now() + handshake_within;
  error = co_await stream.connect(at.host, at.port, deadline);
}

}  // namespace

task<std::vector<std::string>> check_certificate_names(loop& l, config::target servers) {
  std::vector<std::string> warnings;
  const bool verifies_names = servers.tls.on && servers.tls.verify && servers.tls.verify_name;
  if (!verifies_names || config::find_scheme(servers.scheme)->negotiates_tls) co_return warnings;
  const auto context = context_for(servers);
  if (!context) co_return warnings;

  std::vector<std::error_code> errors(servers.hosts.size());
  scope handshakes(l);
  for (std::size_t i = 0; i < errors.size(); ++i) {
    handshakes.spawn(try_handshake(l, context, servers.reached_at(servers.hosts[i]), errors[i]));
  }
  co_await handshakes.join();

  for (std::size_t i = 0; i < errors.size(); ++i) {
    const std::string host = to_string(config::server_behind(servers, servers.hosts[i]));
    const std::string problem = errors[i].message();
    if (problem.find(other_name_advice) != std::string::npos) {
      throw usage_error("{}: {}", host, problem);
    }
    if (errors[i] != std::errc::timed_out) continue;
    warnings.push_back(fmt::format(
        "{} did not finish a TLS handshake in time, so lockmark has not checked its certificate",
        host));
  }
  co_return warnings;
}

}  // namespace lockmark::exec
