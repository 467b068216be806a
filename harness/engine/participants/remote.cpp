#include "harness/engine/participants/remote.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <iterator>
#include <new>
#include <sstream>
#include <system_error>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/engine/participants/interval_codec.hpp"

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

remote::remote(assignment task, bool optimistic)
    : task_(std::move(task)),
      memory_(task_.own.bytes()),
      events_(block().events, task_.own.event_room(memory_.data())),
      intervals_(block().intervals, task_.own.interval_room(memory_.data())),
      history_(task_.participants, static_cast<std::uint32_t>(task_.job.clients), optimistic,
               true) {
  new (memory_.data()) participant_block;
}

void remote::start(const std::string& program, int common_memory) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    throw std::system_error(errno, std::generic_category(),
                            "cannot create a socket for a participant");
  }
  unique_fd ours{ends[0]}, theirs{ends[1]};
  process_ = child_process({.program = program,
                            .arguments = {"participant"},
                            .name = "lockmark",
                            .descriptors = {{STDIN_FILENO, child_options::null_device},
                                            {STDOUT_FILENO, child_options::null_device},
                                            {control_fd, theirs.get()},
                                            {common_memory_fd, common_memory},
                                            {own_memory_fd, memory_.fd()}}});
  theirs.reset();
  control_ = std::move(ours);
  send_text(control_.get(), to_text(task_));  // if it is already gone, its death is noticed
}

void remote::kill() {
  process_.signal(SIGKILL);
  process_.exits_within(signal_time_limit);
}

void remote::pause() {
  if (process_.exits_within({})) return;
  process_.signal(SIGSTOP);
  signal_external_clients(process_.pid(), SIGSTOP);
  process_.stops_within(signal_time_limit);
}

void remote::resume() {
  if (process_.exits_within({})) return;
  signal_external_clients(process_.pid(), SIGCONT);
  process_.signal(SIGCONT);
}

void remote::tell(order what) {
  if (is_running()) send(control_.get(), &what, sizeof what, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void remote::expect_death(time_point at) {
  if (expected_ns_ == 0) expected_ns_ = to_ns(at);
}

void remote::fetch() {
  if (history_over_) return;
  fresh_.clear();
  promised_ns_ = std::max(promised_ns_, events_.read(fresh_));
  for (const check::event& e : fresh_) {
    history_.see(e);
    journal_.note(e);
  }
  fetch_intervals();
  journal_.publish(promised_ns_);
  if (!events_.overflowed() && !intervals_.overflowed()) return;
  // From here on its holds and waits are unknown.
  overflowed_ = true;
  end_history(promised_ns_);
}

void remote::fetch_intervals() {
  while (const auto bytes = intervals_.next()) {
    auto whole = recorder_.blank();
    decode(*bytes, *whole);
    sent_ += whole->sent;
    measured_until_ns_ = whole->end_ns;
    recorder_.deliver(std::move(whole));
  }
}

// Not later than its death, and not earlier than its last known event: so the check neither takes a
// dead process for a holder, nor overlooks its actions.
void remote::end_history(std::int64_t at_ns) {
  if (history_over_) return;
  history_over_ = true;
  died_ns_ = std::max(at_ns, history_.last_ns());
  for (const check::event& e : history_.ends_at(died_ns_)) journal_.note(e);
  journal_.publish(window::never);
}

void remote::end(int wait_status) {
  if (over_) return;
  wait_status_ = wait_status;
  fetch();
  over_ = true;
  const standing last = state();
  died_ = last != standing::ended && last != standing::failed;
  const bool was_done = promised_ns_ == window::never;
  end_history(was_done ? history_.last_ns() : std::max(promised_ns_, expected_ns_));
  block().gauges.in_flight.store(0, std::memory_order_relaxed);
  block().gauges.holding.store(0, std::memory_order_relaxed);
}

std::exception_ptr remote::failure() const {
  if (!block().has_failed.load(std::memory_order_acquire)) return nullptr;
  const std::string sentence = block().sentence.data();
  switch (block().failure) {
    case failure_kind::usage: return std::make_exception_ptr(usage_error(sentence));
    case failure_kind::other_code: return std::make_exception_ptr(other_code_error(sentence));
    case failure_kind::no_server: return std::make_exception_ptr(no_server(sentence));
    case failure_kind::other: break;
  }
  return std::make_exception_ptr(std::runtime_error(sentence));
}

}  // namespace lockmark::run
