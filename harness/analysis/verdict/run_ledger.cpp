#include "harness/analysis/verdict/run_ledger.hpp"

#include <algorithm>
#include <cmath>
#include <optional>

#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/messages/catalog_verdict.hpp"

namespace lockmark::verdicts {
namespace {

// A lock that grants less than this without a fault is not doing its job.
constexpr double least_usual_success = 0.9;
// A client without a grant is shut out if it made this many attempts, or, in a closed loop, if
// another client got this many grants.
constexpr std::uint64_t attempts_of_shut_out_client = 3;
constexpr std::uint64_t grants_beside_shut_out_client = 50;
// A busy machine alone rarely stalls the load generator for this long.
constexpr double least_named_stall_s = 1;

// The cause of an obligation that errors have refuted although the run had faults.
constexpr const char* unexcused_errors = "errors";

// Printed with two digits, it neither rounds up to least_usual_success nor down to zero.
arg::share success_percent(double share) {
  const double rounded = std::min(std::round(100 * share), (100 * least_usual_success) - 1);
  return arg::share(100 * share < 10 ? share : rounded / 100);
}

// Reads the evidence of a run. The checks that did not exist in an older format are no obligations
// of such a run.
class run_evidence {
 public:
  run_evidence(const stored::run_record& run, ledger limits)
      : r_(run),
        verdict_(run.verdict),
        found_(std::move(limits)),
        has_limits_(std::ranges::count(found_.all(), kind::limit, &obligation::of) > 0),
        attempts_(std::max<std::uint64_t>(1, run.samples)) {}

  ledger read() && {
    read_ending();
    read_target();
    read_probe();
    read_progress();
    if (is_complete()) {
      read_validity();
      read_grants();
      read_errors();
      read_reservations();
    }
    read_exclusion();
    if (!is_complete()) found_.add_missing(plan_of_run({}));
    return std::move(found_);
  }

 private:
  bool is_complete() const { return r_.run.complete; }

  std::optional<message> reason(finding_type type) const {
    const auto found = std::ranges::find(verdict_.messages, type, &message::type);
    return found == verdict_.messages.end() ? std::nullopt : std::optional(*found);
  }

  message first_reason() const {
    return verdict_.messages.empty() ? "no reason was recorded" : verdict_.messages.front();
  }

  void check(kind of, const std::optional<message>& problem) {
    problem ? found_.refute(of, *problem) : found_.prove(of, attempts_);
  }

  void read_ending() {
    if (is_complete()) return found_.prove(kind::completed, 1);
    const std::string& status = r_.run.status;
    std::string why = r_.run.short_why.empty() ? "the run did not finish" : r_.run.short_why;
    why.erase(std::min(why.find('\n'), why.size()));
    if (status == "running") return found_.leave_open(kind::completed, why);
    if (status == "interrupted") return found_.leave_open(kind::completed, why, status);
    found_.refute(kind::completed, why, status);
  }

  void read_target() {
    const std::optional<message> split = reason(finding_type::split_results);
    if (r_.cluster && !r_.cluster->unproven.empty() && !split) {
      found_.leave_open(kind::one_target, msg<"verdict_unproven_target">(r_.cluster->unproven));
    } else if (split || r_.cluster) {
      check(kind::one_target, split);
    }
    if (r_.client) check(kind::same_code, reason(finding_type::client_changed));
  }

  // A probe that fails also shows as a violation or as a stuck key.
  void read_probe() {
    if (!r_.writes.has_lock)
      return found_.leave_open(kind::lock_probe, "there is no lock to probe", no_contention);
    const auto& [result, text] = verdict_.probe;
    if (result.empty()) return;
    if (result == "passed") return found_.prove(kind::lock_probe, 1);
    if (result == "off" || result == "inconclusive")
      return found_.leave_open(kind::lock_probe, text);
    found_.refute(kind::lock_probe, text);
    if (result == "granted_twice") found_.refute(kind::exclusion, text);
  }

  bool has_harmful_faults() const {
    return !std::ranges::all_of(r_.faults, &stored::fault::harmless);
  }

  double window_s() const { return r_.run.window_s; }
  double gap_s() const { return r_.longest_gap.length_ns.value_or(0) / 1e9; }
  double longest_hold_s() const { return r_.durations.hold.max_ns.value_or(0) / 1e9; }
  bool has_failures() const { return r_.counts.attempts > r_.counts.granted; }

  // It was an outage, or clients waited for a free key for at least half as long as the gap.
  bool gap_had_waiters() const {
    if (r_.earlier.was_outage) return true;
    const stored::number& share = r_.handoff.idle_while_wanted_share;
    if (!share) return r_.counts.refused_deadline > 0;
    return *share * static_cast<double>(r_.run.keys) * window_s() >= gap_s() / 2;
  }

  // At a low rate or in a quiet stage, a gap may simply have no arrivals.
  bool gap_may_be_idle() const {
    constexpr double fewest_arrivals = 20;
    const bool has_low_rate =
        static_cast<double>(attempts_) * gap_s() < fewest_arrivals * window_s();
    return (has_low_rate || !r_.stages.empty()) && !gap_had_waiters();
  }

  // A long time without any grant, which the job does not explain. A run that has unserved
  // intervals needs no such inference.
  bool has_long_gap() const {
    const bool is_explained = 2 * longest_hold_s() > gap_s() || gap_may_be_idle() || r_.deadlocks ||
                              r_.earlier.lacked_connections;
    return r_.earlier.lacks_intervals && is_complete() && !is_explained && gap_s() >= 1;
  }

  message gap_message() const {
    return (stopped_granting() ? msg<"verdict_stopped_granting">
                               : msg<"verdict_gap">)(arg::seconds(gap_s()));
  }

  bool never_recovered() const {
    if (r_.faults.empty() || r_.standby) return false;
    const auto left_keys = [](const stored::fault& f) { return !f.harmless && f.keys_never > 0; };
    return r_.earlier.lacks_intervals ? left_keys(r_.faults.back())
                                      : std::ranges::any_of(r_.faults, left_keys);
  }

  void read_progress() {
    const stored::progress_section& progress = verdict_.progress;
    if (progress.state.empty()) return;
    if (!progress.keys.empty()) {
      found_.record({.of = kind::progress,
                     .is = progress.state == "stuck" ? state::refuted : state::unknown,
                     .why = progress.keys.front().message});
    } else if (progress.state == "stuck") {
      found_.refute(kind::progress, "a key could not be acquired although no client held it");
    } else if (is_complete() && never_recovered()) {
      found_.leave_open(kind::progress, msg<"verdict_no_recovery">());
    } else if (is_complete() && r_.counts.granted == 0) {
      found_.leave_open(kind::progress, msg<"verdict_no_grant">());
    } else if (!progress.unserved.empty()) {
      found_.leave_open(kind::progress, progress.unserved[0].message, progress.unserved[0].kind);
    } else if (has_long_gap() && has_failures() && r_.faults.empty()) {
      found_.leave_open(kind::progress, gap_message());
    } else if (r_.earlier.lease_gaps) {
      found_.leave_open(kind::progress, *r_.earlier.lease_gaps);
    } else if (is_complete()) {
      found_.prove(kind::progress, r_.counts.granted);
    }
  }

  std::string noise_source() const { return verdict_.noise ? verdict_.noise->source : ""; }

  // Each limit is judged with the range of its own metric, so the limits are a run's answer.
  bool noise_matters() const {
    if (verdict_.bound.empty()) return false;
    if (noise_source().empty() || reason(finding_type::starved)) return true;
    return verdict_.noise && verdict_.noise->changes_answer && !has_limits_;
  }

  // An INVALID run refutes the first of these obligations that explains it. Noise only makes a lock
  // look slower, so a run with limits leaves the decision to them.
  void read_validity() {
    const bool is_valid = verdict_.valid == true;
    const bool is_excused = has_limits_ && verdict_.only_noise;
    std::optional<kind> blamed;
    if (verdict_.incomplete) {
      blamed = kind::load_delivered;
    } else if (!is_valid && verdict_.errors.many) {
      blamed = kind::calls_answered;
    } else if (!is_valid && !is_excused) {
      blamed = kind::valid_timings;
    } else if (!is_valid || noise_matters()) {
      blamed = kind::full_speed;
    }
    const bool is_explained =
        found_.has(kind::one_target, state::refuted) || found_.has(kind::same_code, state::refuted);
    for (const kind of :
         {kind::load_delivered, kind::calls_answered, kind::valid_timings, kind::full_speed}) {
      if (of == blamed) {
        const bool is_beside_faults = of == kind::calls_answered && !r_.faults.empty();
        is_explained ? found_.leave_open(of)
                     : found_.refute(of, why_spoiled(of), is_beside_faults ? unexcused_errors : "");
        return;
      }
      found_.prove(of, attempts_);
    }
  }

  double longest_stall_s() const {
    double longest = 0;
    for (const stored::mark& mark : r_.marks) {
      if (mark.kind == "stood_still") longest = std::max(longest, mark.for_s);
    }
    return longest;
  }

  message why_spoiled(kind of) const {
    // A busy machine does not explain a run without any attempt.
    if (of == kind::load_delivered || of == kind::calls_answered || r_.samples == 0) {
      return first_reason();
    }
    const std::string source = noise_source();
    if (of == kind::full_speed && longest_stall_s() >= least_named_stall_s)
      return msg<"verdict_stalled">(arg::seconds(longest_stall_s()));
    if (const auto starved = reason(finding_type::starved)) {
      return source.empty() ? *starved : msg<"verdict_starved">.restating(*starved);
    }
    if (of == kind::valid_timings) return first_reason();
    if (!source.empty())
      return source == "host" ? msg<"verdict_busy_host">() : msg<"verdict_own_limit">();
    return verdict_.valid == true ? msg<"verdict_bound">() : msg<"verdict_noisy">();
  }

  // Whether a fault may have caused a gap that began at this time. A delay only slows grants down.
  bool fault_explains_gap(double began_s) const {
    if (r_.counts.granted == 0 && never_recovered()) return true;  // no hold was measured
    return std::ranges::any_of(r_.faults, [&](const stored::fault& fault) {
      if (fault.at_s > began_s + longest_hold_s() + 1) return false;
      if (!fault.recovery_ns) return true;
      const double blocked_s = fault.kind.starts_with("delay") ? 0 : fault.for_s;
      return began_s < fault.at_s + std::max(blocked_s, *fault.recovery_ns / 1e9);
    });
  }

  // The longest gap lasted until the end of the window, and clients were refused a free key. The
  // final probe may still get that key, because it is a new client.
  bool stopped_granting() const {
    const double began_s = std::max(0.0, r_.longest_gap.began_ns) / 1e9;
    const bool reaches_end = window_s() < began_s + gap_s() + 0.001;
    const bool was_refused = has_failures() && verdict_.progress.suspect_keys > 0;
    const bool is_explained = fault_explains_gap(began_s) || verdict_.progress.state == "expected";
    return has_long_gap() && reaches_end && was_refused && gap_had_waiters() && !is_explained;
  }

  // A lock that grants nothing, or stops doing so, has no throughput or latency to pass with.
  void read_grants() {
    if (r_.standby) return;  // its only grant may precede the measurement
    if (r_.counts.granted == 0 && !has_harmful_faults()) {
      found_.leave_open(kind::valid_timings, msg<"verdict_no_grant">());
    } else if (stopped_granting()) {
      found_.leave_open(kind::load_delivered, gap_message());
    } else if (const auto ns = verdict_.progress.stopped_ns; ns > 0 && has_failures()) {
      found_.leave_open(kind::load_delivered, msg<"verdict_stopped_granting">(arg::ns(ns)));
    }
  }

  void read_errors() {
    const stored::errors_section& errors = verdict_.errors;
    if (!errors.total) return;
    if (!errors.unexpected) return found_.prove(kind::no_errors, attempts_);
    if (const auto& own = verdict_.unexcused) {
      return found_.refute(kind::no_errors,
                           msg<"verdict_unexcused_errors">(own->errors, own->top_error));
    }
    const std::string top_error = errors.texts.empty() ? "" : errors.texts.front().text;
    found_.refute(kind::no_errors, msg<"verdict_errors">(*errors.total, top_error));
  }

  // The run recorded causes of losses, but not yet what had protected its rows.
  bool is_unexplained_early_release() const {
    const stored::writes_section& w = r_.writes;
    return w.mode == "early_release" && w.lost_updates == 0 && w.causes && !w.protection &&
           w.stored_updates > 0;
  }

  void read_reservations() {
    if (verdict_.checked.message) found_.leave_open(kind::advisory, *verdict_.checked.message);
    // In earlier formats, any fault excuses every lost lock, except for the death of a holder.
    const bool may_lose_locks = std::ranges::any_of(
        r_.faults, [](const auto& fault) { return fault.kind != "kill_holder"; });
    if (const auto lost = lost_locks(); lost && (verdict_.unexcused || !may_lose_locks))
      found_.refute(kind::advisory, *lost);
    if (r_.late_grants.timeout_ignored) {
      found_.refute(kind::advisory,
                    msg<"verdict_timeout_ignored">(r_.late_grants.count.value_or(0)));
    }
    if (const std::uint64_t late = r_.writes.overwritten_in_doubt; late > 0)
      found_.refute(kind::advisory, msg<"verdict_late_commits">(late));
    if (r_.writes.control && r_.writes.lost_updates == 0) {
      found_.refute(kind::advisory, r_.writes.protection.value_or(msg<"verdict_blind_control">()));
    } else if (is_unexplained_early_release()) {
      found_.refute(kind::advisory, msg<"verdict_blind_early_release">());
    }
    if (r_.deadlocks) found_.refute(kind::advisory, msg<"verdict_deadlocks">());
    if (verdict_.starved_role) found_.refute(kind::advisory, *verdict_.starved_role);
    if (r_.standby) return;
    if (has_harmful_faults()) {
      const double success = verdict_.unexcused ? verdict_.unexcused->success_rate.value_or(1) : 1;
      if (success >= least_usual_success) return;
      return found_.refute(kind::advisory,
                           msg<"verdict_few_undisturbed">(success_percent(success)));
    }
    if (const auto unserved = unserved_clients()) found_.refute(kind::advisory, *unserved);
    for (const auto& operation : r_.operations) read_operation(operation);
    for (const auto& role : r_.roles) {
      if (role.success_rate) read_operation(role);
    }
  }

  // A rare operation can fail every time and barely lower the total.
  void read_operation(const stored::operation& o) {
    if (!o.success_rate) {
      found_.leave_open(kind::advisory, msg<"verdict_absent_operation">(o.name));
    } else if (*o.success_rate < least_usual_success) {
      found_.refute(kind::advisory,
                    msg<"verdict_few_of_operation">(o.name, success_percent(*o.success_rate)));
    }
  }

  std::optional<message> lost_locks() const {
    const auto& own = verdict_.unexcused;
    if (const auto lost = own ? own->release_not_owner : r_.counts.release_not_owner; lost > 0)
      return msg<"verdict_lost_locks">(lost, r_.counts.granted);
    if (const auto lost = own ? own->renewals_lost : r_.counts.renewals_lost; lost > 0)
      return msg<"verdict_lost_renewals">(lost, lost + r_.counts.renewals);
    return std::nullopt;
  }

  std::optional<message> unserved_clients() const {
    const bool may_be_machine = machine_may_limit_rate(r_);
    if (const std::optional<double> share = share_granted_as_queue_grew(r_)) {
      return (may_be_machine ? msg<"verdict_rate_missed">
                             : msg<"verdict_queue_grew">)(success_percent(*share));
    }
    if (const double success = r_.success_rate.value_or(1); success < least_usual_success) {
      const arg::share percent = success_percent(success);
      if (verdict_.saturated && !r_.run.is_closed_loop()) {
        return (r_.has_writes() ? msg<"verdict_overloaded_writes">
                                : msg<"verdict_overloaded">)(percent);
      }
      return (r_.has_writes() ? msg<"verdict_few_committed"> : msg<"verdict_few_granted">)(percent);
    }
    if (verdict_.saturated)
      return may_be_machine ? msg<"verdict_load_missed">() : msg<"verdict_saturated">();
    if (r_.writes.fell_behind) return msg<"verdict_commits_behind">();
    if (has_shut_out_client(r_)) return msg<"verdict_shut_out">();
    return std::nullopt;
  }

  // A job with a fault asks whether exclusion survives it. Earlier formats keep their reservation.
  bool needs_no_contention(const message& why) const {
    if (r_.writes.control) return why.is(finding_type::untested_without_contention);
    if (!verdict_.noise || verdict_.probe.state != "passed" || has_harmful_faults()) return false;
    return why.is(finding_type::untested_without_contention) ||
           (why.is(finding_type::untested_without_holds) && r_.run.keys > r_.run.clients());
  }

  // A violation counts in any run. Its absence counts only if the experiment took place.
  void read_exclusion() {
    if (r_.safety.lost_updates > 0 && r_.writes.message)
      return found_.refute(kind::exclusion, *r_.writes.message);
    if (const std::uint64_t violations = r_.violations(); violations > 0) {
      const auto finding = violations == 1 ? msg<"verdict_violation"> : msg<"verdict_violations">;
      return found_.refute(kind::exclusion, finding(violations));
    }
    if (verdict_.untested) {
      const message& why = *verdict_.untested;
      return found_.leave_open(kind::exclusion, why, needs_no_contention(why) ? no_contention : "");
    }
    if (!is_complete() || verdict_.incomplete || verdict_.held != true) {
      return found_.leave_open(kind::exclusion);
    }
    const std::uint64_t chances = verdict_.exposure.chances;
    chances > 0 ? found_.prove(kind::exclusion, chances)
                : found_.leave_open(kind::exclusion, msg<"untested_no_meeting">());
  }

  const stored::run_record& r_;
  const stored::verdict_section& verdict_;
  ledger found_;
  const bool has_limits_;
  const std::uint64_t attempts_;
};

}  // namespace

bool has_shut_out_client(const stored::run_record& run) {
  const stored::fairness_section& f = run.fairness;
  const bool always_failed =
      f.worst_success.granted == 0 && f.worst_success.attempts >= attempts_of_shut_out_client;
  const bool was_passed_over = run.run.is_closed_loop() && run.stages.empty() &&
                               f.grants_per_client_min == 0 &&
                               f.grants_per_client_max >= grants_beside_shut_out_client;
  const bool waited_throughout = f.grants_per_client_min == 0 && f.grants_per_client_max > 1 &&
                                 f.longest_wait_ns.value_or(0) / 1e9 >= run.run.window_s;
  return always_failed || was_passed_over || waited_throughout;
}

bool machine_may_limit_rate(const stored::run_record& run) {
  const auto& range = run.verdict.noise;
  return range && range->marks_tps && range->changes_answer;
}

std::optional<double> share_granted_as_queue_grew(const stored::run_record& run) {
  const double offered_per_s = run.harness.offered_per_s.value_or(0);
  const bool has_constant_rate = offered_per_s > 0 && !run.run.is_closed_loop() &&
                                 run.stages.empty() && !run.burst && !run.trace;
  // TPS leaves out the attempts that found their row sold out, and the time of an outage.
  const bool is_tps_comparable = run.writes.counts.sold_out.value_or(0) == 0 &&
                                 std::ranges::all_of(run.faults, &stored::fault::harmless);
  if (!run.verdict.saturated || !has_constant_rate || !is_tps_comparable) return std::nullopt;
  const double share = run.tps.value_or(0) / offered_per_s;
  if (share >= least_usual_success * run.success_rate.value_or(0)) return std::nullopt;
  return share;
}

ledger plan_of_run(const std::vector<std::string>& limits) {
  ledger plan;
  for (const kind of : {kind::exclusion, kind::progress, kind::completed, kind::load_delivered,
                        kind::calls_answered, kind::valid_timings, kind::no_errors,
                        kind::lock_probe, kind::full_speed}) {
    plan.leave_open(of);
  }
  for (const std::string& limit : limits) plan.record({.of = kind::limit, .subject = limit});
  return plan;
}

bool is_kept_with_run(const obligation& o) {
  return o.of == kind::limit || !o.subject.empty();
}

ledger ledger_of_run(const stored::run_record& run) {
  return run_evidence(run, read_obligations(run.conclusion).where(is_kept_with_run)).read();
}

void add_conclusion(stored::run_record& run, const ledger& limits) {
  const ledger found = run_evidence(run, limits).read();
  if (run.verdict.held == true && !found.has(kind::exclusion, state::proven))
    run.verdict.held.reset();
  if (run.verdict.valid == true && !run.run.complete) {
    run.verdict.valid = false;
    run.verdict.bound.clear();
  }
  run.conclusion = conclusion_record(conclude(found));
}

ledger under_faults(const ledger& of_run) {
  ledger kept;
  for (obligation o : of_run.all()) {
    if (o.of == kind::valid_timings || o.of == kind::full_speed) continue;
    if (o.of == kind::calls_answered && o.cause != unexcused_errors) continue;
    if (o.of == kind::completed && o.is == state::refuted) o.is = state::unknown;
    if (grade_of(o) == grade::undecided && o.cause != "interrupted") o.cause = "incomplete";
    kept.record(std::move(o));
  }
  return kept;
}

}  // namespace lockmark::verdicts
