// The tests of the guard with real adapters are in drivers/exec/link_test.cpp.
#include "harness/base/process/child_process.hpp"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <array>
#include <system_error>
#include <thread>

#include "harness/base/process/process.hpp"

namespace lockmark {
namespace {

using namespace std::chrono_literals;

constexpr auto hang_limit = 60s;

child_options script(const std::string& text) {
  return {.program = "/bin/sh", .arguments = {"-c", text}};
}

struct test_pipe {
  test_pipe() {
    std::array<int, 2> ends{};
    EXPECT_EQ(pipe2(ends.data(), O_CLOEXEC), 0);
    reader = unique_fd{ends[0]};
    writer = unique_fd{ends[1]};
  }

  // Returns once no process has the pipe open for writing.
  std::string read_all() {
    writer.reset();
    std::string text;
    for (char c = 0; read(reader.get(), &c, 1) == 1;) text += c;
    return text;
  }

  unique_fd reader;
  unique_fd writer;
};

std::string output_of(child_options options) {
  test_pipe output;
  options.descriptors.emplace_back(STDOUT_FILENO, output.writer.get());
  const child_process child(options);
  return output.read_all();
}

std::string start_error_of(const child_options& options) {
  try {
    const child_process child(options);
  } catch (const std::system_error& error) {
    return error.what();
  }
  return "no error";
}

bool has_no_children() {
  return waitpid(-1, nullptr, WNOHANG) < 0 && errno == ECHILD;
}

TEST(child_process, reports_the_status_repeatedly) {
  child_process child(script("exit 3"));
  ASSERT_TRUE(child.exits_within(hang_limit));
  EXPECT_EQ(child.status(), 3 << 8);
  EXPECT_EQ(child.wait(), 3 << 8);
  EXPECT_TRUE(has_no_children());
}

TEST(child_process, does_not_inherit_the_timer_slack_of_a_load_thread) {
  const child_options shows_slack = script("exec cat /proc/self/timerslack_ns");
  const std::string usual = output_of(shows_slack);
  std::jthread([&] {
    prctl(PR_SET_TIMERSLACK, 7UL);
    EXPECT_EQ(output_of(shows_slack), usual);
  }).join();
}

TEST(child_process, names_the_program_and_the_reason_of_a_failed_start) {
  EXPECT_EQ(start_error_of({.program = "/nowhere/x"}),
            "cannot execute /nowhere/x: No such file or directory");
  EXPECT_EQ(start_error_of({.program = "/dev/null"}),
            "cannot execute /dev/null: Permission denied");
  EXPECT_EQ(start_error_of({.program = "/bin/sh", .directory = "/nowhere"}),
            "cannot execute /bin/sh in the folder /nowhere: No such file or directory");
  // The pipe that carries the error must not be overwritten.
  child_options many{.program = "/nowhere/x"};
  for (int fd = 3; fd < 90; ++fd) many.descriptors.emplace_back(fd, child_options::null_device);
  EXPECT_THAT(start_error_of(many), testing::StartsWith("cannot execute"));
  EXPECT_TRUE(has_no_children());
}

TEST(child_process, searches_the_path_only_on_request) {
  EXPECT_EQ(output_of({.program = "echo", .arguments = {"a"}, .search_path = true}), "a\n");
  EXPECT_NE(start_error_of({.program = "echo"}), "no error");
}

TEST(child_process, sets_the_name_directory_environment_and_limits) {
  child_options options = script("echo $0 $PWD $A ${PATH_-unset} $PATH_2 $(umask)");
  options.name = "name";
  options.directory = "/";
  options.environment = {"A=1", "A=2", "PATH_=x", "PATH_2=y", "PATH_"};
  options.before_exec = [] { umask(0123); };
  EXPECT_EQ(output_of(options), "name / 2 unset y 0123\n");
}

TEST(child_process, can_swap_descriptors) {
  test_pipe one, other;
  const int a = one.writer.get(), b = other.writer.get();
  child_options options = script("echo a >/dev/fd/$0; echo b >/dev/fd/$1");
  options.arguments.insert(options.arguments.end(), {std::to_string(a), std::to_string(b)});
  options.descriptors = {{a, b}, {b, a}};
  const child_process child(options);
  EXPECT_EQ(one.read_all() + other.read_all(), "b\na\n");
}

TEST(child_process, inherits_other_descriptors_only_on_request) {
  const unique_fd open_file{fcntl(STDERR_FILENO, F_DUPFD, 50)};
  child_options options = script("test -e /dev/fd/" + std::to_string(open_file.get()));
  EXPECT_NE(child_process(options).wait(), 0);
  options.inherit_descriptors = true;
  EXPECT_EQ(child_process(options).wait(), 0);
}

// Under nohup, a child in the caller's group receives the hangup too.
TEST(child_process, keeps_ignored_signals_only_in_the_callers_group) {
  const auto before = std::signal(SIGHUP, SIG_IGN);
  child_options options = script("kill -HUP $$");
  EXPECT_EQ(describe_status(child_process(options).wait()), "was killed by signal 1");
  options.own_group = false;
  EXPECT_EQ(child_process(options).wait(), 0);
  std::signal(SIGHUP, before);
}

TEST(child_process, stops_and_ends_with_its_group) {
  test_pipe output;
  child_options options = script("sleep 1000 & echo; wait");
  options.descriptors = {{STDOUT_FILENO, output.writer.get()}};
  {
    child_process child(options);
    EXPECT_EQ(getpgid(child.pid()), child.pid());
    char started = 0;
    ASSERT_EQ(read(output.reader.get(), &started, 1), 1);
    EXPECT_FALSE(child.stops_within(2ms));
    child.signal(SIGSTOP);
    EXPECT_TRUE(child.stops_within(hang_limit));
    EXPECT_FALSE(child.exits_within(2ms));
    EXPECT_EQ(child.status(), std::nullopt);
  }
  EXPECT_EQ(output.read_all(), "");
  EXPECT_TRUE(has_no_children());
}

TEST(child_process, is_signalled_when_its_thread_ends) {
  child_options options = script("exec sleep 1000");
  options.parent_death_signal = SIGTERM;
  child_process child;
  std::thread([&] { child = child_process(options); }).join();
  ASSERT_TRUE(child.exits_within(hang_limit));
  EXPECT_EQ(describe_status(child.wait()), "was killed by signal 15");
}

TEST(child_process, outlives_its_thread_under_a_guard) {
  test_pipe input;
  child_options options = script("read status; exit $status");
  options.descriptors = {{STDIN_FILENO, input.reader.get()}};
  child_process child;
  std::thread([&] { child = child_process::guarded(options, input.writer.get()); }).join();
  ASSERT_EQ(write(input.writer.get(), "4\n", 2), 2);
  EXPECT_EQ(describe_status(child.wait()), "ended with exit status 4");
}

TEST(child_process, runs_a_function_with_signals_blocked) {
  child_process copy = child_process::forked([] {
    raise(SIGTERM);
    _exit(5);
  });
  const pid_t pid = copy.release();
  int status = 0;
  ASSERT_EQ(waitpid(pid, &status, 0), pid);
  EXPECT_EQ(describe_status(status), "ended with exit status 5");
}

}  // namespace
}  // namespace lockmark
