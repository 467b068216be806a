// One agent as its coordinator knows it, whichever connection it is on: its clock, its members of
// the run, what it has to be told.
//
// The run controller's thread gives it orders and reads its members; the threads of its calls bring
// reports and take messages. One mutex for all.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agents.pb.h"
#include "harness/base/stats/histogram.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/engine/agents/far_member.hpp"
#include "harness/engine/agents/host_clock.hpp"
#include "harness/engine/agents/run_inputs.hpp"
#include "harness/measure/local_findings.hpp"

namespace lockmark::agents {

// What is known of the agent's host.
struct host_facts {
  std::string name;
  std::string host;
  double cores = 0;
  bool shares_network = false;  // its loopback interface is the coordinator's
  bool shares_files = false;

  // "agent NAME on HOST", for errors.
  std::string label() const;
};

// What the agent may ask of the coordinator's machine during its current run.
struct run_access {
  std::vector<file_set> files;  // by attachment
  std::vector<endpoint> endpoints;
};

// How an agent's clock was, in a run.
struct clock_record {
  std::int64_t offset_ns = 0;  // theirs - ours, at last
  std::uint64_t exchanges = 0;
  std::uint64_t breaks = 0;
  stats::histogram error;  // after each exchange
};

class agent_link {
 public:
  agent_link(const real_clock& clock, host_facts facts, std::string session);

  // The controller's side.
  const host_facts& facts() const { return facts_; }
  bool knows_clock() const;
  // Makes the members that the assignment names. They live until the next one. The agent hears of
  // it by begin().
  std::vector<far_member*> assign(wire::Assignment a, const run_shape& shape,
                                  run_access access = {});
  void begin();
  // What holds from now on, in our time.
  void order(const wire::Orders& o);
  // Sends the signal, and returns the id that it was given.
  std::uint64_t send_signal(wire::Signal signal);
  // Nothing until the agent has replied. Then the time of the signal, or 0 if it was not sent.
  std::optional<std::int64_t> take_signal_result(std::uint64_t id);
  void dismiss();
  // The agent may go on reporting: what has come so far was read.
  void have_read();
  // Its next report has to wait for have_read().
  bool is_held_back() const;
  // Looks whether the agent is still there; gives it up if not. A sentence, once for each change.
  std::optional<std::string> look(time_point now);
  bool lost() const;
  bool run_is_over() const;
  std::string trouble() const;
  bool is_preparing() const;
  bool is_relayed() const;
  // The lines that its adapters have logged since the last call.
  std::string take_client_log();
  std::int64_t cpu_ns() const;
  std::int64_t late_ns() const;
  // The latest findings of the agent's own checks, if it runs any.
  std::optional<run::local_findings> findings() const;
  clock_record record() const;
  // By how much stamps of its host that were brought to `at_ns` may be wrong.
  std::int64_t error_ns(std::int64_t at_ns) const;
  // A stamp of its host in our time.
  std::int64_t to_ours(std::int64_t theirs_ns);
  // Gives it up, if it is still there.
  void give_up(const std::string& why);
  // Calls f with the members, while nothing changes.
  template <class F>
  auto with_members(F f) const {
    const std::lock_guard guard(mutex_);
    return f(members_);
  }

  // The side of its calls.
  const std::string& session() const { return session_; }
  // A new connection, which ends the one before it. Its number, from 1.
  std::uint64_t connect(std::uint32_t has_run);
  void disconnect(std::uint64_t connection);
  // What to tell the agent next: waits a moment for it. Empty: nothing new, but the connection is
  // to show that it lives. Nothing: the connection has ended.
  std::optional<wire::ToAgent> next(std::uint64_t connection);
  // False: of a connection that has ended. Throws std::runtime_error for what cannot be.
  bool take(std::uint64_t connection, const wire::FromAgent& message);
  void learn(const exchange& e);
  std::uint64_t received() const;
  // Nothing unless `run` is in progress.
  std::optional<run_access> access(std::uint32_t run) const;
  void wait_for_end_of(std::uint32_t run);

 private:
  void take_report(std::uint64_t number, const std::string& bytes);
  wire::Orders orders_for_agent() const;
  void lose(std::string why);
  bool has_too_much_unread() const;
  bool is_running(std::uint32_t run) const;

  const real_clock& clock_;
  const host_facts facts_;
  const std::string session_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  host_clock host_clock_;
  stats::histogram clock_errors_;

  std::uint64_t connections_ = 0;  // the latest one
  bool connected_ = false;
  time_point heard_at_{};
  time_point broken_at_{};
  bool silent_ = false;  // and told so
  bool lost_ = false;
  bool dismissed_ = false;

  wire::Assignment assignment_;
  std::uint32_t begun_ = 0;  // the run that the agent may hear of
  wire::Orders orders_;
  std::uint64_t orders_version_ = 0;
  run_access access_;
  std::uint64_t last_signal_ = 0;
  std::vector<wire::Signal> signals_;  // without a result yet
  std::map<std::uint64_t, std::int64_t> signal_results_;
  // Of the latest connection: what it was told.
  struct {
    std::uint32_t run = 0;
    std::uint64_t orders_version = 0;
    std::uint64_t received = 0;
    bool dismissed = false;
  } told_;

  std::vector<std::unique_ptr<far_member>> members_;
  std::uint64_t received_ = 0;  // the number of the last report
  std::size_t unread_ = 0;      // events that came since have_read()
  bool run_over_ = false;
  bool preparing_ = false;
  std::string client_log_;
  run_shape shape_;
  std::optional<run::local_findings> findings_;
  std::string trouble_;
  std::int64_t cpu_ns_ = 0;
  std::int64_t late_ns_ = 0;
};

}  // namespace lockmark::agents
