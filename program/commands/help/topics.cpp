#include "program/commands/help/topics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/words.hpp"
#include "harness/output/rows/figures.hpp"

namespace lockmark::cli {
namespace {

constexpr std::array concept_topics{
    topic{"closed-loop", "Closed and open loops: when the next attempt starts",
          R"(
In a closed loop, each client starts its next attempt after the previous attempt ends, like a
thread in an application. A slow lock therefore receives less load. The measured throughput is the
rate that the lock achieves with that number of clients.

In an open or poisson loop, attempts arrive at a set rate (--rate), like requests from independent
users. They arrive whether or not earlier attempts have ended. If the lock cannot keep up, wait
times grow throughout the run.

In a partly_open loop, sessions arrive at a set rate, and each session makes load.cycles attempts.

Use a closed loop to measure maximum throughput. Use an open loop to measure latency at a given
rate.

Latency is measured from when an attempt was scheduled to start. Service time is measured
from when the request was sent. In a closed loop, the two are almost equal.

  lockmark run contended --on local:redis
  lockmark run open_rate --on local:redis --rate 100/s)"},
    topic{"hand-off", "Hand-off: how long a released key stays free",
          R"(
Hand-off time runs from the start of a release to the next grant of the same key. A hand-off to
another client is called a transfer. A hand-off to the same client is called a self-reacquire.
Tables show the median transfer time.

If clients are always waiting for a key, its throughput is 1 / (hold time + hand-off time). For
example, a 5 ms hold and a 1 ms hand-off allow at most 167 grants/s, regardless of the number of
clients.

With a polling lock, the key stays free until the next client retries. A lock that notifies its
waiters needs one or two round trips. A lock with a queue serves waiters in order, which is fair.
Without a queue, the client that just released the lock often acquires it again. That is fast, but
it can starve the other clients. The fairness column shows this effect.)"},
    topic{"bounds", "Results marked >= or <=: limited by lockmark or its machine",
          R"(
If the load generator or its machine was the bottleneck, the lock's real performance is at least
as good as the measurement. TPS is then printed as >= 12,000, and a time as <= 1.2 ms. A note
below the table gives the reason, such as a busy load thread, too few cores or a host stall.
A PASS gets a reservation only if the marked values could change a limit, a ranking or the answer.

A lock with such a result may be faster than the locks listed above it. To get an exact result,
give lockmark more cores or a dedicated machine. You can also use a contended job, in which the
lock is the bottleneck.

A percentile printed as > T has a different meaning. So many attempts failed that the percentile is
only known to exceed T. T is the acquire timeout or the longest successful wait.

INVALID means that the measurements are unreliable and should not be used. In all of these cases,
lockmark still reports whether mutual exclusion held.)"},
    topic{"safety", "Safety classes: the guarantees of each lock design",
          R"(
A safety class describes what a lock's design guarantees. In contrast, a verdict (held, NOT HELD or
not tested) describes what was observed in one run.

none: The lock does not guarantee mutual exclusion. It is either a common but flawed recipe, or an
optimistic lock, which lets clients work concurrently and rejects conflicting commits.

best-effort: The lock has a lease but no fencing token. Two clients can hold it at once if a holder
pauses for longer than its lease, a clock jumps, or a failover loses the lock.

lease+token: The lock has a lease, and each grant carries an increasing number called a fencing
token. The protected resource is safe only if it rejects requests with an outdated token.

session: The server releases the lock when the client's session or connection ends. Two clients can
hold it at once if a holder keeps working after it loses its session.

transaction: The lock belongs to the database transaction that changes the data. The transaction
fails if the lock is lost, so its writes are safe.

undeclared: lockmark does not know the design of your own client.

Run lockmark list to see the class of each lock, and lockmark faults to test locks under faults.)"},
    topic{"exit-status", "Exit statuses for scripts and CI",
          R"(
Status 2 means a usage error or an unreachable server. Status 3 means that the command was
interrupted, or that its result was inconclusive or INVALID. A run is also INVALID if it lost a
host, did not deliver its load or did not inject its faults. Fix the reported cause and measure
again. The other statuses depend on the command:

run:       0 if mutual exclusion held or was not tested, 1 for NOT HELD, STUCK or a failed limit
table:     the most severe status of any row, in the order 1, 2, 3, 0
capacity:  0 if the search completed, 1 for a safety violation, a STUCK lock or
           a NO with --require, 2 if no rate meets the objective
gate:      0 for PASS or WARNING, 1 for REGRESSION, 3 for INCONCLUSIVE or INVALID
audit:     1 if a case failed and is not accepted, otherwise 3 if the cases
           cannot support a pass, otherwise 0
faults:    1 for a violation (even an expected one) or a STUCK lock
claims:    0 if all experiments ran, regardless of their results
doctor:    0 if no check failed, otherwise 1
clean:     0 on success, 1 if a run could not be removed
try:       0 if the demo completed)"},
};

struct verdict_word {
  std::string_view question;   // that it answers; words for one question are adjacent
  std::string_view spellings;  // separated by commas, the usual one first
  std::string_view meaning;
};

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

// The meaning of every verdict that lockmark prints. A word that answers several questions appears
// once for each.
constexpr auto verdict_words = std::to_array<verdict_word>({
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

std::string topic_name(std::string_view typed) {
  std::string name = lower_case(typed);
  std::ranges::replace_if(name, [](char c) { return c == ' ' || c == '_'; }, '-');
  return name;
}

std::string list_of_verdicts() {
  std::string text;
  std::string_view question;
  for (const verdict_word& w : verdict_words) {
    text += w.question == question ? ", " : fmt::format("\n  {:<17}  ", w.question);
    text += lockmark::split(w.spellings, ',').front();
    question = w.question;
  }
  return text + "\n\nEach word is a help topic:\n  lockmark help not held";
}

std::string list_of_metrics() {
  std::string text;
  for (const report::figure& f : report::figures()) {
    text += fmt::format("\n  {:<23}  {}", f.name, f.words);
  }
  return text +
         "\n\nLatency runs from the scheduled start of an attempt to its grant. Peak TPS is the "
         "TPS of the job peak. The gate's pooled_p99 and total_tps cover all its blocks "
         "together.\n\nIn options, case, hyphens and underscores do not matter, and the names in "
         "the gate's JSON work too, such as acquire_p99 and throughput.";
}

std::string verdict_meanings(const std::string& name) {
  std::vector<std::string> meanings;
  for (const verdict_word& w : verdict_words) {
    const std::vector<std::string_view> spellings = lockmark::split(w.spellings, ',');
    if (std::ranges::count(spellings, name, topic_name) == 0) continue;
    meanings.push_back(fmt::format("{}: {}\n  {}\n", w.question, spellings.front(), w.meaning));
  }
  return joined(meanings, {}, "\n");
}

}  // namespace

std::span<const topic> topics() {
  static const std::string verdict_list = list_of_verdicts();
  static const std::string metric_list = list_of_metrics();
  static const std::vector<topic> all = [] {
    std::vector<topic> made{
        {"verdicts", "Verdicts: the answers that lockmark gives", verdict_list},
        {"metrics", "Metrics: their names in results and options", metric_list}};
    made.insert(made.end(), concept_topics.begin(), concept_topics.end());
    return made;
  }();
  return all;
}

std::vector<std::string> topic_names() {
  std::vector<std::string> names;
  for (const topic& t : topics()) names.emplace_back(t.name);
  for (const verdict_word& w : verdict_words) {
    names.push_back(topic_name(lockmark::split(w.spellings, ',').front()));
  }
  return distinct(names);
}

std::vector<std::string> paragraphs_of(const topic& t) {
  std::vector<std::string> all;
  bool is_open = false;
  for (const std::string_view line : lockmark::split(t.text, '\n')) {
    const bool is_laid_out = line.starts_with(' ') || line.find(":  ") != line.npos;
    if (!line.empty() && is_open && !is_laid_out) {
      all.back() += fmt::format(" {}", line);
    } else if (!line.empty() || !all.empty()) {
      all.emplace_back(line);
    }
    is_open = !line.empty() && !is_laid_out;
  }
  return all;
}

std::string help_on(std::string_view typed) {
  std::string name = topic_name(typed);
  if (is_one_of(name, "none best-effort lease+token session transaction undeclared"))
    name = "safety";
  if (name == "limited-by-the-load-generator") name = "bounds";
  if (name == "starvation") name = "hand-off";
  if (is_one_of(name, "attempts latency peak-tps total-tps pooled-p99")) name = "metrics";
  for (const topic& t : topics()) {
    if (t.name != name && t.name != name + "s") continue;
    return fmt::format("{}\n\n{}\n", t.title, joined(paragraphs_of(t), {}, "\n"));
  }
  if (std::string meanings = verdict_meanings(name); !meanings.empty()) return meanings;
  const report::figure* const f = report::find_figure(name);
  return f == nullptr ? "" : fmt::format("{}: {}. See lockmark help metrics.\n", f->name, f->words);
}

}  // namespace lockmark::cli
