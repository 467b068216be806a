#include "runner/clients/client_features.hpp"

#include "harness/base/async/scope.hpp"
#include "runner/jobs/run_names.hpp"
#include "runner/servers/transport.hpp"

namespace lockmark::cli {
namespace {

task<void> read_handshake(loop& l, driver& client, description& about) {
  constexpr duration within = std::chrono::seconds{10};
  about = co_await client.prepare(l, l.now() + within);
  co_await client.wipe(l, l.now() + within);
}

}  // namespace

declared_client ask_client(const lock_kind& lock, const option_values& options,
                           const resolved_target& where, const std::string& prefix) {
  driver_setup setup{where.url, {new_run_id(), {"k0"}, prefix}, options};
  settle_transport(setup.target, setup.options);
  const auto client = lock.make(setup);
  const real_clock clock;
  loop l{clock};
  description about;
  run_to_end(l, read_handshake(l, *client, about));
  return declared_in(about);
}

}  // namespace lockmark::cli
