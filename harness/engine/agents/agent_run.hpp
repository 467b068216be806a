// An agent's part of one run: its participants, as processes, and what is reported of them. A small
// run controller whose orders come from elsewhere.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "agents.pb.h"
#include "harness/base/async/scope.hpp"
#include "harness/engine/agents/agent.hpp"
#include "harness/engine/agents/agent_inputs.hpp"
#include "harness/engine/agents/coordinator_line.hpp"
#include "harness/engine/agents/local_check.hpp"
#include "harness/engine/agents/part.hpp"

namespace lockmark::agents {

class agent_run {
 public:
  agent_run(loop& l, const real_clock& clock, const agent_setup& s, coordinator_line& line,
            file_store& files, const wire::Hello& agent, const wire::Assignment& a);
  ~agent_run();

  // What holds from now on; may be told again and again.
  void obey(const wire::Orders& o);
  // Reads what the participants have measured, and reports it. To be called every few ms.
  void step();
  // All participants have ended and the last report is on its way.
  bool over() const { return over_; }
  // Leaves its part of the run in a folder, and says where.
  std::string keep_part();

 private:
  void start_when_ready();
  void start(const local_inputs& inputs);
  void send_signals(const wire::Orders& o);
  bool is_preparing() const;
  std::string read_client_log();
  void open_part(const wire::Assignment& a, const wire::Hello& agent);
  void note_exchanges();
  void report(bool last);
  void limit_buffer();
  void report_on(std::size_t member, run::standing standing, wire::ParticipantReport& to);
  void report_findings(wire::Report& out);
  void end_load();
  void close();
  task<void> end();

  loop& loop_;
  const real_clock& clock_;
  const agent_setup& setup_;
  coordinator_line& line_;
  const wire::Assignment assignment_;
  const std::vector<std::uint32_t> numbers_;
  const std::int64_t cpu_before_ns_;
  std::filesystem::path log_folder_;
  std::size_t log_read_ = 0;  // bytes
  std::unique_ptr<agent_inputs> inputs_;
  time_point build_deadline_{};                     // for a new adapter
  std::unique_ptr<run::process_worker_pool> pool_;  // null until the inputs are ready
  std::optional<local_check> local_;                // if this agent checks its own keys
  std::optional<wire::Failure> failure_;            // why not
  wire::Orders done_;                               // the orders carried out so far
  std::uint64_t keys_ = 1;
  std::int64_t late_ns_ = 0;
  std::uint64_t last_signal_ = 0;
  std::vector<wire::SignalResult> signal_results_;  // not reported yet
  time_point last_report_{};
  std::vector<check::event> events_;
  wire::Report report_;                // the last one, whose memory the next one uses
  std::unique_ptr<part_writer> part_;  // null: it cannot be kept
  scope ending_;
  bool is_full_ = false;  // more waits for the coordinator than may
  bool closing_ = false;
  bool ended_ = false;
  bool over_ = false;
};

}  // namespace lockmark::agents
