#include "deploy/local/process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <system_error>

#include "deploy/local/error.hpp"
#include "harness/base/files.hpp"
#include "harness/base/strings.hpp"

extern "C" {  // missing in the header of glibc 2.36
#include <sys/pidfd.h>
}

namespace lockmark::local {
namespace {

// Enough for 10,000 Redis clients or 2,000 MariaDB connections with their tables. Not simply the
// hard limit: containers set it to a thousand million, and some servers allocate that many entries.
constexpr rlim_t open_files_wanted = 65'536;

void set_server_limits() {
  umask(077);
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::max(limit.rlim_cur, std::min(limit.rlim_max, open_files_wanted));
  setrlimit(RLIMIT_NOFILE, &limit);
}

// Debian keeps the programs of PostgreSQL apart by version; the newest comes first.
std::string versioned_folders() {
  std::vector<std::pair<int, std::string>> found;
  std::error_code none;
  for (const auto& each : std::filesystem::directory_iterator("/usr/lib/postgresql", none)) {
    const std::string version = each.path().filename().string();
    found.emplace_back(std::atoi(version.c_str()), (each.path() / "bin").string());
  }
  std::ranges::sort(found, std::ranges::greater{});
  std::string all;
  for (const auto& [version, folder] : found) all += fmt::format(":{}", folder);
  return all;
}

// Without pidfds, a process is held by its open /proc/PID/status. That file becomes unreadable once
// the process is reaped, even if its id is reused.
unique_fd open_status(pid_t pid) {
  return unique_fd{open(fmt::format("/proc/{}/status", pid).c_str(), O_RDONLY | O_CLOEXEC)};
}

// Empty if the process is gone.
std::string status_field(const unique_fd& status, std::string_view name) {
  std::string text(65'536, '\0');
  const ssize_t size = pread(status.get(), text.data(), text.size(), 0);
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  const std::string label = fmt::format("\n{}:\t", name);
  const std::size_t at = text.find(label);
  if (at == text.npos) return {};
  text.erase(0, at + label.size());
  return text.substr(0, text.find_first_of(" \n"));
}

bool poll_until_ended(pid_t pid, time_point deadline) {
  const unique_fd status = open_status(pid);
  for (;;) {
    const std::string state = status_field(status, "State");
    // The main thread can be a zombie while other threads are still exiting.
    if (state.empty() || (state == "Z" && status_field(status, "Threads") == "1")) return true;
    if (left_ms(deadline) == 0) return false;
    poll(nullptr, 0, std::min(left_ms(deadline), 5));
  }
}

}  // namespace

std::vector<std::string> postgres_variables() {
  std::vector<std::string> names;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t end = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
    if (text.starts_with("PG") && end == text.find('=')) names.emplace_back(text.substr(0, end));
  }
  return names;
}

child_process spawn(const launch& what) {
  const unique_fd log{open(what.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)};
  if (!log) {
    throw start_error(fmt::format("cannot write {}: {}", what.log.string(), std::strerror(errno)));
  }
  child_options options{.program = what.argv.at(0),
                        .arguments = {what.argv.begin() + 1, what.argv.end()},
                        .directory = what.working_directory,
                        .environment = postgres_variables(),
                        .descriptors = {{STDIN_FILENO, what.input},
                                        {STDOUT_FILENO, log.get()},
                                        {STDERR_FILENO, log.get()}},
                        .before_exec = set_server_limits};
  options.environment.append_range(what.environment);
  return start_child(options);
}

child_process start_child(const child_options& options) {
  try {
    return child_process(options);
  } catch (const std::system_error& error) {
    throw start_error(error.what());
  }
}

std::string find_program(std::string_view name, std::string_view debian_package) {
  const char* path = std::getenv("PATH");
  const std::string folders = fmt::format("{}:/usr/local/sbin:/usr/sbin:/sbin{}",
                                          path == nullptr ? "" : path, versioned_folders());
  for (const std::string_view folder : split(folders, ':')) {
    const std::string program = fmt::format("{}/{}", folder, name);
    if (folder.starts_with('/') && access(program.c_str(), X_OK) == 0) return program;
  }
  throw start_error(fmt::format(
      "the program {} was not found in PATH or /usr/sbin; install the Debian package {}", name,
      debian_package));
}

std::string need_file(std::string_view path, std::string_view debian_package) {
  std::string file{path};
  if (access(file.c_str(), R_OK) == 0) return file;
  throw start_error(
      fmt::format("the file {} is missing; install the Debian package {}", path, debian_package));
}

std::string tail(const std::filesystem::path& file, int lines) {
  constexpr std::streamoff enough_bytes = 64 * 1024;
  std::ifstream in(file, std::ios::binary | std::ios::ate);
  if (!in) return {};
  in.seekg(std::max<std::streamoff>(0, in.tellg() - enough_bytes));
  std::string text{std::istreambuf_iterator<char>(in), {}};
  while (text.ends_with('\n')) text.pop_back();
  std::size_t begin = text.size();
  for (int line = 0; line < lines && begin != std::string::npos && begin > 0; ++line) {
    begin = text.rfind('\n', begin - 1);
  }
  return begin == std::string::npos || begin == 0 ? text : text.substr(begin + 1);
}

unique_fd hold_process(pid_t pid) {
  unique_fd process{pidfd_open(pid, 0)};
  // Seccomp profiles allowed pidfd_open before pidfd_send_signal.
  if (process && pidfd_send_signal(process.get(), 0, nullptr, 0) == 0) return process;
  return open_status(pid);
}

void send_signal(const unique_fd& process, int signal) {
  if (pidfd_send_signal(process.get(), signal, nullptr, 0) == 0) return;
  const pid_t pid = std::atoi(status_field(process, "Pid").c_str());
  if (pid > 0) kill(pid, signal);
}

char state_of(pid_t pid) {
  const std::string text = readable_text(fmt::format("/proc/{}/stat", pid));
  const std::size_t name_end = text.rfind(") ");
  return name_end == std::string::npos ? 'Z' : text[name_end + 2];
}

bool is_below(const std::filesystem::path& place, const std::filesystem::path& directory) {
  return place == directory || place.string().starts_with(directory.string() + '/');
}

std::vector<pid_t> processes_in(const std::filesystem::path& directory) {
  std::vector<pid_t> found;
  std::error_code ended;
  for (const auto& each : std::filesystem::directory_iterator("/proc", ended)) {
    const pid_t pid = std::atoi(each.path().filename().c_str());
    if (pid == 0) continue;
    const auto place = std::filesystem::read_symlink(each.path() / "cwd", ended);
    if (!ended && is_below(place, directory)) found.push_back(pid);
  }
  return found;
}

bool wait_until_ended(pid_t pid, duration time_limit) {
  const time_point deadline = real_clock{}.now() + time_limit;
  const unique_fd process{pidfd_open(pid, 0)};
  if (!process && (errno == ENOSYS || errno == EPERM)) return poll_until_ended(pid, deadline);
  if (!process) return errno == ESRCH;
  pollfd watched{process.get(), POLLIN, 0};
  for (;;) {
    const int happened = poll(&watched, 1, left_ms(deadline));
    if (happened > 0) return true;
    if (happened == 0) return false;
  }
}

int left_ms(time_point deadline) {
  using std::chrono::milliseconds;
  const auto left = std::chrono::ceil<milliseconds>(deadline - real_clock{}.now()).count();
  return static_cast<int>(std::clamp<std::int64_t>(left, 0, 1'000'000'000));
}

}  // namespace lockmark::local
