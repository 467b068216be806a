#include "harness/verdict/run_ledger.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>

#include "harness/verdict/earlier_formats.hpp"
#include "harness/verdict/saved.hpp"

namespace lockmark::verdicts {
namespace {

// A lock that grants less than this without a fault is not doing its job.
constexpr double least_usual_success = 0.9;
// A client without a grant is shut out if it made this many attempts, or, in a closed loop, if
// another client got this many grants.
constexpr std::uint64_t attempts_of_shut_out_client = 3;
constexpr std::uint64_t grants_beside_shut_out_client = 50;

// The cause of an obligation that errors have refuted although the run had faults.
constexpr const char* unexcused_errors = "errors";

// Two digits, which neither round up to least_usual_success nor down to zero.
std::string success_percent(double share) {
  const double percent = 100 * share;
  return fmt::format("{:.2g}", percent < 10 ? percent : std::floor(percent));
}

// Reads the evidence in a run.json. A field that an older format lacks is null, and the checks that
// did not exist then are no obligations of such a run.
class run_evidence {
 public:
  run_evidence(const nlohmann::ordered_json& content, ledger limits)
      : content_(content),
        found_(std::move(limits)),
        has_limits_(std::ranges::count(found_.all(), kind::limit, &obligation::of) > 0),
        attempts_(std::max<std::uint64_t>(1, count("/samples"))) {}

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
  const nlohmann::ordered_json& at(const char* path) const {
    static const nlohmann::ordered_json none;
    const nlohmann::ordered_json::json_pointer place(path);
    return content_.contains(place) ? content_.at(place) : none;
  }

  std::uint64_t count(const char* path) const {
    return at(path).is_number() && at(path) > 0 && at(path) < 1e19 ? at(path).get<std::uint64_t>()
                                                                   : 0;
  }

  bool is_complete() const { return at("/run/complete") == true; }

  std::optional<message> reason(finding_type type) const {
    for (const auto& saved : at("/verdict/messages")) {
      if (message found = saved_message(saved); found.is(type)) return found;
    }
    return std::nullopt;
  }

  // Older runs have only the sentences.
  message first_reason() const {
    if (const auto& saved = at("/verdict/messages/0"); !saved.is_null())
      return saved_message(saved);
    const auto& sentence = at("/verdict/reasons/0");
    return sentence.is_string() ? sentence.get<std::string>() : "no reason was recorded";
  }

  void check(kind of, const std::optional<message>& problem) {
    problem ? found_.refute(of, *problem) : found_.prove(of, attempts_);
  }

  void read_ending() {
    if (is_complete()) return found_.prove(kind::completed, 1);
    const std::string status = at("/run/status");
    std::string why = at("/run/why").is_string() ? at("/run/why") : "the run did not finish";
    why = at("/run/short_why").is_string() ? at("/run/short_why").get<std::string>()
                                           : without_leftovers(why);
    why.erase(std::min(why.find('\n'), why.size()));
    if (status == "running") return found_.leave_open(kind::completed, why);
    if (status == "interrupted") return found_.leave_open(kind::completed, why, status);
    found_.refute(kind::completed, why, status);
  }

  void read_target() {
    const std::optional<message> split = reason(finding_type::split_results);
    if (const auto& unproven = at("/cluster/unproven"); unproven.is_string() && !split) {
      found_.leave_open(kind::one_target, {"verdict_unproven_target", {unproven}});
    } else if (split || at("/cluster").is_object()) {
      check(kind::one_target, split);
    }
    if (at("/client").is_object()) check(kind::same_code, reason(finding_type::client_changed));
  }

  // A probe that fails also shows as a violation or as a stuck key.
  void read_probe() {
    if (at("/writes/has_lock") == false)
      return found_.leave_open(kind::lock_probe, "there is no lock to probe", no_contention);
    if (!at("/verdict/probe").is_object()) return;
    const std::string result = at("/verdict/probe/state");
    const std::string text = at("/verdict/probe/text");
    if (result == "passed") return found_.prove(kind::lock_probe, 1);
    if (result == "off" || result == "inconclusive")
      return found_.leave_open(kind::lock_probe, text);
    found_.refute(kind::lock_probe, text);
    if (result == "granted_twice") found_.refute(kind::exclusion, text);
  }

  // From format 1.21 on, a run has its unserved intervals. Earlier runs keep the rules that follow
  // here, which infer them from the longest gap between grants.
  bool has_intervals() const { return at("/verdict/progress/unserved").is_array(); }

  bool has_harmful_faults() const {
    return std::ranges::any_of(at("/faults"),
                               [](const auto& f) { return !f.value("harmless", false); });
  }

  double window_s() const {
    return at("/run/window_s").is_number() ? at("/run/window_s").get<double>() : 0;
  }

  double gap_s() const { return static_cast<double>(count("/longest_gap/length_ns")) / 1e9; }

  bool has_failures() const { return count("/counts/attempts") > count("/counts/granted"); }

  // It was an outage, or clients waited for a free key for at least half as long as the gap.
  bool gap_had_waiters() const {
    if (stored_.was_outage) return true;
    const auto& share = at("/handoff/idle_while_wanted_share");
    if (!share.is_number()) return count("/counts/refused_deadline") > 0;
    const auto keys = static_cast<double>(count("/run/keys"));
    return share.get<double>() * keys * window_s() >= gap_s() / 2;
  }

  // At a low rate or in a quiet stage, a gap may simply have no arrivals.
  bool gap_may_be_idle() const {
    constexpr double fewest_arrivals = 20;
    const bool has_low_rate =
        static_cast<double>(attempts_) * gap_s() < fewest_arrivals * window_s();
    return (has_low_rate || !at("/stages").empty()) && !gap_had_waiters();
  }

  // A long time without any grant, which the job does not explain.
  bool has_long_gap() const {
    const bool is_explained =
        2 * count("/durations/hold/max_ns") > count("/longest_gap/length_ns") ||
        gap_may_be_idle() || !at("/deadlocks").is_null() || stored_.lacked_connections;
    return !has_intervals() && is_complete() && !is_explained && gap_s() >= 1;
  }

  message gap_message() const {
    return {stopped_granting() ? "verdict_stopped_granting" : "verdict_gap",
            {fmt::format("{:.1f}", gap_s())}};
  }

  bool never_recovered() const {
    if (at("/faults").empty() || !at("/standby").is_null()) return false;
    const auto left_keys = [](const nlohmann::ordered_json& fault) {
      return !fault.value("harmless", false) &&
             fault.value("keys_never", nlohmann::ordered_json()) > 0;
    };
    return has_intervals() ? std::ranges::any_of(at("/faults"), left_keys)
                           : left_keys(at("/faults").back());
  }

  void read_progress() {
    if (!at("/verdict/progress").is_object()) return;
    if (const auto& worst = at("/verdict/progress/keys/0/message"); !worst.is_null()) {
      const bool is_stuck = at("/verdict/progress/state") == "stuck";
      found_.record({.of = kind::progress,
                     .is = is_stuck ? state::refuted : state::unknown,
                     .why = saved_message(worst)});
    } else if (at("/verdict/progress/state") == "stuck") {
      found_.refute(kind::progress, "a key could not be acquired although no client held it");
    } else if (is_complete() && never_recovered()) {
      found_.leave_open(kind::progress, {"verdict_no_recovery", {}});
    } else if (is_complete() && count("/counts/granted") == 0) {
      found_.leave_open(kind::progress, {"verdict_no_grant", {}});
    } else if (const auto& first = at("/verdict/progress/unserved/0"); !first.is_null()) {
      found_.leave_open(kind::progress, saved_message(first.at("message")), first.at("kind"));
    } else if (has_long_gap() && has_failures() && at("/faults").empty()) {
      found_.leave_open(kind::progress, gap_message());
    } else if (stored_.lease_gaps != nullptr) {
      found_.leave_open(kind::progress, saved_message(*stored_.lease_gaps));
    } else if (is_complete()) {
      found_.prove(kind::progress, count("/counts/granted"));
    }
  }

  // Each limit is judged with the range of its own metric, so the limits are a run's answer.
  bool noise_matters() const {
    if (at("/verdict/bound").is_null()) return false;
    if (at("/verdict/noise/source").is_null() || reason(finding_type::starved)) return true;
    return at("/verdict/noise/changes_answer") == true && !has_limits_;
  }

  // An INVALID run refutes the first of these obligations that explains it. Noise only makes a lock
  // look slower, so a run with limits leaves the decision to them.
  void read_validity() {
    const bool is_valid = at("/verdict/valid") == true;
    const bool is_excused = has_limits_ && at("/verdict/only_noise") == true;
    std::optional<kind> blamed;
    if (at("/verdict/incomplete") == true) {
      blamed = kind::load_delivered;
    } else if (!is_valid && at("/verdict/errors/many") == true) {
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
        const bool is_beside_faults = of == kind::calls_answered && !at("/faults").empty();
        is_explained ? found_.leave_open(of)
                     : found_.refute(of, why_spoiled(of), is_beside_faults ? unexcused_errors : "");
        return;
      }
      found_.prove(of, attempts_);
    }
  }

  message why_spoiled(kind of) const {
    // A busy machine does not explain a run without any attempt.
    if (of == kind::load_delivered || of == kind::calls_answered || count("/samples") == 0) {
      return first_reason();
    }
    const auto& source = at("/verdict/noise/source");
    if (const auto starved = reason(finding_type::starved)) {
      return source.is_null() ? *starved : message{"verdict_starved", starved->values};
    }
    if (of == kind::valid_timings) return first_reason();
    if (!source.is_null())
      return {source == "host" ? "verdict_busy_host" : "verdict_own_limit", {}};
    return {at("/verdict/valid") == true ? "verdict_bound" : "verdict_noisy", {}};
  }

  // Whether a fault may have caused a gap that began at this time. A delay only slows grants down.
  bool fault_explains_gap(double began_s) const {
    if (count("/counts/granted") == 0 && never_recovered()) return true;  // no hold was measured
    const double hold_s = static_cast<double>(count("/durations/hold/max_ns")) / 1e9;
    return std::ranges::any_of(at("/faults"), [&](const nlohmann::ordered_json& fault) {
      const double at_s = fault.value("at_s", 0.0);
      const auto recovery_ns = fault.value("recovery_ns", nlohmann::ordered_json());
      if (at_s > began_s + hold_s + 1) return false;
      if (!recovery_ns.is_number()) return true;
      const bool is_delay = fault.value("kind", "").starts_with("delay");
      const double blocked_s = is_delay ? 0 : fault.value("for_s", 0.0);
      return began_s < at_s + std::max(blocked_s, recovery_ns.get<double>() / 1e9);
    });
  }

  // The longest gap lasted until the end of the window, and clients were refused a free key. The
  // final probe may still get that key, because it is a new client.
  bool stopped_granting() const {
    const double began_s = static_cast<double>(count("/longest_gap/began_ns")) / 1e9;
    const bool reaches_end = window_s() < began_s + gap_s() + 0.001;
    const bool was_refused = has_failures() && count("/verdict/progress/suspect_keys") > 0;
    const bool is_explained =
        fault_explains_gap(began_s) || at("/verdict/progress/state") == "expected";
    return has_long_gap() && reaches_end && was_refused && gap_had_waiters() && !is_explained;
  }

  // A lock that grants nothing, or stops doing so, has no throughput or latency to pass with.
  void read_grants() {
    if (!at("/standby").is_null()) return;  // its only grant may precede the measurement
    if (count("/counts/granted") == 0 && !has_harmful_faults()) {
      found_.leave_open(kind::valid_timings, {"verdict_no_grant", {}});
    } else if (stopped_granting()) {
      found_.leave_open(kind::load_delivered, gap_message());
    } else if (const auto ns = count("/verdict/progress/stopped_ns"); ns > 0 && has_failures()) {
      const std::string length = fmt::format("{:.1f}", static_cast<double>(ns) / 1e9);
      found_.leave_open(kind::load_delivered, {"verdict_stopped_granting", {length}});
    }
  }

  void read_errors() {
    if (!at("/verdict/errors").is_object()) return;
    if (at("/verdict/errors/unexpected") != true) return found_.prove(kind::no_errors, attempts_);
    if (const auto& own = at("/verdict/unexcused"); !own.is_null()) {
      return found_.refute(kind::no_errors, {"verdict_unexcused_errors",
                                             {own.at("errors").dump(), own.at("top_error")}});
    }
    found_.refute(kind::no_errors,
                  {"verdict_errors",
                   {at("/verdict/errors/total").dump(), at("/verdict/errors/texts/0/text")}});
  }

  // Before format 1.22, a run did not record what had protected its rows.
  bool is_unexplained_early_release() const {
    return at("/writes/mode") == "early_release" && at("/writes/lost_updates") == 0 &&
           at("/writes/causes").is_array() && at("/writes/protection").is_null() &&
           count("/writes/stored_updates") > 0;
  }

  void read_reservations() {
    if (at("/verdict/checked/all") == false) {
      found_.leave_open(kind::advisory, saved_message(at("/verdict/checked/message")));
    }
    // In earlier formats, any fault excuses every lost lock, except for the death of a holder.
    const bool may_lose_locks = std::ranges::any_of(
        at("/faults"), [](const auto& fault) { return fault.value("kind", "") != "kill_holder"; });
    const bool has_excuses = !at("/verdict/unexcused").is_null();
    if (const auto lost = lost_locks(); lost && (has_excuses || !may_lose_locks))
      found_.refute(kind::advisory, *lost);
    if (at("/late_grants/timeout_ignored") == true) {
      found_.refute(kind::advisory,
                    {"verdict_timeout_ignored", {std::to_string(count("/late_grants/count"))}});
    }
    if (const std::uint64_t late = count("/writes/overwritten_in_doubt"); late > 0)
      found_.refute(kind::advisory, {"verdict_late_commits", {std::to_string(late)}});
    if (at("/writes/control") == true && at("/writes/lost_updates") == 0) {
      const auto& protection = at("/writes/protection");
      found_.refute(kind::advisory, protection.is_object() ? saved_message(protection)
                                                           : message{"verdict_blind_control", {}});
    } else if (is_unexplained_early_release()) {
      found_.refute(kind::advisory, {"verdict_blind_early_release", {}});
    }
    if (!at("/deadlocks").is_null()) found_.refute(kind::advisory, {"verdict_deadlocks", {}});
    if (!at("/standby").is_null()) return;
    if (has_harmful_faults()) {
      const auto& success = at("/verdict/unexcused/success_rate");
      if (!success.is_number() || success >= least_usual_success) return;
      return found_.refute(kind::advisory, {"verdict_few_undisturbed", {success_percent(success)}});
    }
    if (const auto unserved = unserved_clients()) found_.refute(kind::advisory, *unserved);
    for (const auto& operation : at("/operations")) read_operation(operation);
  }

  // A rare operation can fail every time and barely lower the total.
  void read_operation(const nlohmann::ordered_json& operation) {
    const std::string name = operation.at("name");
    const auto& success = operation.at("success_rate");
    if (success.is_null()) {
      found_.leave_open(kind::advisory, {"verdict_absent_operation", {name}});
    } else if (success < least_usual_success) {
      found_.refute(kind::advisory,
                    {"verdict_few_of_operation", {name, success_percent(success.get<double>())}});
    }
  }

  std::optional<message> lost_locks() const {
    const auto share = [](const char* id, std::uint64_t part, std::uint64_t all) {
      return message{id, {std::to_string(part), std::to_string(all)}};
    };
    const std::string in = at("/verdict/unexcused").is_null() ? "/counts" : "/verdict/unexcused";
    if (const std::uint64_t lost = count((in + "/release_not_owner").c_str()); lost > 0) {
      return share("verdict_lost_locks", lost, count("/counts/granted"));
    }
    if (const std::uint64_t lost = count((in + "/renewals_lost").c_str()); lost > 0) {
      return share("verdict_lost_renewals", lost, lost + count("/counts/renewals"));
    }
    return std::nullopt;
  }

  std::optional<message> unserved_clients() const {
    if (const auto& success = at("/success_rate");
        success.is_number() && success < least_usual_success) {
      return message{at("/writes").is_null() ? "verdict_few_granted" : "verdict_few_committed",
                     {success_percent(success.get<double>())}};
    }
    if (at("/verdict/saturated") == true) return message{"verdict_saturated", {}};
    if (at("/writes/fell_behind") == true) return message{"verdict_commits_behind", {}};
    if (has_shut_out_client()) return message{"verdict_shut_out", {}};
    return std::nullopt;
  }

  // Such a client finishes few attempts or none, so it barely lowers the success rate.
  bool has_shut_out_client() const {
    const bool always_failed =
        at("/fairness/worst_success/granted") == 0 &&
        count("/fairness/worst_success/attempts") >= attempts_of_shut_out_client;
    const bool was_passed_over =
        at("/run/loop") == "closed" && at("/stages").empty() &&
        at("/fairness/grants_per_client_min") == 0 &&
        count("/fairness/grants_per_client_max") >= grants_beside_shut_out_client;
    const bool waited_throughout =
        at("/fairness/grants_per_client_min") == 0 &&
        count("/fairness/grants_per_client_max") > 1 &&
        static_cast<double>(count("/fairness/longest_wait_ns")) / 1e9 >= window_s();
    return always_failed || was_passed_over || waited_throughout;
  }

  // A job with a fault asks whether exclusion survives it. Earlier formats keep their reservation.
  bool needs_no_contention(const message& why) const {
    if (at("/writes/control") == true) return why.is(finding_type::untested_without_contention);
    if (at("/verdict/noise").is_null() || at("/verdict/probe/state") != "passed" ||
        has_harmful_faults())
      return false;
    const std::uint64_t clients = count("/run/instances") * count("/run/clients_per_instance");
    return why.is(finding_type::untested_without_contention) ||
           (why.is(finding_type::untested_without_holds) && count("/run/keys") > clients);
  }

  // A violation counts in any run. Its absence counts only if the experiment took place.
  void read_exclusion() {
    if (count("/safety/lost_updates") > 0 && at("/writes/message").is_object())
      return found_.refute(kind::exclusion, saved_message(at("/writes/message")));
    if (const std::uint64_t violations = count("/verdict/violations"); violations > 0) {
      const char* const id = violations == 1 ? "verdict_violation" : "verdict_violations";
      return found_.refute(kind::exclusion, {id, {std::to_string(violations)}});
    }
    if (const auto& untested = at("/verdict/untested"); !untested.is_null()) {
      const message why = saved_message(untested);
      return found_.leave_open(kind::exclusion, why, needs_no_contention(why) ? no_contention : "");
    }
    if (!is_complete() || at("/verdict/incomplete") == true || at("/verdict/held") != true) {
      return found_.leave_open(kind::exclusion);
    }
    const std::uint64_t chances = count("/verdict/exposure/chances");
    chances > 0 ? found_.prove(kind::exclusion, chances)
                : found_.leave_open(kind::exclusion, {"untested_no_meeting", {}});
  }

  const nlohmann::ordered_json& content_;
  const stored_gap_evidence stored_{content_};
  ledger found_;
  const bool has_limits_;
  const std::uint64_t attempts_;
};

// Before format 1.17, all limits shared one verdict.
ledger saved_limits(const nlohmann::ordered_json& content) {
  if (content.contains("conclusion")) {
    const auto is_of_limit = [](const obligation& o) { return !o.subject.empty(); };
    return read_obligations(content.at("conclusion")).where(is_of_limit);
  }
  ledger limits;
  if (!content.contains("limits") || content.at("limits").is_null()) return limits;
  const auto& word = content.at("limits").at("verdict");
  limits.record({.of = kind::limit,
                 .is = word == "FAILED"   ? state::refuted
                       : word == "PASSED" ? state::proven
                                          : state::unknown,
                 .observations = 1,
                 .why = content.at("limits").at("text").get<std::string>()});
  return limits;
}

}  // namespace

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

ledger ledger_of_run(const nlohmann::ordered_json& content) {
  return run_evidence(content, saved_limits(content)).read();
}

void add_conclusion(nlohmann::ordered_json& content, const ledger& limits) {
  const ledger found = run_evidence(content, limits).read();
  auto& flags = content.at("verdict");
  if (flags.at("held") == true && !found.has(kind::exclusion, state::proven)) {
    flags["held"] = nullptr;
  }
  if (flags.at("valid") == true && content.at("run").at("complete") != true) {
    flags["valid"] = false;
    flags["bound"] = nullptr;
  }
  content["conclusion"] = conclusion_json(conclude(found));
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

std::vector<message> saved_reasons(const nlohmann::ordered_json& content) {
  const auto& verdict = content.at("verdict");
  std::vector<message> reasons;
  for (const auto& saved : verdict.value(verdict.contains("messages") ? "messages" : "reasons",
                                         nlohmann::ordered_json())) {
    reasons.push_back(saved.is_string() ? message(saved.get<std::string>()) : saved_message(saved));
  }
  return reasons;
}

message saved_message(const nlohmann::ordered_json& saved) {
  const std::string id = saved.at("id").is_null() ? "" : saved.at("id");
  return {id, saved.at("values")};
}

}  // namespace lockmark::verdicts
