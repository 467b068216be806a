#include <gmock/gmock.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "harness/base/async/credentials.hpp"
#include "harness/base/async/resolver.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/process/password_command.hpp"

namespace lockmark {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

struct login_test : testing::Test {
  void TearDown() override { std::filesystem::remove(file); }

  template <class T>
  static task<void> store(task<T> call, T& result) {
    result = co_await std::move(call);
  }
  template <class T>
  T result_of(task<T> call) {
    T result{};
    run_to_end(l, store(std::move(call), result));
    return result;
  }

  simulated_clock clock;
  loop l{clock};
  std::string file = testing::TempDir() + "lockmark_login_test_" + std::to_string(getpid());
};

TEST_F(login_test, silent_addresses_get_the_rest_of_the_time_and_come_last_afterwards) {
  const time_point start = l.now();
  std::vector<std::pair<std::string, duration>> tried;
  address_attempts attempts(l, {"192.0.2.1", "192.0.2.2", "192.0.2.3"}, 1, start + 10s);
  while (attempts.next()) {
    tried.emplace_back(attempts.address(), attempts.connect_by() - start);
    if (attempts.address() != "192.0.2.1") continue;  // refused
    run_to_end(l, l.sleep_until(attempts.connect_by()));
    attempts.was_silent();
  }
  EXPECT_THAT(tried, ElementsAre(std::pair("192.0.2.1", 500ms), std::pair("192.0.2.2", 1000ms),
                                 std::pair("192.0.2.3", 1000ms), std::pair("192.0.2.1", 10s)));
  address_attempts later(l, {"192.0.2.1", "192.0.2.2"}, 1, l.now() + 10s);
  ASSERT_TRUE(later.next());
  EXPECT_EQ(later.address(), "192.0.2.2");
}

TEST_F(login_test, a_file_that_is_being_replaced_keeps_the_last_password) {
  const password_source from{.file = file};
  std::ofstream(file) << "second\n";
  EXPECT_EQ(result_of(current_password(l, from, "first", l.now() + 10s)), "second");
  std::ofstream(file) << "";
  EXPECT_EQ(result_of(current_password(l, from, "first", l.now() + 10s)), "second");
}

task<void> write_later(loop& l, std::string file, std::string text) {
  co_await l.sleep_for(600ms);
  std::ofstream(file) << text;
}

TEST_F(login_test, a_refused_login_waits_briefly_for_the_next_password) {
  const password_source from{.file = file};
  std::ofstream(file) << "old";
  const time_point start = l.now();
  scope rotation{l};
  rotation.spawn(write_later(l, file, "new"));
  EXPECT_EQ(result_of(wait_for_new_password(l, from, "old", start + 1min)),
            password_change::changed);
  const time_point again = l.now();
  EXPECT_EQ(result_of(wait_for_new_password(l, from, "new", start + 1min)),
            password_change::unchanged);
  EXPECT_EQ(l.now() - again, 2500ms);
}

TEST_F(login_test, the_grace_period_spans_logins_with_short_deadlines) {
  const password_source from{.file = file};
  std::ofstream(file) << "revoked";
  const auto refuse_at = [&](time_point when) {
    run_to_end(l, l.sleep_until(when));
    return result_of(wait_for_new_password(l, from, "revoked", when + 50ms));
  };
  const time_point start = l.now();
  EXPECT_EQ(refuse_at(start), password_change::pending);
  EXPECT_EQ(refuse_at(start + 2400ms), password_change::pending);
  EXPECT_EQ(refuse_at(start + 2500ms), password_change::unchanged);
  EXPECT_EQ(refuse_at(start + 1h), password_change::pending);
}

TEST(password_command, accepts_exactly_one_line) {
  const auto result_of = [](const char* command) {
    setenv(password_command_variable, command, 1);
    password_result result = run_password_command();
    unsetenv(password_command_variable);
    return result;
  };
  EXPECT_EQ(result_of("printf 'a b\\r\\n'").value, "a b");
  EXPECT_THAT(result_of("true").error, HasSubstr("printed nothing"));
  EXPECT_THAT(result_of("echo a; echo b").error, HasSubstr("more than one line"));
  EXPECT_THAT(result_of("yes").error, HasSubstr("more than 65536 bytes"));
  EXPECT_EQ(latest_command_password().value, "a b");
}

}  // namespace
}  // namespace lockmark
