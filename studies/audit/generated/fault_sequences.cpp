// Generates a fault in one operation, and what the clients do next.
//
// A is the victim, B competes with it, C is a third process, and D is another thread in A's
// process. A sequence has three parts: a past for A's process, the operation with its fault, and a
// few next steps in any order, with or without time between them.
#include <algorithm>

#include "studies/audit/cases/steps.hpp"
#include "studies/audit/generated/families.hpp"

namespace lockmark::audit::cases {
namespace {

using namespace std::chrono_literals;

enum class situation : std::uint8_t {
  acquire,
  release,
  wait,
  wake_up,
  renew,
  timeout,
  hold,
  cancel
};

class fault_sequence_writer {
 public:
  fault_sequence_writer(choices& pick, const request_counts& requests)
      : pick_(pick), about_(pick.about()), requests_(requests) {}

  sequence write(std::uint64_t number) {
    const std::vector<situation> all = situations();
    const situation in = all.at((number - 1) % all.size());
    made_.timing = pick_.timing();
    // The watchdog of a long lease would not renew in time.
    if (in == situation::renew && about_.renews_itself) made_.timing = pace::expiring;
    choose_cast();
    add_past();
    const step retry = add_operation(in);
    for (std::size_t left = 3 + pick_.below(2); left > 0; --left) {
      if (pick_.one_in(3)) made_.steps.push_back(pick_.gap(made_));
      add_next_step(retry);
    }
    return made_;
  }

 private:
  bool has_neighbor() const { return made_.cast.size() > D; }

  std::vector<situation> situations() const {
    std::vector all{situation::acquire, situation::release, situation::wait, situation::wake_up,
                    situation::hold};
    if (about_.renews_itself ? !about_.cannot_take_over : about_.can_renew())
      all.push_back(situation::renew);
    if (!about_.client.has_no_timeout) all.push_back(situation::timeout);
    if (about_.client.can_cancel) all.push_back(situation::cancel);
    return all;
  }

  void choose_cast() {
    const side victim = pick_.mode();
    const side rival = victim == side::reader ? side::writer : pick_.mode();
    made_.cast = {{victim, 0}, {rival, 1}, {side::rival, 2}};
    if (about_.is_serial || pick_.one_in(2)) return;
    made_.cast.push_back({about_.can_mix_modes() ? pick_.mode() : victim, 0});
  }

  // An old handle, and a hold of another key that the fault must not harm.
  void add_past() {
    if (pick_.one_in(2)) append(made_, {take(A), release(A)});
    if (has_neighbor() && pick_.one_in(2)) append(made_, {take(D, 1), keep(D)});
  }

  // Returns the step that repeats the operation.
  step add_operation(situation in) {
    if (in == situation::acquire) {
      add_faulted(take(A), requests_.acquire);
      return take(A);
    }
    if (in == situation::release || in == situation::renew || in == situation::hold) {
      return add_holder(in);
    }
    append(made_, {take(B), keep(B)});
    if (in == situation::wait) add_faulted(wait(A), requests_.wait);
    if (in == situation::timeout) add_faulted(wait(A, 700ms), requests_.timeout);
    if (in == situation::cancel) add_cancellation();
    if (in == situation::wake_up) {
      append(made_, {wait(A), sleep()});
      add_other_waiter();
      add_faulted(release(B), requests_.wake_up);
    }
    return take(A);
  }

  step add_holder(situation in) {
    append(made_, {take(A)});
    if (about_.has(feature::reentrant) && pick_.one_in(2)) append(made_, {nest(A)});
    // The call may come too late, when B has taken over.
    const bool is_late =
        made_.timing == pace::expiring && about_.has_fixed_lease() && pick_.one_in(2);
    if (is_late) append(made_, {take(B), keep(B)});
    add_other_waiter();
    if (in == situation::hold) add_faulted(sleep(2ms), 0);
    if (in == situation::renew) add_faulted(renew(A), requests_.renew);
    if (in == situation::release) add_faulted(release(A), requests_.release);
    if (is_late) append(made_, {finish(A), guard(C, 1ms)});
    return in == situation::renew ? renew(A) : release(A);
  }

  void add_other_waiter() {
    if (!pick_.one_in(3)) return;
    append(made_, {visit(has_neighbor() && pick_.one_in(2) ? D : C), sleep(60ms)});
  }

  // The cancellation comes at once, after a while, or just as the lock becomes free.
  void add_cancellation() {
    append(made_, {wait(A)});
    add_other_waiter();
    if (!pick_.one_in(3)) made_.steps.push_back(pick_.gap(made_));
    if (pick_.one_in(2)) append(made_, {release(B)});
    append(made_, {{action::cancel, A}});
  }

  void add_faulted(step faulted, std::size_t requests) {
    if (about_.in_process) return append(made_, {faulted});
    const fault strikes = pick_.fault_for(made_.timing, requests);
    if (!spans_steps(strikes.what)) return append_under(made_, strikes, {faulted});
    const step pause = pick_.gap(made_);
    const step meanwhile =
        pick_.among<step>({pause, release(B), strikes.is_brief ? probe(B) : take(B)});
    append_under(made_, strikes, {faulted, meanwhile});
  }

  void add_next_step(step retry) {
    std::vector<std::vector<step>> all{
        {retry},
        {finish(A), release(B), take(C), release(C)},  // A gives up
        {{action::reacquire, A}, probe(C), release(C)},
        {release(A), take(B), {action::release_again, A}, guard(C, 1ms)},
        {release(B)},
        {take(B), keep(B)},
        {pick_.call(A)}};
    if (about_.can_renew()) all.push_back({release(A), take(B), {action::renew_again, A}});
    if (has_neighbor()) all.push_back({probe(C, 1), release(C), release(D), take(D)});
    made_.steps.append_range(pick_.among(all));
  }

  choices& pick_;
  const subject& about_;
  const request_counts& requests_;
  sequence made_{.needs_its_faults = false};
};

}  // namespace
}  // namespace lockmark::audit::cases

namespace lockmark::audit {

sequence fault_sequence(choices& pick, const request_counts& requests, std::uint64_t number) {
  return cases::fault_sequence_writer(pick, requests).write(number);
}

}  // namespace lockmark::audit
