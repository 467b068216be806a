// The wait profile in a run's record.
#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/analysis/sections.hpp"

namespace lockmark::run {
namespace {

std::optional<stored::wait_shares> shares_section(const waits::split& sums) {
  if (sums.attempts <= 0) return std::nullopt;
  // An acquire can take no time at all on a simulated clock.
  return stored::wait_shares{.queued = sums.share(waits::part::queued),
                             .held = sums.share(waits::part::held),
                             .releasing = sums.share(waits::part::releasing),
                             .free = sums.total_ns() <= 0 ? 1 : sums.share(waits::part::free)};
}

stored::time mean_wait(const waits::split& sums) {
  return ratio(sums.total_ns(), sums.attempts).transform([](double ns) {
    return exact_time(std::llround(ns));
  });
}

// The shortest run of intervals in which the attempts with most of the wait ended. Nothing if the
// wait was spread over the run, or was too short to matter.
std::optional<stored::waits_section::period> period_of_most_waiting(const result& r) {
  constexpr double covered_share = 0.75;
  const double all_ns = r.totals.waited_ns();
  if (r.job.burst > 0 || all_ns < usual_stall_ns * static_cast<double>(r.attempts()) ||
      static_cast<double>(r.responses().at_quantile(1).value_ns) < slow_tail_ns)
    return {};
  std::optional<stored::waits_section::period> found;
  double shortest_s = r.window_s() / clear_factor, ns = 0;
  auto first = r.timeline.begin();
  for (const timeline_point& last : r.timeline) {
    for (ns += last.waited_ns; ns - first->waited_ns >= covered_share * all_ns; ++first)
      ns -= first->waited_ns;
    const double until_s = last.at_s + last.length_s;
    if (ns < covered_share * all_ns || until_s - first->at_s >= shortest_s) continue;
    shortest_s = until_s - first->at_s;
    found = {.from_s = first->at_s, .until_s = until_s, .share = std::min(1.0, ns / all_ns)};
  }
  return found;
}

stored::waiting_attempt slow_attempt_section(const result& r, const waits::slow_attempt& a) {
  const auto time = [&r](std::int64_t at_ns) {
    return at_ns == waits::turn::open ? stored::number{} : window_time_ns(r, at_ns);
  };
  stored::holder_columns holders;
  for (const waits::turn& t : a.turns) {
    holders.client.push_back(t.client);
    holders.granted_ns.push_back(time(t.granted_ns));
    holders.release_sent_ns.push_back(time(t.release_sent_ns));
    holders.release_ended_ns.push_back(time(t.release_ended_ns));
  }
  return {.key = key_name(r, a.key),
          .client = a.client,
          .due_ns = window_time_ns(r, a.due_ns),
          .began_ns = window_time_ns(r, a.began_ns),
          .ended_ns = window_time_ns(r, a.ended_ns),
          .granted = a.granted,
          .parts = shares_section(a.parts),
          .other_grants = a.other_grants,
          .holders = std::move(holders)};
}

stored::waits_section::hang_section hang_section(const result& r) {
  stored::waits_section::hang_section s;
  s.server_replies = r.server_replied;
  s.of_client = client_hangs(r);
  s.text = text_of(describe_hang(r));
  for (const waits::key_queue& q : r.found.waits.at_end) {
    s.keys.push_back({.name = key_name(r, q.key),
                      .holders = {q.holders.begin(), q.holders.end()},
                      .releasers = {q.releasers.begin(), q.releasers.end()},
                      .waiters = {q.waiters.begin(), q.waiters.end()}});
  }
  return s;
}

}  // namespace

stored::waits_section waits_section(const result& r) {
  const waits::profile& profile = r.found.waits;
  const waits::split all = profile.all(), slowest = profile.slowest();
  const wait_analysis analysis(r);
  stored::waits_section s;
  s.all = shares_section(all);
  s.slowest = shares_section(slowest).value_or(stored::wait_shares{});
  s.when = period_of_most_waiting(r);
  s.mean_ns = mean_wait(all);
  s.slowest_mean_ns = mean_wait(slowest);
  s.lone_acquire_ns = rounded(analysis.lone_acquire_ns());
  s.lone_release_ns = rounded(analysis.lone_release_ns());
  for (const waits::key_wait& k : profile.keys) {
    s.keys.push_back(
        {key_name(r, k.key), k.attempts, exact_time(k.wait_ns), exact_time(k.blocked_ns)});
  }
  if (profile.slow) s.slow_attempt = slow_attempt_section(r, *profile.slow);
  if (has_hung(r)) s.hang = hang_section(r);
  return s;
}

}  // namespace lockmark::run
