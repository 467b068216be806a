#include "harness/analysis/diagnosis/error_verdict.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/base/messages/catalog_validity.hpp"

namespace lockmark::run {
namespace {

// Each kind of call is judged separately, so that many good renewals cannot hide failed acquires.
bool exceeds_failed_share(std::uint64_t failed, std::uint64_t all) {
  return failed >= fewest_failures && reaches(failed, max_failed_share, all);
}

// A long outage or a call that hangs produces few failures, so their time is judged too.
double failing_time_share(const result& r) {
  const auto client_ns = static_cast<double>(r.window_ns) * r.job.active_clients();
  return client_ns > 0 ? static_cast<double>(unexcused_trouble(r).errors.failed_ns) / client_ns : 0;
}

// One failed release can lock out all other clients, whose attempts then time out without an error.
double outage_share(const result& r) {
  if (r.window_ns <= 0 || r.totals.counts.answered() == 0) return 0;
  return quotient(r.progress.longest_outage_ns, r.window_ns);
}

std::optional<message> lost_time(const result& r) {
  for (const auto& [finding, share] : {std::pair{msg<"failed_time">, failing_time_share(r)},
                                       std::pair{msg<"outage_with_errors">, outage_share(r)}}) {
    if (share > most_share) return finding(arg::share(std::min(1.0, share)));
  }
  return hung_clients_of(r);
}

}  // namespace

std::optional<message> hung_clients_of(const result& r) {
  const std::uint64_t hung = r.totals.errors.hung_clients;
  if (hung == 0) return std::nullopt;
  return msg<"hung_clients">(hung, r.job.clients_in_all());
}

error_verdict judge_errors(const result& r) {
  const tally& n = r.totals.counts;
  const error_counts& errors = r.totals.errors;
  const std::uint64_t releases = r.lock_has.has(feature::optimistic) ? 0 : n[counter::granted];
  const std::uint64_t renewals = n[counter::renewals] + n[counter::renewals_lost];
  error_verdict v;
  // A failed write in the lock's own transaction also fails its release.
  const write_tally& writes = r.totals.writes.endings;
  std::uint64_t failed_writes = writes[write_ending::failed] + writes[write_ending::in_doubt];
  if (r.rows.place != row_place::second_target)
    failed_writes -= std::min(failed_writes, n.failed_releases());
  v.failed = n.failed_attempts() + n.failed_releases() + errors.failed_renewals + failed_writes;
  v.operations = n.attempts() + ((r.job.writes() ? 2 : 1) * releases) + renewals;
  if (errors.texts.empty()) return v;
  const trouble own = unexcused_trouble(r);
  v.unexpected = !own.errors.texts.empty();
  failed_writes = std::min(failed_writes, own.errors.total());
  v.many = v.unexpected &&
           (exceeds_failed_share(own.counts.failed_attempts(), n.attempts() - n.failed_attempts() +
                                                                   own.counts.failed_attempts()) ||
            exceeds_failed_share(own.counts.failed_releases(), releases) ||
            exceeds_failed_share(own.errors.failed_renewals, renewals) ||
            exceeds_failed_share(failed_writes, releases) || lost_time(r).has_value());
  const error_counts::entry& top = (v.unexpected ? own.errors : errors).texts.front();

  if (v.many && v.failed > 0) {
    const std::uint64_t failed = own.counts.failed_attempts() + own.counts.failed_releases() +
                                 own.errors.failed_renewals + failed_writes;
    v.summary = (r.job.faults.empty()
                     ? msg<"many_errors">
                     : msg<"many_unexcused_errors">)(failed, v.operations, top.text, top.count);
  } else {
    v.summary = msg<"some_errors">(top.text, top.count, errors.total());
  }
  return v;
}

void apply_error_verdict(result& r) {
  const auto& texts = r.totals.errors.texts;
  const auto cause = std::ranges::find_if(texts, &error_counts::entry::from_driver);
  if (r.how == ending::server_lost && cause != texts.end() && !r.why.contains(cause->text)) {
    if (client_hangs(r)) {
      r.why = "the lock client hangs, although its server still replies";
    } else if (cause->origin == error_origin::no_reply && r.server_replied == false) {
      r.why = fmt::format("{}, and {}", cause->text, r.why);
    } else if (cause->origin == error_origin::no_reply) {
      r.why = fmt::format("{}: it hangs, or {}", cause->text, r.why);
    } else if (r.server_replied == true) {
      r.why =
          "every call of the lock client fails, although its server replies; most common error: " +
          cause->text;
    } else {
      r.why += "; most common error: " + cause->text;
    }
  }
  const error_verdict v = judge_errors(r);
  if (!v.many || !v.summary) return;
  r.verdict.invalid_only_for_errors = r.verdict.valid && r.totals.counts.answered() > 0;
  r.verdict.valid = r.verdict.only_noise = false;
  std::vector<message>& reasons = r.verdict.reasons;
  reasons.insert(reasons.begin(), *v.summary);
  if (auto lost = lost_time(r)) reasons.insert(reasons.begin() + (v.failed > 0 ? 1 : 0), *lost);
}

}  // namespace lockmark::run
