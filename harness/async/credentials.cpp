#include "harness/async/credentials.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>

#include "harness/async/background_call.hpp"
#include "harness/base/password_command.hpp"

namespace lockmark {
namespace {

// The cluster inspection logs in every second, and a command may cost a second of CPU time.
constexpr duration command_output_lifetime = std::chrono::seconds{30};
// Enough for the coordinator's next login to be refused, and its new password to reach an agent.
constexpr duration rotation_grace = std::chrono::milliseconds{2500};
constexpr duration rotation_poll = std::chrono::milliseconds{250};

void refresh_command_password() {
  static std::atomic<bool> has_warned = false;
  const password_result result = run_password_command();
  if (result.error.empty() || has_warned.exchange(true)) return;
  fmt::print(stderr, "warning: using the previous output of {}\n", result.error);
}

// The run that is in progress or began less than `max_age` ago, or else a new one.
background_call recent_command_run(time_point now, duration max_age) {
  static std::mutex mutex;
  static std::optional<background_call> call;
  static time_point started;
  const std::lock_guard lock(mutex);
  if (!call || (call->is_done() && now - started >= max_age)) {
    call.emplace(refresh_command_password);
    started = now;
  }
  return *call;
}

// A file may be empty or missing for a moment while it is replaced.
std::string latest_file_password(const std::string& path, const std::string& initial) {
  static std::mutex mutex;
  static std::map<std::string, std::string> last_read;
  const std::lock_guard lock(mutex);
  std::string& password = last_read.try_emplace(path, initial).first->second;
  password_result result = read_password_file(path);
  if (result.error.empty()) password = std::move(result.value);
  return password;
}

task<std::string> read_source(loop& l, const password_source& from, const std::string& initial,
                              duration max_age, time_point deadline) {
  if (!from.file.empty()) co_return latest_file_password(from.file, initial);
  if (!from.command) co_return initial;
  const time_point now = l.now();
  const background_call call = recent_command_run(now, max_age);
  // Half of the time remains for a login with the previous output, which may still be valid.
  co_await call.wait(l, now + (deadline - now) / 2);
  co_return latest_command_password().value;
}

}  // namespace

task<std::string> current_password(loop& l, password_source from, std::string initial,
                                   time_point deadline) {
  co_return co_await read_source(l, from, initial, command_output_lifetime, deadline);
}

task<bool> password_has_changed(loop& l, password_source from, std::string refused,
                                time_point deadline) {
  if (!from.rotates()) co_return false;
  const time_point until = std::min(deadline, l.now() + rotation_grace);
  while (true) {
    const std::string password = co_await read_source(l, from, refused, rotation_poll, deadline);
    if (password != refused) co_return true;
    if (l.now() + rotation_poll > until) co_return false;
    co_await l.sleep_for(rotation_poll);
  }
}

}  // namespace lockmark
