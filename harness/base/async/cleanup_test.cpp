#include "harness/base/async/cleanup.hpp"

#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "harness/base/async/scope.hpp"

namespace lockmark {
namespace {

struct awaited_cleanup : testing::Test {
  task<void> step(char name, bool throws = false) {
    co_await l.sleep_for(std::chrono::seconds{1});
    steps += name;
    if (throws) throw std::runtime_error(std::string(1, name));
  }
  task<std::string> steps_so_far() { co_return steps; }
  task<void> append(task<std::string> text) {
    const std::string result = co_await std::move(text);
    steps += result;
  }
  // The text of the task's exception, if it throws one.
  std::string error_of(task<void> t) {
    try {
      run_to_end(l, std::move(t));
    } catch (const std::runtime_error& error) {
      return error.what();
    }
    return "";
  }
  auto cleanup(bool throws = false) {
    return [this, throws] { return step('c', throws); };
  }

  simulated_clock clock;
  loop l{clock};
  std::string steps;
};

TEST_F(awaited_cleanup, follows_a_success_and_keeps_its_result) {
  EXPECT_EQ(error_of(with_cleanup(step('w'), cleanup())), "");
  EXPECT_EQ(steps, "wc");
  steps = "x";
  EXPECT_EQ(error_of(append(with_cleanup(steps_so_far(), cleanup()))), "");
  EXPECT_EQ(steps, "xcx");
}

TEST_F(awaited_cleanup, runs_once_after_an_error_and_keeps_the_error) {
  EXPECT_EQ(error_of(with_cleanup(step('w', true), cleanup())), "w");
  EXPECT_EQ(steps, "wc");
}

TEST_F(awaited_cleanup, reports_its_own_error_first) {
  EXPECT_EQ(error_of(with_cleanup(step('w', true), cleanup(true))), "c");
}

TEST_F(awaited_cleanup, on_error_does_not_follow_a_success) {
  EXPECT_EQ(error_of(with_cleanup_on_error(step('w'), cleanup())), "");
  EXPECT_EQ(steps, "w");
}

}  // namespace
}  // namespace lockmark
