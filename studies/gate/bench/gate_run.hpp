// The `lockmark run` process of one side of the gate. It stays alive between the blocks of a round
// if it can, so that its clients remain warm. Otherwise, each block starts a new process.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "harness/base/process/child_process.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/execution/gate_channel.hpp"
#include "runner/servers/probe_memory.hpp"
#include "studies/gate/bench/gate_side.hpp"

namespace lockmark::cli {

// The run could not be made; what() is a sentence.
struct run_failure : std::runtime_error {
  using runtime_error::runtime_error;
};

struct gate_run_request {
  gate_side side;
  std::string job;                         // as named by the user
  std::string url;                         // with its password
  std::filesystem::path runs;              // the parent of the run folder
  std::vector<std::string> arguments;      // more of them
  std::vector<std::string> environment{};  // "NAME=VALUE"
};

class private_job;

class side_process {
 public:
  explicit side_process(gate_run_request request);
  side_process(const side_process&) = delete;
  side_process& operator=(const side_process&) = delete;
  ~side_process();

  // Waits for one block, passes interrupts on, and calls `meanwhile` a few times a second. Throws
  // run_failure or other_code_error, except for a candidate whose client hangs.
  report::recorded_run measure(std::uint64_t seed, const std::function<void()>& meanwhile);

  bool is_running() const { return child_.pid() != 0; }
  // Known after the first block.
  bool can_stay_running() const { return can_stay_running_; }
  void restart_for_each_block();
  // Overrides the job's stop.at_most from the next process on. A block that a limit has cut short
  // makes the process restart as soon as the limit is removed.
  void limit_blocks(std::optional<duration> longest);
  // Tells the process to end, without waiting for it.
  void begin_stop() { channel_.reset(); }
  // Ends the process. The next block starts a new one.
  void stop();

 private:
  void start(std::uint64_t seed);
  report::recorded_run read_block(const std::string& folder);
  void pass_on_interrupts();
  int reap(const std::function<void()>& meanwhile);

  gate_run_request request_;
  std::filesystem::path log_;
  std::filesystem::path dependency_memo_;
  std::optional<duration> longest_block_;
  std::optional<duration> limit_of_process_;
  std::unique_ptr<private_job> job_;
  std::optional<gate_channel> channel_;
  child_process child_;         // its pid is 0 between processes
  run::probe_record probe_;     // of the earlier processes
  bool is_first_block_ = true;  // of this process
  int interrupts_passed_on_ = 0;
  bool was_cut_short_ = false;  // the latest block, by that limit
  bool offers_channel_ = true;
  bool can_stay_running_ = false;
};

}  // namespace lockmark::cli
