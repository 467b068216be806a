#include "harness/base/async/wait_queue.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "harness/base/async/scope.hpp"

namespace lockmark {
namespace {

// Notes `id` if it is woken, and `-id` if it times out.
task<void> queue_up(wait_queue* queue, time_point deadline, int id, std::vector<int>* log) {
  const bool woken = co_await queue->wait_until(deadline);
  log->push_back(woken ? id : -id);
}

task<void> wake_one_each_second(loop* l, wait_queue* queue) {
  for (bool more = true; more; more = queue->wake_one())
    co_await l->sleep_for(std::chrono::seconds{1});
}

TEST(wait_queue, wakes_in_order_and_skips_waiters_that_timed_out) {
  using namespace std::chrono_literals;
  simulated_clock clock;
  loop l{clock};
  wait_queue queue(l);
  std::vector<int> log;
  scope tasks{l};
  tasks.spawn(queue_up(&queue, time_point{1h}, 1, &log));
  tasks.spawn(queue_up(&queue, time_point{1500ms}, 2, &log));
  tasks.spawn(queue_up(&queue, time_point{1h}, 3, &log));
  tasks.spawn(wake_one_each_second(&l, &queue));
  l.run();
  EXPECT_THAT(log, testing::ElementsAre(1, -2, 3));
  EXPECT_FALSE(queue.wake_one());
}

}  // namespace
}  // namespace lockmark
