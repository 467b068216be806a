#include "program/commands/help/topics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "runner/console/wrap.hpp"

namespace lockmark::cli {
namespace {

constexpr std::array all_topics{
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

Response time is measured from when an attempt was scheduled to start. Service time is measured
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
    topic{"bounds", "Results marked >= or <=: limited by the load generator",
          R"(
If the load generator or its machine was the bottleneck, the lock's real performance is at least
as good as the measurement. Throughput is then printed as >= 12000, and a time as <= 1.2 ms. A note
below the table gives the reason, such as a busy load thread, too few cores or a host stall.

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

}  // namespace

std::span<const topic> topics() {
  return all_topics;
}

const topic* find_topic(std::string name) {
  for (char& c : name) {
    const bool is_gap = c == ' ' || c == '_';
    c = is_gap ? '-' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  const auto* const found = std::ranges::find(all_topics, name, &topic::name);
  return found == all_topics.end() ? nullptr : found;
}

std::vector<std::string> paragraphs_of(const topic& t) {
  std::vector<std::string> all;
  bool is_open = false;
  std::string_view rest = t.text;
  while (!rest.empty()) {
    const auto end = std::min(rest.find('\n'), rest.size());
    const std::string line(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    const bool is_laid_out = line.starts_with(' ') || line.find(":  ") != line.npos;
    if (!line.empty() && is_open && !is_laid_out) {
      all.back() += ' ' + line;
    } else if (!line.empty() || !all.empty()) {
      all.push_back(line);
    }
    is_open = !line.empty() && !is_laid_out;
  }
  return all;
}

std::string topic_text(const topic& t, std::size_t width) {
  std::string text = fmt::format("{}\n\n", t.title);
  for (const std::string& paragraph : paragraphs_of(t)) {
    text += fmt::format("{}\n", paragraph);
  }
  return wrap_columns(text, width);
}

}  // namespace lockmark::cli
