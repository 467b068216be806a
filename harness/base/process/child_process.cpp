#include "harness/base/process/child_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <string_view>
#include <system_error>

#include "harness/base/process/syscalls.hpp"

namespace lockmark {
namespace {

constexpr int cannot_execute = 127;  // as in a shell

// A child would inherit the 1 ns of a load thread, which makes Go's scheduler poll more often and
// slows a client that we measure.
const int initial_timer_slack_ns = prctl(PR_GET_TIMERSLACK);

[[noreturn]] void fail_to_start(const std::string& program) {
  const int error = errno;
  throw std::system_error(error, std::generic_category(), "cannot start " + program);
}

// Keeps the caller's signal handlers from running in a new process.
class blocked_signals {
 public:
  blocked_signals() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  blocked_signals(const blocked_signals&) = delete;
  blocked_signals& operator=(const blocked_signals&) = delete;
  ~blocked_signals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

  const sigset_t& before() const { return before_; }

 private:
  sigset_t before_{};
};

// With the caller's mask, ignored and blocked signals stay so. Without it, all get their defaults.
void reset_signals(const sigset_t* callers_mask) {
  for (int number = 1; number < NSIG; ++number) {
    struct sigaction action{};
    if (sigaction(number, nullptr, &action) != 0 || action.sa_handler == SIG_DFL) continue;
    if (callers_mask == nullptr || action.sa_handler != SIG_IGN) std::signal(number, SIG_DFL);
  }
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, callers_mask == nullptr ? &none : callers_mask, nullptr);
}

std::vector<std::string> changed_environment(const std::vector<std::string>& changes) {
  std::vector<std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) variables.emplace_back(*entry);
  for (const std::string& change : changes) {
    const auto equals = change.find('=');
    const std::string prefix = change.substr(0, equals) + '=';
    std::erase_if(variables, [&](const std::string& entry) { return entry.starts_with(prefix); });
    if (equals != std::string::npos) variables.push_back(change);
  }
  return variables;
}

std::vector<char*> null_terminated(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

struct exec_failure {
  int error = 0;
  bool in_chdir = false;
};

// Everything that the child needs, prepared by the parent. The child must not allocate memory or
// take a lock, which another thread may have held at the time of the fork.
class exec_plan {
 public:
  explicit exec_plan(const child_options& options)
      : options_(options),
        words_(options.arguments),
        variables_(changed_environment(options.environment)) {
    words_.insert(words_.begin(), options.name.empty() ? options.program : options.name);
    argv_ = null_terminated(words_);
    envp_ = null_terminated(variables_);
    for (const auto& [target, source] : options.descriptors) {
      first_free_ = std::max(first_free_, target + 1);
    }
    for (const auto& [target, source] : options.descriptors) {
      const bool is_null = source == child_options::null_device;
      const unique_fd null{is_null ? open("/dev/null", O_RDWR | O_CLOEXEC) : -1};
      if (is_null && !null) fail_to_start(options.program);
      sources_.emplace_back(target, safe_copy(is_null ? null.get() : source));
    }
  }

  // A copy with a number that none of the child's descriptors overwrites.
  unique_fd safe_copy(int descriptor) const {
    unique_fd copy{fcntl(descriptor, F_DUPFD_CLOEXEC, first_free_)};
    if (!copy) fail_to_start(options_.program);
    return copy;
  }

  // Runs in the child, and returns only on failure.
  exec_failure execute(pid_t parent, const sigset_t& callers_mask) const {
    if (options_.own_group) setpgid(0, 0);
    prctl(PR_SET_TIMERSLACK, static_cast<unsigned long>(std::max(initial_timer_slack_ns, 0)));
    if (options_.parent_death_signal != 0) {
      prctl(PR_SET_PDEATHSIG, options_.parent_death_signal);
      if (getppid() != parent) _exit(cannot_execute);  // it died before prctl took effect
    }
    if (!options_.inherit_descriptors) close_on_exec_from(STDERR_FILENO + 1);
    for (const auto& [target, source] : sources_) {
      if (dup2(source.get(), target) < 0) return {errno};
    }
    if (!options_.directory.empty() && chdir(options_.directory.c_str()) != 0) return {errno, true};
    if (options_.before_exec != nullptr) options_.before_exec();
    reset_signals(options_.own_group ? nullptr : &callers_mask);
    (options_.search_path ? execvpe : execve)(options_.program.c_str(), argv_.data(), envp_.data());
    return {errno};
  }

 private:
  const child_options& options_;
  std::vector<std::string> words_;
  std::vector<std::string> variables_;
  std::vector<char*> argv_;
  std::vector<char*> envp_;
  std::vector<std::pair<int, unique_fd>> sources_;
  int first_free_ = STDERR_FILENO + 1;
};

[[noreturn]] void execute_or_report(const exec_plan& plan, pid_t parent, const sigset_t& mask,
                                    int report) {
  const exec_failure failure = plan.execute(parent, mask);
  [[maybe_unused]] const auto written = write(report, &failure, sizeof failure);
  _exit(cannot_execute);
}

// Fault commands start during a measurement. fork would copy the page tables, and then make every
// worker take page faults. Not inlined, because the child shares this stack frame.
[[gnu::noinline]] pid_t vfork_and_execute(const exec_plan& plan, const sigset_t& mask, int report) {
  const pid_t parent = getpid();
  const pid_t pid = vfork();  // NOLINT(bugprone-unsafe-functions)
  if (pid == 0) execute_or_report(plan, parent, mask, report);
  return pid;
}

// The guard that child_process::guarded() puts between this process and a program.
//
//   lockmark ---- socket ---- guard ---- the program (and what it starts, in its group)
//
// The guard is a fork of this process that only waits. When this process ends in whatever way, the
// kernel closes its end of the socket and the guard kills the whole group; if the guard dies, the
// kernel kills the program (PR_SET_PDEATHSIG, which is tied to a thread and therefore not used
// between lockmark and the guard). Makes only system calls, because the process that was forked may
// have had other threads.

// The guard must not hold open descriptors whose closing others wait for. It has no standard
// output: what a runtime library still flushes there at its end must not reach the program's input.
int drop_all_but(int life, int feed) {
  const int kept = fcntl(feed, F_DUPFD, 4);  // neither of the two may be overwritten by the other
  dup2(life, STDIN_FILENO);
  dup2(kept, 3);
  close(STDOUT_FILENO);
  close(STDERR_FILENO);
  close_descriptors_from(4);
  return STDIN_FILENO;
}

// Forwards the parent's signals; false once the parent has gone.
bool obey(int life, pid_t group) {
  unsigned char number = 0;
  const auto got = read(life, &number, 1);
  if (got < 0) return true;
  kill(-group, got == 1 ? number : SIGKILL);
  return got == 1;
}

// Ends with the program's exit status or signal.
[[noreturn]] void end_like(int status) {
  if (WIFEXITED(status)) _exit(WEXITSTATUS(status));
  const rlimit no_core{0, 0};
  setrlimit(RLIMIT_CORE, &no_core);
  std::signal(SIGHUP, SIG_DFL);
  kill(getpid(), WTERMSIG(status));
  _exit(127);
}

// Prepares the calling process to be a guard, before it starts the program.
void become_guard() {
  prctl(PR_SET_NAME, "lockmark-guard");
  // If the guard is stopped when its parent dies, the kernel sends it SIGHUP and SIGCONT. It must
  // survive that to kill the program's group.
  std::signal(SIGHUP, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // orphans of the program become our children
}

// Waits for the program and ends with its status. Each byte from `socket` is a signal for the
// program's group, and the end of the stream is SIGKILL. Closes all other descriptors but `held`.
[[noreturn]] void guard_program(pid_t program, int socket, int held) {
  setpgid(program, program);  // also here, so that the group exists whichever side runs first
  const int life = drop_all_but(socket, held);
  pollfd watched[2] = {{life, POLLIN, 0}, {open_pidfd(program), POLLIN, 0}};
  const int timeout_ms = watched[1].fd < 0 ? 20 : -1;  // without a pidfd, check periodically
  while (!child_has_exited(program)) {
    if (poll(watched, 2, timeout_ms) < 0) continue;
    if (watched[0].revents != 0 && !obey(life, program)) watched[0].fd = -1;
  }
  // Before the program is reaped, so that the group's number cannot have been reused.
  kill(-program, SIGKILL);
  int status = 0;
  while (waitpid(program, &status, 0) < 0 && errno == EINTR) continue;
  while (waitpid(-program, nullptr, 0) > 0 || errno == EINTR) continue;
  end_like(status);
}

// The body of a guard process.
[[noreturn]] void start_and_guard(const exec_plan& plan, std::string_view program, int socket,
                                  int held) {
  setpgid(0, 0);
  reset_signals(nullptr);
  become_guard();
  const pid_t guard = getpid();
  const pid_t pid = fork();
  if (pid > 0) guard_program(pid, socket, held);
  // strerror is not async-signal-safe.
  std::string_view reason = ": the system cannot create another process\n";
  if (pid == 0) {
    reason = plan.execute(guard, {}).error == ENOENT
                 ? ": program not found\n"
                 : ": permission denied, or not an executable\n";
  }
  for (const std::string_view text : {std::string_view("cannot execute "), program, reason}) {
    [[maybe_unused]] const auto written = write(STDERR_FILENO, text.data(), text.size());
  }
  _exit(cannot_execute);
}

// Checks `condition` after each step, and as soon as `descriptor` (may be -1) is readable.
template <class Condition>
bool holds_within(std::chrono::milliseconds limit, int descriptor, Condition condition) {
  const std::chrono::milliseconds step{descriptor < 0 ? 1 : 100};
  pollfd watched{descriptor, POLLIN, 0};
  for (auto left = limit; !condition(); left -= step) {
    if (left.count() <= 0) return false;
    poll(&watched, 1, static_cast<int>(std::min(left, step).count()));
  }
  return true;
}

}  // namespace

child_process::child_process(const child_options& options) : own_group_(options.own_group) {
  const exec_plan plan(options);
  // A successful exec closes the pipe.
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) fail_to_start(options.program);
  const unique_fd failures{ends[0]};
  {
    const unique_fd report = plan.safe_copy(unique_fd{ends[1]}.get());
    const blocked_signals blocked;
    const pid_t pid = vfork_and_execute(plan, blocked.before(), report.get());
    if (pid < 0) fail_to_start(options.program);
    adopt(pid);
  }
  exec_failure failure;
  while (read(failures.get(), &failure, sizeof failure) < 0 && errno == EINTR) continue;
  if (failure.error == 0) return;
  wait();
  const std::string place = failure.in_chdir ? " in the folder " + options.directory : "";
  throw std::system_error(failure.error, std::generic_category(),
                          "cannot execute " + options.program + place);
}

child_process child_process::guarded(const child_options& options, int held) {
  const exec_plan plan(options);
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    fail_to_start(options.program);
  }
  unique_fd ours{ends[0]};
  const unique_fd guards{ends[1]};
  child_process guard = forked([&] { start_and_guard(plan, options.program, guards.get(), held); });
  guard.guard_socket_ = std::move(ours);
  return guard;
}

child_process child_process::forked(const std::function<void()>& body) {
  const blocked_signals blocked;
  const pid_t pid = fork();
  if (pid < 0) fail_to_start("a process");
  if (pid == 0) {
    [&]() noexcept { body(); }();  // an exception must not unwind into the caller's code
    _exit(0);
  }
  child_process child;
  child.adopt(pid);
  return child;
}

child_process::~child_process() {
  if (!is_unreaped()) return;
  signal_group(SIGKILL);
  if (guard_socket_) {
    guard_socket_.reset();  // has the same effect if the socket was full
  } else {
    signal(SIGKILL);  // the process may have left its group
  }
  wait();
}

void child_process::signal(int number) {
  if (!is_unreaped()) return;
  if (guard_socket_) {
    const auto byte = static_cast<unsigned char>(number);
    send(guard_socket_.get(), &byte, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
  } else {
    kill(pid_, number);
  }
}

void child_process::signal_group(int number) {
  if (own_group_ && is_unreaped()) {
    kill(-pid_, number);
  } else {
    signal(number);
  }
}

bool child_process::exits_within(std::chrono::milliseconds limit) const {
  return !is_unreaped() ||
         holds_within(limit, pidfd_.get(), [this] { return child_has_exited(pid_); });
}

bool child_process::stops_within(std::chrono::milliseconds limit) const {
  return !is_unreaped() || holds_within(limit, -1, [this] { return child_has_stopped(pid_); });
}

std::optional<int> child_process::status() {
  if (!is_unreaped()) return status_;
  // Without a pidfd, the guard's socket signals its exit, slightly before it can be reaped.
  pollfd guard{guard_socket_.get(), POLLIN, 0};
  if (guard_socket_ && !pidfd_ && poll(&guard, 1, 0) > 0) return wait();
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) == pid_) status_ = status;
  return status_;
}

int child_process::wait() {
  int status = status_.value_or(0);
  while (is_unreaped() && waitpid(pid_, &status, 0) < 0 && errno == EINTR) continue;
  status_ = status;
  return status;
}

pid_t child_process::release() {
  pidfd_.reset();
  return std::exchange(pid_, 0);
}

void child_process::adopt(pid_t pid) {
  pid_ = pid;
  pidfd_ = unique_fd{open_pidfd(pid)};
}

void child_process::swap(child_process& other) noexcept {
  std::swap(pid_, other.pid_);
  std::swap(own_group_, other.own_group_);
  std::swap(pidfd_, other.pidfd_);
  std::swap(guard_socket_, other.guard_socket_);
  std::swap(status_, other.status_);
}

}  // namespace lockmark
