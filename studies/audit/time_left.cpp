// Long cases start first, so the rate of finished cases says little about the rest. Instead, an
// unfinished case is expected to take as long as those of its kind did. The time that running cases
// have spent counts toward that mean, because the first cases to finish are the shortest.
#include "studies/audit/time_left.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockmark::audit {
namespace {

// The first cases run alone and are brief, so there is no estimate before this many have finished.
constexpr std::size_t least_finished_for_estimate = 30;
// Fewer cases of one kind are replaced by those of all kinds.
constexpr std::int64_t least_finished_of_kind = 5;

struct time_spent {
  duration total{};
  std::int64_t finished = 0;
};

std::pair<bool, length> kind_of_case(const case_entry& e) {
  return {e.generated.has_value(), e.which.takes};
}

}  // namespace

audit_progress progress_of(const std::deque<case_entry>& entries, std::uint32_t lanes,
                           time_point now) {
  audit_progress progress;
  time_spent of_all;
  std::map<std::pair<bool, length>, time_spent> by_kind;
  for (const case_entry& e : entries) {
    if (!e.can_run()) continue;
    ++progress.all;
    if (e.is_done) ++progress.done;
    for (time_spent* spent : {&of_all, &by_kind[kind_of_case(e)]}) {
      spent->total += e.took;
      for (const time_point began : e.running_since) spent->total += now - began;
      if (e.is_done) ++spent->finished;
    }
  }
  if (progress.done < least_finished_for_estimate) return progress;
  duration parallel{};
  duration longest{};
  duration alone{};
  for (const case_entry& e : entries) {
    if (!e.can_run() || e.is_done) continue;
    const time_spent& own = by_kind[kind_of_case(e)];
    const time_spent& known = own.finished >= least_finished_of_kind ? own : of_all;
    const duration expected = known.total / known.finished;
    (e.which.needs == isolation::last ? alone : parallel) += expected;
    if (e.which.needs != isolation::last) longest = std::max(longest, expected);
  }
  progress.left = std::max(parallel / std::max(lanes, 1U), longest) + alone;
  return progress;
}

}  // namespace lockmark::audit
