// Generates sequences whose acquires have boundary values as their arguments.
//
// It starts from a sequence of another family. Most acquires become tries, and some get the
// shortest wait or a wait of exactly one lease. In half of the sequences the key is new, and in the
// others it has been used before.
#include "studies/audit/cases/steps.hpp"
#include "studies/audit/generated/families.hpp"

namespace lockmark::audit {

sequence with_boundary_values(choices& pick, sequence made) {
  using namespace std::chrono_literals;
  const auto lease = std::chrono::floor<std::chrono::milliseconds>(pick.about().lease);
  for (step& next : made.steps) {
    if (next.what == action::wait) next.span = pick.among<duration>({1ms, lease});
    const bool is_plain = next.what == action::take || next.what == action::probe;
    if ((is_plain && !pick.one_in(4)) || (next.what == action::wait && pick.one_in(2))) {
      next = cases::try_once(next.client, next.key);
    }
  }
  if (pick.one_in(2)) return made;
  const std::vector earlier_use{cases::take(cases::C), cases::release(cases::C)};
  made.steps.insert(made.steps.begin(), earlier_use.begin(), earlier_use.end());
  for (fault& f : made.faults) {
    f.from += earlier_use.size();
    f.until += earlier_use.size();
  }
  return made;
}

}  // namespace lockmark::audit
