#include "harness/engine/run/external_client.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/api/external_session.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/job/job_keys.hpp"

namespace lockmark::run {
namespace {

// The mean number of clients in this phase.
double mean_clients_in(const result& r, series phase) {
  return static_cast<double>(r.totals[phase].sum_ns()) / static_cast<double>(r.window_ns);
}

// A client crosses the pipe for its acquire and again for its release. A key stays locked while its
// grant travels to lockmark and its release travels back, which takes as long as one call's IPC.
double pipe_share(const result& r) {
  const double in_pipe = mean_clients_in(r, series::pipe);
  const double clients = r.job.active_clients();
  const double places = static_cast<double>(r.job.key_count()) * r.holders;
  const bool excludes = r.holders > 0 && r.job.read_share == 0;
  return std::min(1.0, std::max(2 * in_pipe / clients, excludes ? in_pipe / places : 0));
}

// A library may pass a lock on between its threads without a request, so few commands alone prove
// nothing.
void check_that_grants_were_requested(result& r) {
  constexpr std::uint64_t fewest_grants = 100;
  constexpr std::uint64_t most_grants_per_command = 10;
  constexpr std::int64_t shortest_round_trip_ns = 5000;
  if (r.grants_in_all < fewest_grants || !r.has_server) return;
  const auto commands = r.server.find("commands");
  const bool is_counted = commands != r.server.end();
  if (is_counted && commands->second * most_grants_per_command >= r.grants_in_all) return;
  const stats::histogram& service = r.totals[series::service];
  const std::int64_t median_ns = service.value_at_quantile(0.5);
  if (!service.empty() && median_ns < shortest_round_trip_ns) {
    r.shortfalls.push_back(msg<"grants_without_requests">(median_ns));
  } else if (is_counted) {
    r.preflight.push_back(fmt::format(
        "the server counted only {} commands for {} grants, so most acquires sent no request; "
        "check for a forgotten await, and that the adapter uses the address from its setup",
        commands->second, r.grants_in_all));
  }
}

}  // namespace

void measure_external_client(result& r) {
  self_measurement& m = r.self;
  const stats::histogram& pipe = r.totals[series::pipe];
  m.pipe_p50_ns = pipe.value_at_quantile(0.5);
  m.pipe_p99_ns = pipe.value_at_quantile(0.99);
  m.pipe_unknown = !pipe.empty() && pipe.min_ns() == 0;
  const bool runs_cycles = declared_in(r.server_is).runs_cycles;
  if (r.window_ns <= 0 || (pipe.empty() && !runs_cycles)) return;
  check_that_grants_were_requested(r);
  if (r.job.arrives_by_rate()) return;
  if (pipe.empty()) {
    m.unplanned_share =
        mean_clients_in(r, series::timer_lag) / static_cast<double>(r.job.clients_in_all());
    return;
  }
  m.pipe_share = pipe_share(r);
  m.key_that_needs_calls = config::key_that_needs_calls(r.job);
}

}  // namespace lockmark::run
