#include "harness/participants/spawn.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <system_error>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/base/syscalls.hpp"

namespace lockmark::run {
namespace {

constexpr int effect_within_ms = 200;

[[noreturn]] void fail_to_spawn(const char* what) {
  throw std::system_error(errno, std::generic_category(), what);
}

struct passed_on {
  const char* program;
  pid_t parent;
  int control, common_memory, own_memory;
};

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

// Between fork and exec: system calls only, because the process had other threads.
[[noreturn]] void become(const passed_on& what) {
  setpgid(0, 0);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != what.parent) _exit(127);  // the parent died before this took effect
  const int null = open("/dev/null", O_RDWR);
  dup2(null, STDIN_FILENO);
  dup2(null, STDOUT_FILENO);
  // Moves the descriptors out of the way of their target numbers.
  const int control = fcntl(what.control, F_DUPFD, own_memory_fd + 1);
  const int common = fcntl(what.common_memory, F_DUPFD, own_memory_fd + 1);
  const int own = fcntl(what.own_memory, F_DUPFD, own_memory_fd + 1);
  close_on_exec_from(control_fd);
  dup2(control, control_fd);
  dup2(common, common_memory_fd);
  dup2(own, own_memory_fd);
  char name[] = "lockmark";
  char command[] = "participant";
  char* argv[] = {name, command, nullptr};
  execv(what.program, argv);
  _exit(127);
}

}  // namespace

participant_process::participant_process(const std::string& program, int common_memory,
                                         int own_memory) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    fail_to_spawn("cannot create a socket for a participant");
  }
  control_ = unique_fd{ends[0]};
  const unique_fd theirs{ends[1]};
  const passed_on what{program.c_str(), getpid(), theirs.get(), common_memory, own_memory};
  pid_ = fork();
  if (pid_ < 0) fail_to_spawn("cannot start a participant process");
  if (pid_ == 0) become(what);
  ended_ = unique_fd{static_cast<int>(syscall(SYS_pidfd_open, pid_, 0))};
}

participant_process::~participant_process() {
  if (status_) return;
  ::kill(pid_, SIGKILL);
  while (waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
}

std::optional<int> participant_process::status() {
  int status = 0;
  if (!status_ && waitpid(pid_, &status, WNOHANG) == pid_) status_ = status;
  return status_;
}

void participant_process::kill() {
  if (status_) return;
  ::kill(pid_, SIGKILL);
  pollfd watched{ended_.get(), POLLIN, 0};
  // In short steps, because there may be no pidfd to end the wait.
  for (int ms = 0; ms < effect_within_ms && !child_has_exited(pid_); ++ms) poll(&watched, 1, 1);
}

void participant_process::pause() {
  if (status_) return;
  ::kill(pid_, SIGSTOP);
  signal_external_clients(pid_, SIGSTOP);
  for (int ms = 0; ms < effect_within_ms; ++ms) {
    siginfo_t about{};
    const auto id = static_cast<id_t>(pid_);
    waitid(P_PID, id, &about, WSTOPPED | WEXITED | WNOHANG | WNOWAIT);
    if (about.si_pid == pid_) return;
    poll(nullptr, 0, 1);
  }
}

void participant_process::resume() {
  if (status_) return;
  signal_external_clients(pid_, SIGCONT);
  ::kill(pid_, SIGCONT);
}

}  // namespace lockmark::run
