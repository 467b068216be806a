#include "harness/base/process/password_command.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <system_error>

#include "harness/base/process/child_process.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark {
namespace {

constexpr int command_seconds = 30;
constexpr int command_poll_ms = 20;
constexpr std::size_t longest_command_output = std::size_t{64} * 1024;

struct command_memory {
  std::atomic<bool> has_run = false;
  std::mutex mutex;
  std::optional<password_result> latest;
};

// Never destroyed, because a background thread may still run the command when the program exits.
command_memory& remembered_output() {
  static auto* const memory = new command_memory;
  return *memory;
}

password_result command_failure(std::string_view how) {
  return {.error = fmt::format("the password command, which {}", how)};
}

void read_available(int pipe, std::string& output) {
  std::array<char, 4096> buffer{};
  while (output.size() <= longest_command_output) {
    const ssize_t size = ::read(pipe, buffer.data(), buffer.size());
    if (size <= 0) return;
    output.append(buffer.data(), static_cast<std::size_t>(size));
  }
}

password_result password_in(std::string output, int status) {
  if (status != 0) {
    return command_failure(
        fmt::format("{}; run it by hand to see its messages", describe_status(status)));
  }
  while (!output.empty() && (output.back() == '\n' || output.back() == '\r')) output.pop_back();
  if (output.empty()) return command_failure("printed nothing");
  if (output.find_first_of(std::string_view("\n\0", 2)) != output.npos) {
    return command_failure("printed more than one line of text; it must print only the password");
  }
  return {.value = std::move(output)};
}

password_result execute_password_command(const std::string& command, bool is_first) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::system_category());
  const unique_fd from_child(ends[0]);
  unique_fd to_parent(ends[1]);
  ::fcntl(from_child.get(), F_SETFL, O_NONBLOCK);
  const int interrupts_before = interrupts_so_far();
  const child_options options{
      .program = "/bin/sh",
      .arguments = {"-c", command},
      .environment = {password_command_variable},
      .descriptors = {
          {0, child_options::null_device}, {1, to_parent.get()}, {2, child_options::null_device}}};
  // At startup, a signal ends lockmark at once, so a guard must end the command. Later, forking a
  // guard would stall the load.
  child_process child =
      is_first ? child_process::guarded(options, from_child.get()) : child_process(options);
  to_parent.reset();
  std::string output;
  for (int waited_ms = 0; waited_ms < command_seconds * 1000; waited_ms += command_poll_ms) {
    const bool has_exited = child.exits_within(std::chrono::milliseconds{command_poll_ms});
    read_available(from_child.get(), output);
    if (output.size() > longest_command_output) {
      return command_failure(fmt::format("printed more than {} bytes", longest_command_output));
    }
    if (has_exited) return password_in(std::move(output), child.wait());
    if (interrupts_so_far() != interrupts_before) return command_failure("was interrupted");
  }
  return command_failure(fmt::format("did not end within {} s", command_seconds));
}

}  // namespace

bool has_password_command() {
  const char* const command = std::getenv(password_command_variable);
  return command != nullptr && *command != '\0';
}

password_result run_password_command() {
  password_result result;
  try {
    const char* const command = std::getenv(password_command_variable);
    const bool is_first = !remembered_output().has_run.exchange(true);
    result = execute_password_command(command == nullptr ? "" : command, is_first);
  } catch (const std::system_error& error) {
    result = command_failure(fmt::format("cannot be started: {}", error.what()));
  }
  command_memory& memory = remembered_output();
  const std::lock_guard lock(memory.mutex);
  if (result.error.empty() || !memory.latest) memory.latest = result;
  return result;
}

password_result latest_command_password() {
  command_memory& memory = remembered_output();
  {
    const std::lock_guard lock(memory.mutex);
    if (memory.latest) return *memory.latest;
  }
  return run_password_command();
}

}  // namespace lockmark
