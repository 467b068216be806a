#include "harness/analysis/diagnosis/excuses.hpp"

#include <algorithm>
#include <span>
#include <tuple>

#include "harness/base/invariant.hpp"

namespace lockmark::run {
namespace {

// The earliest start of the calls that failed. A call without a reply is counted long after that.
std::int64_t earliest_call_ns(const result& r, const trouble& t) {
  const bool was_silent = t.counts[counter::doubt_deadline] > 0;
  return t.from_ns - (was_silent ? (r.job.longest_wait() + r.job.command_timeout).count() : 0);
}

// A library without a timeout does not reply while any other client keeps the key.
bool concerns(const excuse& e, const trouble& t) {
  return !e.participant || *e.participant == t.worker || t.counts[counter::doubt_deadline] > 0;
}

// An attempt from the warm-up has no count, but the time that it waited for a reply is recorded.
bool has_calls_in_doubt(const trouble& t) {
  using enum counter;
  return t.counts[doubt_lost] + t.counts[doubt_deadline] + t.counts[release_doubt] > 0 ||
         (t.errors.failed_ns > 0 && t.counts[unavailable] + t.counts[release_unavailable] == 0);
}

// A fault excuses the errors while it lasts, and an episode that ends soon afterwards. A slower
// recovery is reported, but only a client that never recovers makes the run INVALID.
void add_unexcused(const result& r, const std::vector<excuse>& excuses,
                   std::span<const trouble> episode, trouble& sum) {
  const trouble& first = episode.front();
  const bool never_ends = episode.back().until_ns + check::episode_gap_ns > r.window_end_ns();
  for (const trouble& t : episode) {
    bool is_excused = false;
    bool is_recovering = false;
    for (const excuse& e : excuses) {
      if (is_mild(duration{e.delay_ns}, r.job) && (!r.has_quorum || has_calls_in_doubt(t)))
        continue;
      if (!concerns(e, t) || t.until_ns < e.from_ns) continue;
      const std::int64_t due_ns = e.until_ns + check::reconnect_ns;
      is_excused |=
          earliest_call_ns(r, t) <= e.until_ns || earliest_call_ns(r, episode.back()) <= due_ns;
      is_recovering |= e.has_unknown_end();
      is_recovering |=
          !never_ends && first.until_ns >= e.from_ns && earliest_call_ns(r, first) <= due_ns;
    }
    if (is_excused) continue;
    sum.from_ns = sum.errors.texts.empty() ? t.until_ns : std::min(sum.from_ns, t.until_ns);
    sum.errors.merge(is_recovering ? error_counts{t.errors.texts, t.errors.unlisted} : t.errors);
    if (!is_recovering) sum.counts += t.counts;
  }
}

bool can_take_locks(const excuse& e, const config::job& job) {
  const duration delay{e.delay_ns};
  return delay == duration{} || delay >= job.command_timeout ||
         check::delays_per_renewal * delay > std::min(job.lease, job.session_timeout);
}

trouble unexcused_errors(const result& r, const std::vector<excuse>& excuses) {
  std::vector<trouble> all = r.troubles;
  std::erase_if(all, [](const trouble& t) { return t.errors.texts.empty(); });
  std::ranges::sort(all, {}, [](const trouble& t) { return std::tuple(t.worker, t.from_ns); });
  trouble sum;
  for (auto first = all.begin(); first != all.end();) {
    auto last = std::adjacent_find(first, all.end(), [](const trouble& a, const trouble& b) {
      return a.worker != b.worker || b.from_ns - a.until_ns > check::episode_gap_ns;
    });
    if (last != all.end()) ++last;
    add_unexcused(r, excuses, {std::exchange(first, last), last}, sum);
  }
  // A connection that was idle during a fault fails at its next use, whenever that is.
  const bool follows_fault = std::ranges::any_of(excuses, [&](const excuse& e) {
    return e.blocks_keys && e.delay_ns == 0 && e.from_ns <= sum.from_ns;
  });
  return follows_fault && sum.errors.total() <= r.job.clients_in_all() ? trouble{} : sum;
}

}  // namespace

std::uint64_t instances_of(std::uint32_t participant, const config::job& job) {
  std::uint64_t bits = 0;
  for (std::uint64_t n = participant; n < job.instances;
       n += std::max<std::uint64_t>(1, job.participants))
    bits |= std::uint64_t{1} << (n % 64);
  return bits;
}

std::vector<excuse> fault_excuses(const result& r) {
  std::vector<excuse> all;
  // The faults of a merged run are unknown, and so are those whose keys were not checked.
  const bool are_unknown =
      std::ranges::count(r.marks, true, &mark::is_of_job) > std::ssize(r.faults);
  if ((r.faults.empty() || are_unknown) && has_harmful_faults(r.job)) {
    all.push_back({0, r.window_end_ns()});
  }
  for (const fault_finding& f : r.faults) {
    if (f.is_harmless) continue;
    const bool is_death = f.participant && f.for_s == 0;
    all.push_back(
        {time_in(r, f.at_s), time_in(r, f.at_s + f.for_s), f.participant, !is_death, f.delay_ns});
  }
  return all;
}

std::int64_t covered_ns(std::vector<excuse> all, std::int64_t from_ns, std::int64_t until_ns) {
  invariant(from_ns <= until_ns, "a period does not end before it begins");
  std::erase_if(all, [=](const excuse& e) { return e.until_ns < from_ns || e.from_ns > until_ns; });
  std::ranges::sort(all, {}, &excuse::from_ns);
  std::int64_t sum_ns = 0;
  for (const excuse& e : all) {
    const std::int64_t start_ns = std::max(from_ns, e.from_ns);
    from_ns = std::clamp(e.until_ns, start_ns, until_ns);
    sum_ns += from_ns - start_ns;
  }
  return sum_ns;
}

trouble unexcused_trouble(const result& r) {
  const std::vector<excuse> excuses = fault_excuses(r);
  if (excuses.empty()) return {.counts = r.totals.counts, .errors = r.totals.errors};
  trouble sum = unexcused_errors(r, excuses);
  // A holder learns only at its next call that a fault has taken its lock.
  const std::int64_t unaware_ns = r.totals[series::hold].max_ns() + check::reconnect_ns;
  for (const counter lost : {counter::release_not_owner, counter::renewals_lost}) {
    sum.counts[lost] = 0;
    for (const trouble& t : r.troubles) {
      const auto covers = [&](const excuse& e) {
        return can_take_locks(e, r.job) && concerns(e, t) && t.until_ns >= e.from_ns &&
               t.from_ns <= e.until_ns + unaware_ns;
      };
      if (std::ranges::none_of(excuses, covers)) sum.counts[lost] += t.counts[lost];
    }
    invariant(sum.counts[lost] <= r.totals.counts[lost], "excuses add no lost locks");
  }
  return sum;
}

std::optional<double> undisturbed_success_rate(const result& r) {
  constexpr std::uint64_t fewest_attempts = 30;
  std::vector<excuse> excuses = fault_excuses(r);
  std::erase_if(excuses, [&r](const excuse& e) { return is_mild(duration{e.delay_ns}, r.job); });
  if (excuses.empty()) return r.attempts() > 0 ? std::optional(r.success_rate()) : std::nullopt;
  for (excuse& e : excuses) {
    e.until_ns += r.progress.expiry_ns + r.job.longest_wait().count() + check::reconnect_ns;
  }
  std::uint64_t granted = 0;
  std::uint64_t all = 0;
  for (const timeline_point& p : r.timeline) {
    if (covered_ns(excuses, time_in(r, p.at_s), time_in(r, p.at_s + p.length_s)) > 0) continue;
    granted += p.granted;
    all += p.granted + p.not_granted;
  }
  if (all < fewest_attempts) return std::nullopt;
  return quotient(granted, all);
}

}  // namespace lockmark::run
