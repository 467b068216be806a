#include "harness/engine/participants/spawn.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <system_error>
#include <vector>

#include "harness/base/files.hpp"

namespace lockmark::run {
namespace {

constexpr std::chrono::milliseconds signal_time_limit{200};

std::vector<pid_t> child_processes(pid_t parent) {
  std::vector<pid_t> all;
  std::error_code gone;
  const std::string threads = "/proc/" + std::to_string(parent) + "/task";
  for (const auto& thread : std::filesystem::directory_iterator(threads, gone)) {
    std::istringstream listed(readable_text(thread.path() / "children"));
    all.insert(all.end(), std::istream_iterator<pid_t>{listed}, {});
  }
  return all;
}

// An external client is a process group below a guard process. The guard keeps running, so that it
// can still kill the client if lockmark dies.
void signal_external_clients(pid_t participant, int number) {
  for (const pid_t guard : child_processes(participant)) {
    for (const pid_t client : child_processes(guard)) ::kill(-client, number);
  }
}

}  // namespace

participant_process::participant_process(const std::string& program, int common_memory,
                                         int own_memory) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    throw std::system_error(errno, std::generic_category(),
                            "cannot create a socket for a participant");
  }
  control_ = unique_fd{ends[0]};
  const unique_fd theirs{ends[1]};
  process_ = child_process({.program = program,
                            .arguments = {"participant"},
                            .name = "lockmark",
                            .descriptors = {{STDIN_FILENO, child_options::null_device},
                                            {STDOUT_FILENO, child_options::null_device},
                                            {control_fd, theirs.get()},
                                            {common_memory_fd, common_memory},
                                            {own_memory_fd, own_memory}}});
}

void participant_process::kill() {
  process_.signal(SIGKILL);
  process_.exits_within(signal_time_limit);
}

void participant_process::pause() {
  if (process_.exits_within({})) return;
  process_.signal(SIGSTOP);
  signal_external_clients(pid(), SIGSTOP);
  process_.stops_within(signal_time_limit);
}

void participant_process::resume() {
  if (process_.exits_within({})) return;
  signal_external_clients(pid(), SIGCONT);
  process_.signal(SIGCONT);
}

}  // namespace lockmark::run
