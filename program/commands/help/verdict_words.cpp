#include "program/commands/help/verdict_words.hpp"

#include <array>

namespace lockmark::cli {
namespace {

constexpr std::string_view about_overall = "The whole command";
constexpr std::string_view about_exclusion = "Mutual exclusion";
constexpr std::string_view about_validity = "The measurement";
constexpr std::string_view about_gate = "gate";
constexpr std::string_view about_capacity = "capacity";
constexpr std::string_view about_step = "A capacity step";
constexpr std::string_view about_tables = "Tables";
constexpr std::string_view about_audit = "A case of audit";
constexpr std::string_view about_claims = "claims";
constexpr std::string_view about_doctor = "A check of doctor";

constexpr auto all_verdict_words = std::to_array<verdict_word>({
    {about_overall, "PASS,PASSED,通过",
     "Everything that you asked for was measured and met. Exit status 0."},
    {about_overall,
     "PASS with reservations,safe with reservations,reservations,qualified,有保留地通过",
     "Nothing failed, but the result has a caveat, such as a busy machine or a few errors. Read "
     "the reason before you rely on it. Exit status 0."},
    {about_overall, "FAILED,unmet limit,未通过",
     "A --require or --fail limit was missed, or an audit has a finding. Exit status 1."},
    {about_overall, "ERROR,出错",
     "lockmark could not finish, for example because a server was unreachable, or capacity found "
     "no rate that meets the objective. Exit status 2."},
    {about_overall, "UNDECIDED,未定",
     "The command ended early, grants stopped for good, or a limit could not be judged because of "
     "noise or too few samples. Fix the reported cause and measure again. Exit status 3."},
    {about_exclusion, "held,safe,exclusion,mutual exclusion",
     "Clients competed for a key, and no safety violation was observed. This is no proof that the "
     "lock survives other faults: run lockmark audit or lockmark faults."},
    {about_exclusion, "NOT HELD,violated,violation,broken,未能互斥",
     "Two clients held the lock at once, an update was lost, or a fencing token did not increase. "
     "The HTML report shows the holders. Exit status 1."},
    {about_exclusion, "STUCK,broken,卡死",
     "Nobody held a key, but it could not be acquired, even after its lease or session should have "
     "expired. Exit status 1."},
    {about_exclusion, "stuck as expected",
     "A key stayed locked after a fault, as it must with a lock that never expires. The exit "
     "status does not change."},
    {about_exclusion, "not tested,not fully tested",
     "The run could not have revealed a violation, usually because no two clients wanted the same "
     "key. Use a job such as contended."},
    {about_exclusion, "unknown",
     "No violation was observed, but the run ended early or did not take place as requested. Fix "
     "the reported cause and run it again."},
    {about_validity, "valid",
     "It passed lockmark's self-checks. For results marked >= or <=, see lockmark help bounds."},
    {about_validity, "saturated",
     "The lock could not keep up with the requested rate, so latency grows with the length of the "
     "run. lockmark capacity finds the rate that it sustains."},
    {about_validity, "errors,in doubt",
     "Calls failed or had an unknown outcome. Without an injected fault, a few are a reservation, "
     "and 5 % make the run INVALID. Limits can name errors and error_rate."},
    {about_validity, "INVALID,some INVALID,not ranked,无效",
     "TPS and latency are unreliable because of lockmark's own delays, errors or undelivered load. "
     "Violations still count. Fix the reported cause and measure again. Exit status 3, unless "
     "noise is the "
     "only cause and a run meets all its limits."},
    {about_validity, "INCOMPLETE,server lost",
     "The run ended early, and its results cover only the time until then."},
    {about_validity, "not measured,pending", "The run could not start, or is still to come."},
    {about_gate, "PASS",
     "No metric was found to be worse than its tolerance allows. --verbose shows which "
     "slowdowns the gate could have missed."},
    {about_gate, "REGRESSION,性能回退",
     "The candidate is worse than the baseline by more than the tolerance, misses a limit, has "
     "more errors or is unsafe. Exit status 1."},
    {about_gate, "WARNING",
     "The candidate is slower than the stored runs, but the machine may be the cause. Confirm it "
     "with --baseline. Exit status 0."},
    {about_gate, "INCONCLUSIVE,无法判断",
     "The measurements neither show nor rule out a regression. Use a quieter machine, a longer "
     "--block or a larger --tolerate. Exit status 3."},
    {about_gate, "stopped early",
     "Another metric decided the gate before this one could be judged."},
    {about_capacity, "YES", "The lock sustains the wanted rate within the latency objective."},
    {about_capacity, "NO",
     "The lock does not sustain the wanted rate as it was tested. The answer says what to change. "
     "Exit status 1 with --require."},
    {about_capacity, "UNKNOWN,INCONCLUSIVE",
     "The search could not tell, for example because the load generator was the bottleneck. The "
     "answer gives the reason. Exit status 3 with --require."},
    {about_step, "passes", "The latency objective was met at this step's rate."},
    {about_step, "fails,overloaded",
     "The objective was missed, or the lock did not keep up with the rate."},
    {about_step, "undecided,uncertain",
     "The step had too few attempts, or was too close to the objective."},
    {about_tables, "tie,level", "A lock's median is within the range of the best lock's runs."},
    {about_tables, "better", "The second table is better by more than its runs vary."},
    {about_tables, "worse",
     "The second table is worse by more than its runs vary. Confirm it with lockmark gate."},
    {about_audit, "PASS", "The case took place as planned, and the client broke no rule."},
    {about_audit, "FAIL,accepted",
     "The client broke a rule that a client with the same features can keep. Exit status 1, unless "
     "the --accept file lists it."},
    {about_audit, "LIMIT",
     "A weakness of every lock of this kind, such as a paused holder that outlives its lease. It "
     "is no bug in the client."},
    {about_audit, "SKIP,skipped",
     "The case does not apply to this lock, or its fault did not take place."},
    {about_audit, "INCONCLUSIVE",
     "The case could not be judged, for example because the machine stalled. If too many cannot, "
     "the audit exits with status 3."},
    {about_audit, "NOT RUN", "The audit was interrupted before the case had a result."},
    {about_claims, "confirmed", "The experiments agree with the claim."},
    {about_claims, "refuted", "An experiment contradicts the claim."},
    {about_claims, "depends",
     "The claim is true under some of the tested conditions and false under others."},
    {about_claims, "inconclusive",
     "The runs varied more than the locks differed, were INVALID, or gave only bounds (at least, "
     "at most). Use --full or a quieter machine."},
    {"clean", "abandoned", "The run has ended but left data on the server, which clean removes."},
    {"clean", "in progress", "The run is still using its data, so clean keeps it."},
    {about_doctor, "ok", "The check found no problem."},
    {about_doctor, "warning", "A run is possible, but this may affect its result."},
    {about_doctor, "failed", "Fix this before a run. Exit status 1."},
    {about_doctor, "not tested",
     "The server denied an optional command, or an earlier check failed."},
});

}  // namespace

std::span<const verdict_word> verdict_words() {
  return all_verdict_words;
}

}  // namespace lockmark::cli
