// The part of a run_controller that gathers the evidence for server_cpu.hpp.
#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/engine/run/controller.hpp"

namespace lockmark::run {
namespace {

// Servers run their timers ten times a second. A server that is not quiet in the first period gets
// longer ones, in which it can finish starting, and in which a reading costs less.
constexpr duration first_idle_period = std::chrono::milliseconds{200};
constexpr duration longest_idle_period = std::chrono::milliseconds{800};

// Monitoring, including lockmark's own, reads each node less often than this.
constexpr double most_readings_per_s = 5;
// Upper bounds of lockmark's own requests that are neither counted nor discounted: the surveys
// after an election, the renewals of the run's marker, and the housekeeping beside a heavy load.
constexpr double uncounted_per_node = 8;
constexpr double uncounted_per_s = 0.5;
constexpr double uncounted_share = 0.001;

// A shorter period has a larger error, so it must show a quiet server without any allowance.
double error_in_longest_period(const server_report& reading) {
  return reading.cpu_error_s / to_seconds(longest_idle_period);
}

// How many requests other clients have sent at least, if the server counts them. An external
// client's traffic is unknown.
std::uint64_t requests_of_others(const result& r) {
  if (r.client || r.sent.commands == 0) return 0;
  // Only the second count is without the housekeeper's requests.
  const std::uint64_t all =
      std::min(r.server_did.received_commands, found_in(r.server, "commands"));
  const double uncounted = (uncounted_per_node * static_cast<double>(r.server_did.cpu.size())) +
                           (uncounted_per_s * r.server_counted_s) +
                           (uncounted_share * static_cast<double>(r.sent.commands));
  const std::uint64_t own = r.sent.commands + static_cast<std::uint64_t>(uncounted);
  return all - std::min(all, own);
}

// A count does not show what requests cost, and one read can scan all keys. The housekeeper's
// requests are discounted only in a complete run.
bool has_costly_requests(const result& r) {
  const server_report& did = r.server_did;
  const double node_s = std::max(1.0, r.server_counted_s) * static_cast<double>(did.cpu.size());
  return did.maintenance_requests > 0 || (r.how == ending::complete && requests_of_others(r) > 0) ||
         static_cast<double>(did.statistics_requests) > most_readings_per_s * node_s;
}

// An external client's traffic is unknown, and its library may send any command.
double share_of_other_clients(const result& r, double cpu_s) {
  if (r.client || r.sent.commands == 0) return 0;
  const auto beyond = [](std::uint64_t own, std::uint64_t all) {
    return all > own ? 1 - (static_cast<double>(own) / static_cast<double>(all)) : 0;
  };
  double others_s = 0;
  for (const server_work& work : r.server_did.work) {
    if (work.kind == work_kind::other_clients && work.effect == work_effect::stalls_server)
      others_s = std::max(others_s, static_cast<double>(work.total_us) / 1e6);
  }
  return std::max({beyond(r.sent.bytes_out, r.server_did.received_bytes),
                   beyond(r.sent.commands, r.sent.commands + requests_of_others(r)),
                   cpu_s > 0 ? std::min(1.0, others_s / cpu_s) : 0});
}

}  // namespace

task<cpu_period> run_controller::watch_idle_servers(duration length) {
  if (cpu_meter_ && !setup_.server_cpu.processes.empty()) {
    cpu_meter_->start(loop_.now());
    co_await loop_.sleep_for(length);
    self_measurement unused;
    co_return cpu_meter_->stop(loop_.now(), unused);
  }
  const server_counters before = co_await read_counters(cleaning_within);
  const time_point since = loop_.now();
  co_await loop_.sleep_for(length);
  const server_counters after = co_await read_counters(cleaning_within);
  server_counters growth = grown(before, after);
  co_return cpu_period{to_seconds(loop_.now() - since), take_report(growth).cpu};
}

task<void> run_controller::measure_idle_cpu(server_counters at_rest) {
  idle_cores* const known = setup_.server_cpu.idle;
  const server_report reading =
      setup_.server_cpu.processes.empty() ? take_report(at_rest) : server_report{};
  const bool has_source = !setup_.server_cpu.processes.empty() || !reading.cpu.empty();
  if (known == nullptr || !has_source || !job_.faults.empty()) co_return;
  idle_cores_ = *known;
  for (duration length = first_idle_period;
       known->empty() && length <= longest_idle_period && interrupts() == 0; length *= 2) {
    const cpu_period idle = co_await watch_idle_servers(length);
    if (idle.nodes.empty()) co_return;
    idle_cores_ = cores_of(idle);
    const double error = length == longest_idle_period ? error_in_longest_period(reading) : 0;
    if (is_quiet(idle_cores_, error)) *known = idle_cores_;
  }
}

// The processes are read at both ends of the window, and the counters at those of the whole load.
server_cpu run_controller::find_server_cpu(const result& r) const {
  const bool is_of_processes = !server_processes_.load.nodes.empty();
  cpu_evidence seen = server_processes_;
  if (!is_of_processes) {
    const server_report& did = r.server_did;
    seen = {.load = {r.server_counted_s, did.cpu},
            .cycles = r.grants_in_all,
            .idle_error = error_in_longest_period(did),
            .unread_nodes = did.nodes - std::min<std::uint64_t>(did.nodes, did.cpu.size())};
  }
  if (!job_.faults.empty()) return {.why_unknown = msg<"cpu_faults">()};
  const auto has_idle_cost = [this](const node_cpu& n) { return idle_cores_.contains(n.name); };
  if (seen.load.nodes.empty() || r.how == ending::server_lost ||
      !std::ranges::all_of(seen.load.nodes, has_idle_cost)) {
    const bool has_source = !idle_cores_.empty() || !seen.load.nodes.empty();
    return {.why_unknown = has_source ? msg<"cpu_not_counted">() : msg<"cpu_not_reported">()};
  }
  seen.idle = idle_cores_;
  double cores = 0;
  for (const node_cpu& node : seen.load.nodes) cores += node.cpu_s / seen.load.seconds;
  seen.others_share = share_of_other_clients(r, cores * r.server_counted_s);
  seen.has_costly_requests = has_costly_requests(r);
  server_cpu cost = cost_of_cycle(seen);
  cost.source = is_of_processes ? "process" : "statistics";
  cost.connections = setup_.server_cpu.connections;
  if (!is_of_processes) cost.busiest_node = with_server_addresses(cost.busiest_node);
  return cost;
}

}  // namespace lockmark::run
