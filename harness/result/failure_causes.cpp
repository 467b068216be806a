#include "harness/result/failure_causes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/external_session.hpp"
#include "harness/result/excuses.hpp"
#include "harness/result/phrases.hpp"

namespace lockmark::run {
namespace {

constexpr std::uint64_t fewest_errors = 3;

std::uint64_t failed_calls(const tally& n) {
  return n[counter::unavailable] + n[counter::doubt_deadline] + n[counter::doubt_lost];
}

// "instance 0 client 3", or "5 clients".
std::string clients_text(const result& r, const std::vector<std::uint32_t>& clients) {
  if (clients.size() != 1) return counted(clients.size(), "client");
  const std::uint64_t per_instance = std::max<std::uint64_t>(1, r.job.clients);
  return fmt::format("instance {} client {}", clients[0] / per_instance, clients[0] % per_instance);
}

std::string queue_text(const result& r, const waits::key_queue& q) {
  std::vector<std::string> facts;
  if (!q.holders.empty()) facts.push_back("held by " + clients_text(r, q.holders));
  if (!q.releasers.empty()) facts.push_back("being released by " + clients_text(r, q.releasers));
  if (facts.empty()) facts.emplace_back("granted to nobody");
  if (!q.waiters.empty()) facts.push_back("awaited by " + clients_text(r, q.waiters));
  return fmt::format("{} is {}", key_name(r, q.key), joined(facts, {}, " and "));
}

// One connection for each process is a multiplexed client, and one for each client is no pool.
std::string pool_hint(const result& r) {
  const auto use = std::ranges::find(r.resources, "connections", &resource_use::name);
  if (use == r.resources.end() || use->end <= static_cast<std::int64_t>(r.job.instances) ||
      use->end >= static_cast<std::int64_t>(r.job.clients_in_all())) {
    return "";
  }
  return fmt::format(". The {} clients have {} connections, so their pool may be exhausted",
                     r.job.clients_in_all(), use->end);
}

// The part of the longest gap in which the lock owed a grant, or a fault blocked it.
std::int64_t unserved_in_gap_ns(const result& r) {
  const findings& found = r.found;
  if (found.coverage.is_partial() || r.how == ending::server_lost) return found.longest_gap_ns;
  std::vector<excuse> spans;
  spans.reserve(r.faults.size());
  for (const fault_finding& f : r.faults) {
    spans.push_back({time_in(r, f.at_s), time_in(r, f.at_s) + f.blocked_ns});
  }
  for (const check::unserved_interval& i : found.intervals) {
    if (i.scope == check::unserved_scope::all) spans.push_back({i.from_ns, i.until_ns});
  }
  for (const trouble& t : r.troubles) spans.push_back({t.from_ns, t.until_ns});
  return covered_ns(spans, found.gap_began_ns, found.gap_began_ns + found.longest_gap_ns);
}

// A built-in lock times out only after a reply, so a stall would have failed or prolonged a call.
bool server_kept_replying(const result& r) {
  const stats::histogram failed = r.totals.failed_service.times.both();
  const std::int64_t longest_ns = std::max(
      {failed.max_ns(), r.totals[series::service].max_ns(), r.totals[series::release].max_ns()});
  return !r.client && !has_harmful_faults(r.job) && r.totals.errors.total() == 0 &&
         !failed.empty() && 2 * longest_ns < r.found.longest_gap_ns;
}

}  // namespace

bool has_hung(const result& r) {
  const auto& texts = r.totals.errors.texts;
  const bool had_no_reply =
      std::ranges::count(texts, no_external_reply, &error_counts::entry::text) > 0;
  return r.totals.errors.hung_clients > 0 || (r.how == ending::server_lost && had_no_reply);
}

message describe_hang(const result& r) {
  constexpr std::size_t keys_named = 2;
  std::vector<waits::key_queue> queues = r.found.waits.at_end;
  const char* const others = queues.size() > keys_named ? "; other keys are awaited too" : "";
  queues.resize(std::min(queues.size(), keys_named));
  const auto text = [&r](const waits::key_queue& q) { return queue_text(r, q); };
  const std::string keys =
      queues.empty() ? "no key is known to be awaited" : joined(queues, text, "; ") + others;
  if (!r.server_replied) return {"hang_server_unknown", {keys}};
  if (!*r.server_replied) return {"hang_server_silent", {keys}};
  return {"hang_server_replies", {keys + pool_hint(r)}};
}

bool client_hangs(const result& r) {
  const bool most_hang =
      r.how == ending::server_lost || 2 * r.totals.errors.hung_clients >= r.job.clients_in_all();
  return has_hung(r) && most_hang && r.server_replied == true;
}

// Timeouts behind a holder need no further explanation, even if the library logs each of them.
std::optional<cause> find_logged_errors(const result& r) {
  if (r.logged_errors.texts.empty() || has_harmful_faults(r.job)) return std::nullopt;
  const tally& n = r.totals.counts;
  const bool waited_for_holders = r.found.waits.all().share(waits::part::free) < 0.25;
  const std::uint64_t failed = n[counter::refused_busy] + failed_calls(n) +
                               (waited_for_holders ? 0 : n[counter::refused_deadline]);
  const error_counts::entry& top = r.logged_errors.texts.front();
  if (failed < fewest_errors || 100 * failed < n.attempts() || 4 * top.count < failed) {
    return std::nullopt;
  }
  const double share = static_cast<double>(n.not_granted()) / static_cast<double>(n.attempts());
  return cause{cause_kind::errors, {"bottleneck_logged", {whole_percent(share)}}};
}

std::optional<cause> find_refusals(const result& r) {
  const waits::profile& profile = r.found.waits;
  const bool is_otherwise_healthy = r.totals.errors.total() == 0 && !has_harmful_faults(r.job) &&
                                    !r.progress.stuck() && !r.progress.leaks();
  const auto tries = static_cast<double>(r.totals.counts[counter::tries]);
  if (!is_otherwise_healthy || tries <= 0 || r.job.has_steps() || profile.all().attempts <= 0)
    return std::nullopt;
  const double retries = tries - static_cast<double>(r.attempts());
  const double refused =
      (retries + static_cast<double>(r.totals.counts[counter::refused_busy])) / tries;
  const double with_holder =
      std::max(profile.contended / profile.all().attempts, profile.all().share(waits::part::held));
  if (refused < named_wait_share || with_holder > refused / 10) return std::nullopt;
  return cause{cause_kind::unknown, {"bottleneck_refusals", {whole_percent(refused)}}};
}

std::optional<cause> find_leak(const result& r) {
  const bool has_cost = 100 * r.totals.counts.not_granted() >= r.attempts() ||
                        r.found.waits.all().share(waits::part::free) >= 0.25;
  if (!r.progress.leaks() || !has_cost) return std::nullopt;
  return cause{cause_kind::outage, {"bottleneck_leak", {}}, resource::outage};
}

// Waiting for a server that does not answer looks like waiting for a key.
std::optional<cause> find_outage(const result& r, const wait_analysis& waits) {
  constexpr double shortest_outage_ns = 2e8;
  constexpr double gaps_per_outage = 20;
  constexpr double notable_share = 0.25;
  const tally& n = r.totals.counts;
  const auto gap_ns = static_cast<double>(r.found.longest_gap_ns);
  const double busy_ns = waits.busy_ns();
  // If the clients run in step, even a healthy server grants nothing for a release and an acquire.
  const double calls_ns = waits.lone_release_ns().value_or(0) + waits.lone_acquire_ns().value_or(0);
  const double stall_ns = static_cast<double>(unserved_in_gap_ns(r)) - calls_ns;
  if (stall_ns < shortest_outage_ns || r.job.is_standby()) return std::nullopt;
  const auto outage = [gap_ns](const char* id, double cost_ns) {
    return cause{
        cause_kind::outage, {id, {fmt::format("{:.1f}", gap_ns / 1e9)}}, resource::outage, cost_ns};
  };
  const char* const no_reply = r.client ? "bottleneck_no_return" : "bottleneck_no_reply";
  if (r.how == ending::server_lost) return outage(no_reply, busy_ns);

  // Failures that are spread over the run are errors, not an outage.
  const double failed_ns =
      static_cast<double>(failed_calls(n)) * static_cast<double>(r.job.shortest_wait().count());
  const bool is_long = 10 * gap_ns >= static_cast<double>(r.window_ns) || gap_ns >= 1e9;
  if (is_long && failed_calls(n) > 0 && failed_ns >= notable_share * busy_ns)
    return outage(no_reply, failed_ns);

  // The longest gap leaves out the host's stalls, so the other gaps must do so too.
  const double awake_ns = static_cast<double>(r.window_ns) * (1 - r.self.frozen.worst_share);
  const auto grants = static_cast<double>(n[counter::granted]);
  const double usual_gap_ns = grants == 0 ? 0 : (awake_ns - gap_ns) / grants;
  const stats::histogram& holds = r.totals[series::hold];
  const double hold_ns = holds.empty() || stall_ns < check::least_unserved_ns ? 0 : holds.mean_ns();
  const bool was_wanted =
      n.not_granted() > 0 || 2 * static_cast<double>(r.totals[series::service].max_ns()) > stall_ns;
  if (!was_wanted || stall_ns < 2 * usual_gap_ns ||
      stall_ns < gaps_per_outage * (usual_gap_ns - hold_ns))
    return std::nullopt;
  // In an open loop, the attempts in the backlog wait as well.
  const double waiting =
      r.job.arrives_by_rate() ? r.self.offered_per_s * stall_ns / 2e9 : r.job.active_clients();
  const double all_ns = busy_ns + static_cast<double>(r.totals[series::queue_lag].sum_ns());
  if (waiting * stall_ns < notable_share * all_ns) return std::nullopt;
  return outage(server_kept_replying(r) ? "bottleneck_no_grant" : "bottleneck_stall",
                busy_ns * waiting * stall_ns / all_ns);
}

}  // namespace lockmark::run
