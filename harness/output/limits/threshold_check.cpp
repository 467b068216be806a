#include "harness/output/limits/threshold_check.hpp"

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/job/job.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::gate {
namespace {

// The share of the attempts that got an error or a refusal before their deadline. If clients
// compete, a stall can cause refusals too.
double share_lost_without_noise(const stored::run_record& run) {
  const stored::counts_section& n = run.counts;
  const double due = std::max(1.0, static_cast<double>(n.attempts + n.dropped));
  double refused = static_cast<double>(n.refused_busy) / due;
  if (run.verdict.exposure.chances > 0 && run.verdict.noise)
    refused = std::max(0.0, refused - run.verdict.noise->failed_share);
  return refused + (static_cast<double>(n.unavailable + n.doubt_lost) / due);
}

// The best value that the counts allow, however wrong the timings are.
std::optional<double> best_by_counts(const report::figure& f, double value,
                                     const stored::run_record& run) {
  const double lost = share_lost_without_noise(run);
  // A stall can make a reply miss its deadline.
  const auto late_replies = static_cast<double>(run.counts.doubt_deadline);
  const double errors = std::max(1.0, static_cast<double>(run.verdict.errors.total.value_or(0)));
  if (f.name == "errors" || f.name == "error_rate") {
    return value * std::max(0.0, 1 - late_replies / errors);
  }
  if (f.name == "success_rate" || f.name == "worst_success") return 1 - lost;
  if (f.name == "tps" && lost > 0 && !run.run.is_closed_loop()) {
    return run.harness.offered_per_s.value_or(0) * (1 - lost);
  }
  if (f.in == report::unit::count && f.is == report::better::less) return value;
  if ((f.q > 0 && lost > 1 - f.q) || (f.name == "max" && lost > 0)) return HUGE_VAL;
  return std::nullopt;
}

// Whether the limit says how bad the metric may be.
bool limits_the_bad_side(const threshold& limit, const report::figure& f) {
  return f.is == (limit.is_upper() ? report::better::less : report::better::more);
}

// Whether a limit that the run has broken would be broken on a quiet host too.
bool is_broken_without_noise(const threshold& limit, const report::reading& seen,
                             const stored::run_record& own, const stored::run_record& whole,
                             bool trusts_timings) {
  const report::figure& f = report::known_figure(limit.figure);
  if (!limits_the_bad_side(limit, f)) return trusts_timings;
  const std::optional<double> by_counts = best_by_counts(f, seen.value.value_or(0), own);
  if (by_counts && limit.is_broken_by(*by_counts)) return true;
  // A percentile without enough attempts is broken by a lower one.
  if (!seen.value) {
    return std::ranges::any_of(report::figures(), [&](const report::figure& lower) {
      return lower.series == f.series && lower.q < f.q &&
             limit.is_broken_by(
                 report::best_on_quiet_host(lower, report::read_figure(lower, own), whole));
    });
  }
  // A single long time is no statistic, so it also counts in an INVALID run.
  const bool is_single = f.name == "max" || f.name == "longest_gap" || f.name == "recovery";
  if (!trusts_timings && !is_single) return false;
  return limit.is_broken_by(
      report::best_on_quiet_host(f, trusts_timings ? seen : report::reading{seen.value}, whole));
}

// The IPC overhead that was subtracted may include queueing in an external client.
bool is_met_despite_noise(const threshold& limit, const report::row& summary,
                          const stored::run_record& whole) {
  const report::figure& f = report::known_figure(limit.figure);
  const report::reading& seen = summary[f.name];
  if (!limits_the_bad_side(limit, f)) {
    return summary.valid && !limit.is_broken_by(report::best_on_quiet_host(f, seen, whole));
  }
  const bool is_time = f.in == report::unit::time;
  const double ipc_ns = is_time ? whole.durations.pipe.max_ns.value_or(0) : 0;
  return summary.valid || !limit.is_broken_by(seen.value.value_or(0) + ipc_ns);
}

bool worsens_with_the_queue(const threshold& limit, const report::figure& f) {
  const bool is_latency = f.in == report::unit::time &&
                          (f.from == report::source::response || f.from == report::source::writes);
  return limits_the_bad_side(limit, f) && (is_latency || f.name == "success_rate");
}

// The longest pause between two tries of a waiting client; 0 if none had to try again.
double longest_retry_pause_ns(const stored::run_record& run) {
  if (run.counts.tries <= run.counts.attempts) return 0;
  const config::retry_policy retry = config::parse_job(run.provenance.job, "the run's job").retry;
  return static_cast<double>(std::max(retry.least, retry.greatest).count());
}

// A takeover is fastest if the fault comes just before a renewal, and the lock expires just before
// a retry. Returns why another time for the fault could break a limit that the run met.
std::optional<std::string> why_takeover_may_be_slower(const threshold& limit,
                                                      const stored::run_record& run) {
  const double pause_ns = longest_retry_pause_ns(run);
  for (const stored::fault& fault : run.faults) {
    if (!fault.recovery_ns || !fault.predicted.most_ns) continue;
    const auto most_ns = static_cast<double>(*fault.predicted.most_ns);
    const bool beat_theory = fault.agrees == false && *fault.recovery_ns < most_ns;
    const double slowest_ns = most_ns + pause_ns;
    if (beat_theory || slowest_ns <= limit.limit) continue;
    return fmt::format(
        "{} was met, but with a fault at another moment, a takeover can take {}: {}{}",
        limit.name(), report::value_text(report::known_figure(limit.figure), slowest_ns),
        fault.predicted.why, pause_ns > 0 ? ", plus a retry pause" : "");
  }
  return std::nullopt;
}

// A key may have been free long before a client asked for it again.
std::optional<std::string> why_recovery_may_be_faster(const threshold& limit,
                                                      const stored::run_record& run) {
  double blocked_ns = 0;
  for (const stored::fault& fault : run.faults) {
    if (!fault.blocked_ns) return std::nullopt;
    blocked_ns = std::max(blocked_ns, *fault.blocked_ns);
  }
  if (limit.is_broken_by(blocked_ns)) return std::nullopt;
  return fmt::format(
      "{} cannot be judged, because the affected keys were held or not wanted at that time; use "
      "fewer keys, shorter holds or more load",
      limit.name());
}

// The run may have ended before the lock recovered, or there may have been nothing to take over.
std::optional<std::string> why_recovery_is_open(const threshold& limit, const report::row& summary,
                                                const stored::run_record& run) {
  if (limit.figure != "recovery") return std::nullopt;
  const report::reading& seen = summary["recovery"];
  const bool is_met = seen.value && limit.is_upper() && !limit.is_broken_by(*seen.value);
  const bool is_cut_short =
      is_met && seen.censored && !summary.stuck() && summary.progress != "expected";
  if (run.standby) {
    if (is_met && !seen.censored) return why_takeover_may_be_slower(limit, run);
    if (seen.value && !is_cut_short) return std::nullopt;
    return fmt::format("{} cannot be judged (takeover: {})", limit.name(), run.standby->text);
  }
  if (seen.value && limit.is_upper() && !is_met) return why_recovery_may_be_faster(limit, run);
  if (!is_cut_short) return std::nullopt;
  return fmt::format(
      "{} cannot be judged, because recovery was {} when the run ended; run for longer",
      limit.name(), summary.cell("recovery"));
}

}  // namespace

bool has_enough_calls(const threshold& limit, std::uint64_t calls) {
  return limit.limit <= 0 || limit.limit * static_cast<double>(calls) >= 1;
}

std::uint64_t attempts_to_meet(const threshold& limit) {
  if (limit.figure != "success_rate" || limit.is_upper() || limit.limit >= 1) return 0;
  return static_cast<std::uint64_t>(std::llround(1 / (1 - limit.limit)));
}

verdicts::obligation check_limit(const threshold& given, const report::recorded_run& whole,
                                 bool trusts_timings) {
  using verdicts::state;
  const threshold limit = as_shown_for(given, whole);
  const report::recorded_run run =
      limit.operation.empty() ? whole : report::operation_of(whole, limit.operation);
  const report::row summary = report::row_of(run);
  const report::figure& f = report::known_figure(limit.figure);
  const std::optional<double> value = summary[f.name].value;
  const auto result = [&](state is, const std::string& text) {
    return verdicts::obligation{verdicts::kind::limit, given.name(), is,
                                std::max<std::uint64_t>(1, summary.samples()), text};
  };
  if (!summary.complete) return result(state::unknown, "the run did not finish");
  const char* const invalid = "the limits cannot pass, because the run is INVALID";
  // Whatever made the run INVALID may also have kept it from measuring the metric.
  if (!value && !(trusts_timings && summary.valid)) return result(state::unknown, invalid);

  if (const auto why = why_recovery_is_open(limit, summary, run))
    return result(state::unknown, *why);

  const std::optional<std::string> broken = broken_by(limit, run);
  if (broken && is_broken_without_noise(limit, summary[f.name], run, whole, trusts_timings)) {
    return result(state::refuted, *broken);
  }
  if (!summary.valid && !summary.only_noise) return result(state::unknown, invalid);
  const std::string was =
      fmt::format("{} was {}", limit.metric(),
                  report::cell_text(f, summary[f.name], false, report::digit_form::plain));
  if (broken || !is_met_despite_noise(limit, summary, whole)) {
    const char* const why =
        whole.verdict.noise && whole.verdict.noise->source == "load_generator"
            ? "because lockmark was the limit; give it more cores, or use --agents"
            : "and host noise may be the cause; measure again on a quieter machine";
    return result(state::unknown,
                  fmt::format("{} cannot be judged ({}), {}", limit.name(), was, why));
  }
  if (const auto share = verdicts::share_granted_as_queue_grew(whole);
      share && worsens_with_the_queue(limit, f) &&
      (f.name != "success_rate" || limit.is_broken_by(*share))) {
    return result(
        state::unknown,
        fmt::format("{} cannot be judged ({}), because only {} of the rate was "
                    "sustained and the queue kept growing; lower the rate or run for longer",
                    limit.name(), was, report::share_text(*share)));
  }
  if (f.name == "violations" && summary.untested) {
    return result(state::unknown,
                  "the limit on violations cannot pass: " + text_of(*summary.untested));
  }
  if (const std::uint64_t calls = report::calls_of(run).all;
      f.name == "error_rate" && !has_enough_calls(limit, calls)) {
    return result(state::unknown, fmt::format("{} needs {:.0f} calls, but the run had {}",
                                              limit.name(), std::ceil(1 / limit.limit), calls));
  }
  // A burst is no sample: the limit is about its own attempts.
  if (const auto needed = attempts_to_meet(limit); !run.burst && summary.samples() < needed) {
    return result(
        state::unknown,
        fmt::format("{} needs {} attempts, but {} had {}", limit.name(), needed,
                    limit.operation.empty() ? "the run" : limit.operation, summary.samples()));
  }
  const char* const scope = limit.qualifier.empty() ? "" : ", without the hold and the write";
  return result(state::proven, fmt::format("{} was {} ({}{})", limit.name(),
                                           limit.required ? "met" : "not triggered", was, scope));
}

}  // namespace lockmark::gate
