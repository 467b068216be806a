#include "harness/engine/participants/deaths.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/analysis/result.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark::run {

void count_absent(result& r, std::span<const death> deaths, std::size_t participants) {
  const std::int64_t end_ns = r.window_start_ns + r.window_ns;
  const auto owed_ns = static_cast<double>(r.window_ns) * static_cast<double>(participants);
  if (owed_ns <= 0) return;
  for (const death& d : deaths) {
    // Attempts are counted by its intervals, the last of which died with it.
    const std::int64_t last_ns = std::min(d.at_ns, d.measured_until_ns);
    const std::int64_t from_ns = std::clamp(last_ns, r.window_start_ns, end_ns);
    r.absent_share += static_cast<double>(end_ns - from_ns) / owed_ns;
  }
}

void mark_deaths(result& r, std::span<const death> deaths, std::size_t participants) {
  for (const death& d : deaths) {
    if (d.expected) continue;
    mark m;
    m.at_s = static_cast<double>(d.at_ns - r.window_start_ns) / 1e9;
    m.kind = "participant_died";
    m.is_of_job = false;
    m.text = fmt::format(
        "participant {} of {}{} {} unexpectedly; the run continued without it, and its last half "
        "second of measurements was lost",
        d.participant, participants, d.machine.empty() ? "" : fmt::format(" ({})", d.machine),
        describe_status(d.wait_status));
    r.shortfalls.push_back(msg<"participant_died">(d.participant,
                                                   d.machine.empty() ? "this host" : d.machine,
                                                   arg::seconds(std::max(0.0, m.at_s))));
    r.marks.push_back(std::move(m));
  }
  std::ranges::stable_sort(r.marks, {}, &mark::at_s);
}

}  // namespace lockmark::run
