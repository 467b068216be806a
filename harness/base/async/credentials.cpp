#include "harness/base/async/credentials.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>

#include "harness/base/async/background_call.hpp"
#include "harness/base/process/password_command.hpp"

namespace lockmark {
namespace {

// The cluster inspection logs in every second, and a command may cost a second of CPU time.
constexpr duration command_output_lifetime = std::chrono::seconds{30};
constexpr duration rotation_grace = std::chrono::milliseconds{2500};
constexpr duration copied_rotation_grace = command_output_lifetime + std::chrono::seconds{10};
constexpr duration rotation_poll = std::chrono::milliseconds{250};
// A password that is refused again after this long gets a new grace period.
constexpr duration refusal_memory = std::chrono::seconds{30};

struct refusal_log {
  struct series {
    std::string password;
    time_point first;
    time_point last;
  };
  std::mutex mutex;
  std::map<std::string, series> by_file;  // the command has an empty key
  std::atomic<bool> has_copies = false;
};

refusal_log& refused_passwords() {
  static refusal_log log;
  return log;
}

// Returns the end of this password's grace period.
time_point record_refusal(const password_source& from, const std::string& password,
                          time_point now) {
  refusal_log& log = refused_passwords();
  const std::lock_guard lock(log.mutex);
  const auto [entry, is_new] = log.by_file.try_emplace(from.file);
  refusal_log::series& known = entry->second;
  if (is_new || known.password != password || now - known.last > refusal_memory) {
    known.password = password;
    known.first = now;
  }
  known.last = now;
  return known.first +
         (log.has_copies && !from.file.empty() ? copied_rotation_grace : rotation_grace);
}

struct source_reading {
  std::string password;
  bool is_current = true;  // false while the command is still running
};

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

task<source_reading> read_source(loop& l, const password_source& from, const std::string& initial,
                                 duration max_age, time_point deadline) {
  source_reading reading{.password = initial};
  if (!from.file.empty()) {
    reading.password = latest_file_password(from.file, initial);
  } else if (from.command) {
    const time_point now = l.now();
    const background_call call = recent_command_run(now, max_age);
    // Half of the time remains for a login with the previous output, which may still be valid.
    reading.is_current = co_await call.wait(l, now + (deadline - now) / 2);
    reading.password = latest_command_password().value;
  }
  co_return reading;
}

}  // namespace

task<std::string> current_password(loop& l, password_source from, std::string initial,
                                   time_point deadline) {
  source_reading reading =
      co_await read_source(l, from, initial, command_output_lifetime, deadline);
  co_return std::move(reading.password);
}

task<password_change> wait_for_new_password(loop& l, password_source from, std::string refused,
                                            time_point deadline) {
  if (!from.rotates()) co_return password_change::unchanged;
  const time_point grace_end = record_refusal(from, refused, l.now());
  while (true) {
    const source_reading reading = co_await read_source(l, from, refused, rotation_poll, deadline);
    if (reading.password != refused) co_return password_change::changed;
    if (reading.is_current && l.now() >= grace_end) co_return password_change::unchanged;
    if (l.now() + rotation_poll >= deadline) co_return password_change::pending;
    // A command that is still running is awaited by the next read.
    if (reading.is_current) co_await l.sleep_until(std::min(grace_end, l.now() + rotation_poll));
  }
}

void allow_for_copied_passwords() {
  refused_passwords().has_copies = true;
}

}  // namespace lockmark
