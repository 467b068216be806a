// Derives a sequence from another: by changing it in one or two places, or by giving its acquires
// boundary values. A change may give an invalid sequence, which is discarded.
#include <algorithm>
#include <array>

#include "studies/audit/cases/steps.hpp"
#include "studies/audit/generated/families.hpp"
#include "studies/audit/generated/generator.hpp"
#include "studies/audit/generated/sequence_id.hpp"

namespace lockmark::audit {
namespace {

class mutator {
 public:
  mutator(choices& pick, const request_counts& requests, sequence parent)
      : pick_(pick), requests_(requests), made_(std::move(parent)) {}

  sequence mutate() {
    constexpr std::array changes{
        &mutator::add_call,   &mutator::add_call,   &mutator::add_gap,      &mutator::remove_part,
        &mutator::swap_steps, &mutator::change_key, &mutator::change_fault, &mutator::change_fault,
        &mutator::add_fault,  &mutator::add_fault,  &mutator::move_client,  &mutator::change_mode};
    for (std::size_t left = 1 + pick_.below(2); left > 0 && !made_.steps.empty(); --left) {
      (this->*changes.at(pick_.below(changes.size())))();
    }
    return made_;
  }

 private:
  std::size_t any_step() { return pick_.below(made_.steps.size()); }
  std::uint8_t any_client() { return static_cast<std::uint8_t>(pick_.below(made_.cast.size())); }

  void insert(step added, std::size_t place) {
    made_.steps.insert(made_.steps.begin() + static_cast<std::ptrdiff_t>(place), added);
    for (fault& f : made_.faults) {
      f.from += f.from >= place ? 1 : 0;
      f.until += f.until > place ? 1 : 0;
    }
  }

  // What a victim does right after its fault is most likely to matter.
  void add_call() {
    if (!made_.faults.empty() && pick_.one_in(2)) {
      const fault after = pick_.among(made_.faults);
      return insert(pick_.call(after.client), after.until);
    }
    const step added = pick_.call(any_client());
    insert(added, any_step() + 1);
  }

  void add_gap() {
    const step added = pick_.gap(made_);
    insert(added, any_step() + 1);
  }

  void remove_part() { made_ = without_parts(made_, {pick_.below(count_parts(made_))}); }

  void swap_steps() {
    const std::size_t first = any_step();
    const auto starts_here = [first](const fault& f) {
      return f.from == first || f.from == first + 1;
    };
    if (first + 1 == made_.steps.size() || std::ranges::any_of(made_.faults, starts_here)) return;
    std::swap(made_.steps[first], made_.steps[first + 1]);
  }

  void change_key() {
    step& changed = made_.steps[any_step()];
    if (is_acquiring(changed.what)) changed.key = changed.key == 0 ? 1 : 0;
  }

  std::size_t requests_in(const step& faulted, std::uint8_t victim) const {
    if (faulted.what == action::release)
      return faulted.client == victim ? requests_.release : requests_.wake_up;
    if (faulted.what == action::renew) return requests_.renew;
    if (faulted.what == action::wait)
      return faulted.span > duration{} ? requests_.timeout : requests_.wait;
    return is_acquiring(faulted.what) || faulted.what == action::nest ? requests_.acquire : 0;
  }

  fault fault_at(std::size_t from, std::uint8_t victim) {
    fault made = pick_.fault_for(made_.timing, requests_in(made_.steps[from], victim));
    made.client = victim;
    made.from = from;
    made.until =
        std::min(from + 1 + pick_.below(spans_steps(made.what) ? 3 : 1), made_.steps.size());
    return made;
  }

  void change_fault() {
    if (made_.faults.empty()) return;
    fault& changed = made_.faults[pick_.below(made_.faults.size())];
    changed = fault_at(changed.from, changed.client);
  }

  void add_fault() {
    if (made_.faults.size() >= 2) return;
    const std::size_t from = any_step();
    made_.faults.push_back(fault_at(from, made_.steps[from].client));
    std::ranges::sort(made_.faults, {}, &fault::from);
  }

  void move_client() {
    const cast_member host = made_.cast[any_client()];
    made_.cast[any_client()] = host;
  }

  void change_mode() {
    const side uses = pick_.mode();
    if (uses != side::own) made_.cast[any_client()].uses = uses;
  }

  choices& pick_;
  const request_counts& requests_;
  sequence made_;
};

}  // namespace

sequence mutated(choices& pick, const request_counts& requests, const sequence& parent) {
  constexpr int most_tries = 50;
  for (int tries = 0; tries < most_tries; ++tries) {
    sequence child = mutator(pick, requests, parent).mutate();
    const bool is_valid =
        sequence_with_id(id_of(child)) && reason_against(pick.about(), child).empty();
    if (is_valid && child != parent) return child;
  }
  return parent;
}

// Turns most acquires into tries, and gives some the shortest wait or a wait of exactly one lease.
// In half of the sequences the key is new, and in the others it has been used before.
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
