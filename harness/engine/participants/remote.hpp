// One participant as lockmark sees it: its process, its data, and the end of its history.
//
// Reads its memory, never waits for it, and writes only orders and its own read positions.
//
// It is lockmark itself, exec'ed in a process group of its own, so that a terminal's Ctrl-C does
// not reach it. When the thread that started it ends, for whatever reason, the kernel kills it.
#pragma once

#include <exception>
#include <memory>
#include <string>

#include "harness/base/process/child_process.hpp"
#include "harness/engine/load/worker_pool.hpp"
#include "harness/engine/participants/assignment.hpp"
#include "harness/engine/participants/shared_memory.hpp"
#include "harness/measure/check/cut_history.hpp"

namespace lockmark::run {

class remote final : public pool_member {
 public:
  // `optimistic`: the lock is.
  remote(assignment task, bool optimistic);

  // Executes `program participant` and sends its assignment. Throws std::system_error if it cannot.
  // The destructor kills the process if it is still running, and reaps it.
  void start(const std::string& program, int common_memory);
  bool started() const { return static_cast<bool>(control_); }
  bool is_running() const { return started() && !over_; }
  // Whether it may still have attempts in flight.
  bool is_busy() const { return is_running() && state() < standing::quiet; }
  // REQUIRES for these four: started().
  child_process& process() { return process_; }
  // Sends SIGKILL and waits until it has taken effect, 200 ms at most.
  void kill();
  // The same with SIGSTOP.
  void pause();
  void resume();

  void tell(order what);

  // Reads the data handed over so far.
  void fetch();
  void end(int wait_status);

  // Announces a death that the caller is about to cause, or to allow.
  void expect_death(time_point at);

  standing state() const { return block().state.load(std::memory_order_acquire); }
  // The participant's failure; null: none.
  std::exception_ptr failure() const;
  // It was ready once, whatever happened later.
  bool was_ready() const { return state() != standing::starting; }
  // It died before it was told to close: by itself, or killed.
  bool died() const { return died_; }
  bool death_was_expected() const { return expected_ns_ != 0; }
  // The end of its history. REQUIRES: died().
  std::int64_t died_ns() const { return died_ns_; }
  int wait_status() const { return wait_status_; }
  // Ended or died, and reaped.
  bool over() const { return over_; }
  // Events or intervals were lost for lack of room: later actions are unknown.
  bool overflowed() const { return overflowed_; }
  // Later actions are in none of its intervals; 0: it delivered none.
  std::int64_t measured_until_ns() const { return measured_until_ns_; }
  // Its future events cannot be earlier than this.
  std::int64_t promised_ns() const { return promised_ns_; }
  std::int64_t holding() const { return block().gauges.holding.load(std::memory_order_relaxed); }
  std::int64_t cpu_ns() const { return block().cpu_ns.load(std::memory_order_relaxed); }
  std::uint32_t number() const { return task_.number; }

  check::journal& journal() override { return journal_; }
  run::recorder& recorder() override { return recorder_; }
  const run::gauges& gauges() const override { return block().gauges; }
  traffic sent() const override { return sent_; }
  bool gone() const override { return over_ || overflowed_; }

 private:
  participant_block& block() const { return task_.own.block(memory_.data()); }
  void fetch_intervals();
  void end_history(std::int64_t at_ns);

  assignment task_;
  shared_memory memory_;
  check::event_reader events_;
  record_reader intervals_;
  unique_fd control_;      // this side of its control_fd
  child_process process_;  // killed before its socket closes

  check::journal journal_;
  run::recorder recorder_{false};
  check::cut_history history_;
  std::vector<check::event> fresh_;
  traffic sent_;
  std::int64_t measured_until_ns_ = 0;
  std::int64_t promised_ns_ = 0;
  std::int64_t expected_ns_ = 0;
  std::int64_t died_ns_ = 0;
  int wait_status_ = 0;
  bool history_over_ = false;
  bool died_ = false;
  bool over_ = false;
  bool overflowed_ = false;
};

}  // namespace lockmark::run
