#include "workloads/workloads.hpp"

namespace lockmark::workloads {
namespace {

// The inner levels of a reentrant hold. A call that fails in an outage breaks no promise, but it
// may leave a level behind.
struct nesting {
  std::uint32_t held = 0;
  std::uint32_t uncertain = 0;
};

task<void> enter_again(client& me, nesting& inner) {
  for (std::uint32_t level = 1; level < me.todo().depth; ++level) {
    const auto answer = co_await me.lock().acquire(me.nested());
    if (answer.done()) {
      ++inner.held;
      continue;
    }
    if (answer.in_doubt()) {
      ++inner.uncertain;
    } else if (!answer.refused(refusal::unavailable)) {
      me.broke("a nested acquire by the holder was not granted");
    }
    break;
  }
}

task<void> leave_inner(client& me, nesting& inner) {
  for (; inner.held > 0; --inner.held) {
    const auto answer = co_await me.lock().release(me.nested());
    if (answer.in_doubt() || answer.refused(refusal::unavailable)) {
      ++inner.uncertain;
    } else if (answer.refused()) {
      me.broke("a nested release by the holder was refused");
    }
  }
}

// Any of these releases may free the lock, so they come after the recorded end of the hold.
task<void> leave_uncertain(client& me, request r, std::uint32_t levels) {
  outcome<nothing> last = co_await me.lock().release(r);
  for (; levels > 0 && last.done(); --levels) {
    const auto answer = co_await me.lock().release(r);
    if (answer.refused(refusal::not_owner)) break;
    last = answer;
  }
  me.gave_back(last);
}

class mutex_workload final : public workload {
 public:
  task<void> attempt(client& me) const override {
    while (true) {
      const request wish = me.ask();
      const auto answer = co_await me.lock().acquire(wish);
      if (me.answered(answer)) break;
      const bool again = co_await me.retry();
      if (!again) co_return;
    }
    nesting inner;
    if (me.todo().depth > 1) co_await enter_again(me, inner);
    if (me.todo().writes) {
      co_await me.update_rows();
    } else if (me.todo().hold > duration::zero()) {
      co_await me.hold();
    }
    if (inner.held > 0) co_await leave_inner(me, inner);
    const request r = me.giving_back();
    if (inner.uncertain > 0) {
      co_await leave_uncertain(me, r, inner.uncertain);
    } else {
      me.gave_back(co_await me.lock().release(r));
    }
    if (me.todo().writes) co_await me.finish_update();
  }
};

}  // namespace

workload_kind mutex() {
  return {"mutex", "acquire the lock, hold it, and release it", features{}, feature::optimistic,
          [] { return std::unique_ptr<workload>(std::make_unique<mutex_workload>()); }};
}

}  // namespace lockmark::workloads
