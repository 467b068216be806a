// The workers of a run on other machines: participants that agents started, with what they
// reported, in our time. To the run controller one more pool beside threads and processes.
//
// Participant i is with agent i mod the number of agents. The loss of an agent ends the histories
// of its participants where they are known to; the run goes on with the others.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/analysis/result.hpp"
#include "harness/engine/agents/agent_link.hpp"
#include "harness/engine/load/worker_pool.hpp"
#include "harness/engine/participants/process_worker_pool.hpp"

namespace lockmark::agents {

// By how much the clocks of clients on several agents differ.
class link_clocks final : public check::clock_errors {
 public:
  // `of_participant`: the agent of each; null: nobody's. `clients`: of each instance.
  link_clocks(std::vector<agent_link*> of_participant, std::uint32_t clients)
      : of_participant_(std::move(of_participant)), clients_(clients) {}
  std::int64_t between(std::uint32_t client, std::uint32_t other,
                       std::int64_t at_ns) const override;

 private:
  const std::vector<agent_link*> of_participant_;
  const std::uint32_t clients_;
};

// What run.json says of a host and its clock.
run::load_host host_of(const agent_link& link, std::vector<std::uint32_t> participants);

class agent_worker_pool final : public run::separate_pool, public faults::participant_control {
 public:
  using teller = std::function<void(const std::string& sentence)>;

  // The links outlive it. With fewer participants than links, the last links stay idle. `run`
  // counts the runs of the coordinator, from 1. Throws usage_error for inputs that an agent cannot
  // get, and no_server for agents that are lost.
  agent_worker_pool(const real_clock& clock, std::vector<agent_link*> links,
                    const run::process_pool_setup& who, const run_inputs& inputs, std::uint32_t run,
                    teller tell);
  ~agent_worker_pool() override;

  // separate_pool
  run::window& measured() override { return window_; }
  faults::participant_control* control() override { return this; }
  // participant_control
  std::uint32_t count() const override { return shape_.participants; }
  bool lives(std::uint32_t which) const override;
  std::int64_t holding(std::uint32_t which) const override;
  task<void> refresh(loop& l) override;
  task<std::optional<time_point>> send(loop& l, std::uint32_t which,
                                       faults::participant_signal what,
                                       bool only_if_holding) override;
  // worker_pool
  void start() override;
  std::exception_ptr failure() override;
  bool all_ready() override;
  bool is_preparing() const override;
  bool all_quiet() override;
  void go(time_point start) override;
  duration notice() const override;
  void announce() override;
  void stop() override;
  void hurry() override;
  void close() override;
  bool kill_the_stuck() override;
  task<bool> join(loop& controller, duration patience) override;
  std::vector<run::pool_member*> members() override;
  void fetch() override;
  void hold_back(bool holds) override { holds_back_ = holds; }
  const check::guard* guard() const override { return nullptr; }
  std::int64_t cpu_elsewhere_ns() const override;
  double cores() const override;
  std::vector<run::local_findings> checked_locally() const override;
  const check::clock_errors* clocks() const override { return &*clocks_; }
  std::string trouble() const override;
  void tell(run::result& r) const override;

 private:
  void order();
  template <class F>
  bool each_member(F is_so) const;
  task<std::optional<std::int64_t>> result_of(loop& l, agent_link& link, std::uint64_t signal);
  void save_client_log(agent_link& link) const;
  void tell_of_relays(run::result& r) const;

  const real_clock& clock_;
  const std::vector<agent_link*> links_;
  const std::string client_log_;
  const teller tell_;
  run_shape shape_;
  run::window window_;
  wire::Orders orders_;
  bool started_ = false;
  bool holds_back_ = false;
  // By participant. Before start(): those of nobody.
  std::vector<far_member*> members_;
  std::optional<link_clocks> clocks_;
};

}  // namespace lockmark::agents
