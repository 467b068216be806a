// Generates sequences in which many threads of one process use one, two or many keys at once. The
// last client is in another process, and checks that the holds are real.
#include <array>

#include "studies/audit/cases/steps.hpp"
#include "studies/audit/generated/families.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

struct thread_shape {
  std::uint8_t threads = 2;
  std::uint8_t keys = 1;

  std::uint8_t key_of(std::uint8_t thread) const {
    return static_cast<std::uint8_t>(thread % keys);
  }
};

// Every thread acquires and releases at its own speed.
void add_churn(choices& pick, thread_shape shape, sequence& to) {
  for (std::uint8_t n = 0; n < shape.threads; ++n) {
    to.steps.push_back(
        {action::churn, n, shape.key_of(n), pick.among<duration>({0ms, 20ms, 60ms})});
  }
}

// Each key gets a holder, and the other threads wait. One holder then leaves, which must not affect
// the others.
void add_overlapping_holds(choices& pick, thread_shape shape, sequence& to) {
  const std::uint8_t outsider = shape.threads;
  for (std::uint8_t n = 0; n < shape.keys; ++n)
    cases::append(to, {cases::take(n, n), cases::keep(n)});
  for (std::uint8_t n = shape.keys; n < shape.threads; ++n) {
    const bool gives_up = pick.one_in(3);
    to.steps.push_back({gives_up ? action::wait : action::visit, n, shape.key_of(n), 100ms});
  }
  to.steps.push_back(cases::sleep());
  to.steps.push_back(cases::release(static_cast<std::uint8_t>(pick.below(shape.keys))));
  to.steps.push_back(to.timing == pace::expiring ? step{action::outlast} : pick.gap(to));
  for (std::uint8_t key = 0; key < shape.keys; ++key)
    to.steps.push_back({action::guard, outsider, key, 1ms});
}

}  // namespace

sequence thread_sequence(choices& pick, std::uint64_t number) {
  const subject& s = pick.about();
  const bool has_key_each = number % 3 == 1;
  const bool churns = number % 2 == 1;
  thread_shape shape;
  shape.threads =
      has_key_each ? pick.among<std::uint8_t>({7, 8}) : pick.among<std::uint8_t>({2, 3, 4, 6, 8});
  // Each key of a semaphore needs a crowd of its own.
  shape.keys = has_key_each && most_holders(s) < 2 ? shape.threads : number % 3 == 2 ? 2 : 1;
  const bool can_outlast = !churns && s.can_keep() && !s.cannot_take_over;
  sequence made{.timing = can_outlast ? pace::expiring : pace::lasting, .needs_its_faults = false};
  const side first = pick.mode();
  for (std::uint8_t n = 0; n < shape.threads; ++n) {
    made.cast.push_back({s.can_mix_modes() ? pick.mode() : first, 0});
  }
  made.cast.push_back({side::rival, 1});
  churns ? add_churn(pick, shape, made) : add_overlapping_holds(pick, shape, made);
  return made;
}

}  // namespace lockmark::audit
