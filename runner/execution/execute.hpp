// Runs one job on one target and leaves a run folder behind.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "harness/api/driver.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/output/limits/threshold.hpp"
#include "harness/output/metrics/exporter.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/context.hpp"
#include "runner/jobs/catalogue.hpp"
#include "runner/jobs/run_names.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

class agent_group;
class gate_channel;
class probe_memory;

struct run_request {
  config::job job;
  std::string scenario;        // name of the job, for tables
  std::filesystem::path runs;  // the parent of the run folder
  std::vector<std::string> arguments;
  std::function<void(const run::progress&)> on_progress;
  std::function<void(const std::string& sentence)> on_finding;  // a finding may spoil the run
  metrics::exporter* exporter = nullptr;  // shows the run while it goes on; or null
  bool history = false;                   // also write history.edn
  // Called once a second: true ends the run early, as if it were complete; or empty.
  std::function<bool(const run::live_view&)> is_enough{};
  // The load comes from these; null: from this machine.
  agent_group* from = nullptr;
  // Controls the rate of an open loop and ends the run; or null.
  run::pacer* pacer = nullptr;
  // Requests further blocks from this run; or null.
  gate_channel* gate = nullptr;
  // Gets the code of an external client before the run, and may throw to refuse it; or empty.
  std::function<void(const client_code&)> on_client{};
  // Gets the run folder when the measurement window opens; or empty.
  std::function<void(const std::filesystem::path&)> on_window{};
  std::vector<gate::threshold> limits{};
  duration idle_latency{};  // as in run::result
  // The findings of the command's earlier runs; null: this run probes the lock by itself.
  probe_memory* probes = nullptr;
  proxy_check check_proxy_is_used = nullptr;  // for a client on a tcp:// target; or null
  machine* host = &this_machine();
  const resolved_target* resource = nullptr;  // the servers of resource_target_of(), if any
};

struct executed {
  run::result result;
  report::recorded_run written;  // the contents of the run folder
  std::filesystem::path folder;
  bool sent_to_gate = false;  // the gate already has the result, and `written` is empty
  bool is_saved = true;       // otherwise `result.why` names the file that could not be written
};

// Throws usage_error, no_server or local::start_error if nothing was measured.
executed execute(const catalogue& known, resolved_target& where, run_request e);

// Throws the errors that execute() would throw before it contacts a server. Starts nothing.
void check_execution(const catalogue& known, const std::string& target, run_request e);

// The form and the names of a target, as far as its text tells.
resolved_target expected_target(const std::string& target);

// Like execute(), for a preparatory run, whose folder is removed. Throws no_server, and returns
// nothing after any other error.
std::optional<run::result> execute_unsaved(const catalogue& known, resolved_target& where,
                                           run_request e);

// The lock that the job names, or the usual one of the target, which the job then names. Throws
// usage_error if it does not run there.
const lock_kind& lock_for(const catalogue& known, const resolved_target& where, config::job& job);

// Throws usage_error if the job has a value that was hidden when it was saved.
void refuse_hidden(const config::job& job);

// Throws usage_error if agents cannot use the target.
void check_for_agents(const resolved_target& where);

}  // namespace lockmark::cli
