#include "workloads/workloads.hpp"

namespace lockmark::workloads {
namespace {

task<bool> take_next_key(client& me) {
  while (true) {
    const request wish = me.ask();
    const auto answer = co_await me.lock().acquire(wish);
    if (me.answered(answer)) co_return true;
    const bool again = co_await me.retry();
    if (!again) co_return false;
  }
}

// Returns whether the client has all its keys, and has used its second connection if it needs one.
task<bool> get_ready(client& me) {
  for (std::size_t taken = 0; taken < me.todo().keys.size(); ++taken) {
    const bool has_key = co_await take_next_key(me);
    if (!has_key) co_return false;
  }
  if (!me.todo().works) co_return true;
  const request query = me.working();
  const auto answer = co_await me.lock().work(query);
  co_return me.worked(answer);
}

class transaction_workload final : public workload {
 public:
  task<void> attempt(client& me) const override {
    const bool is_ready = co_await get_ready(me);
    if (is_ready && me.todo().writes) {
      co_await me.update_rows();
    } else if (is_ready && me.todo().hold > duration::zero()) {
      co_await me.hold();
    }
    while (me.has_keys()) {
      const request r = me.giving_back();
      me.gave_back(co_await me.lock().release(r));
    }
    if (is_ready && me.todo().writes) co_await me.finish_update();
  }
};

}  // namespace

workload_kind transaction() {
  return {
      .name = "transaction",
      .summary = "acquire several keys or a second connection, hold them, and release them",
      .needs = {},
      .opposes = feature::optimistic,
      .make = [] { return std::unique_ptr<workload>(std::make_unique<transaction_workload>()); },
      .has_steps = true};
}

}  // namespace lockmark::workloads
