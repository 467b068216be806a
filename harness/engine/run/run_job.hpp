// One run, from the first contact with the server to the final clean-up. Writes no file and prints
// nothing.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "harness/analysis/live.hpp"
#include "harness/analysis/result.hpp"
#include "harness/api/server_admin.hpp"
#include "harness/engine/load/worker.hpp"
#include "harness/measure/host/hiccup.hpp"
#include "harness/measure/host/run_processes.hpp"
#include "harness/measure/server_cpu.hpp"

namespace lockmark::faults {
class injector;
}

namespace lockmark::run {

class separate_pool;
struct probe_record;

// Prints the sentence on standard error and aborts.
void end_with(const result& r, const std::string& sentence);

// Describes a lock client that runs as a separate program.
struct external_client {
  // For a user's program, whose lock_kind has only generic features: how its locks are assumed to
  // expire unless its handshake says so. Empty: the lock_kind is accurate.
  features assumed_expiry{};
  bool has_server = true;  // false: the target is only a command
};

// The rows of a job that writes, unless its lock has them.
struct resource_setup {
  driver* rows = nullptr;
  std::string target{};        // redacted
  bool shares_server = false;  // with the lock, whose admin then looks after both
  std::function<std::unique_ptr<server_admin>(loop&)> make_admin{};
  const faults::injector* network = nullptr;  // adds the job's rtt, unless it shares the server
};

struct server_cpu_setup {
  // Of a local: target, by name. Without them, the CPU time comes from the driver's counters.
  std::map<std::string, int> processes{};
  // Outlives the run, so that the next one need not measure it again. Null: nothing is measured.
  idle_cores* idle = nullptr;
  std::string connections{};  // the mode in effect; empty for an external client
};

// A run can repeat its measurement on the same sessions. Each repetition, or block, has its own
// warm-up, window and result. No load is generated between blocks.
enum class block_order : std::uint8_t { wait, measure, end };

// The run controller calls these on its own thread. A block with an error, a violation or a blocked
// key is always the last one, and it is the result of the run instead of being passed to `finish`.
struct block_hooks {
  std::function<void(result)> finish;
  // Polled after `finish` for as long as it returns `wait`.
  std::function<block_order()> next;
  // Called before each block but the first. It may change the seed and warm-up of setup::job.
  std::function<void()> start;
};

struct setup {
  config::job job;
  const lock_kind& lock;
  driver& behind;
  const workload_kind& workload;
  std::uint32_t holders = 1;  // per key, with the lock's options; 0: any number
  std::string run_id;
  std::string target;  // redacted
  std::string topology;
  std::string topology_kind{};  // if `topology` is a URL
  std::string reimplements{};   // "Redisson", for a built-in copy of that library's lock
  std::string scenario{};
  std::vector<std::string> arguments{};
  std::vector<std::string> limits{};  // as in result
  // The harness's performance without a server, measured once the server has answered: a user
  // without a server is told so at once. Null: not wanted.
  std::function<floor_measurement()> measure_floor{};
  // The run probes the lock unless this has a final finding, and adds its own. Null: no probe.
  probe_record* probe = nullptr;
  // Inflicts the job's faults; null: jobs with faults are refused.
  faults::injector* injector = nullptr;
  // The instances live in these processes, here or on other machines, which were made for this job
  // and run; null: in threads.
  separate_pool* participants = nullptr;
  // For marking the run on its servers and watching their quotas. Null: the target has no servers.
  std::function<std::unique_ptr<server_admin>(loop&)> make_admin{};
  // Reads the server's limits for an external client; see housekeeping/limits.hpp. May be null.
  std::function<std::unique_ptr<driver>()> make_stand_in{};
  // Called with a sentence for the user if the run's data may still be on the servers.
  std::function<void(const std::string& sentence)> on_leftovers{};
  resource_setup resource{};
  std::optional<external_client> external{};
  std::optional<client_code> client{};  // of an external client
  std::string client_log{};             // the file with its standard error; empty: none
  // Called after the load. Returns a file of that client that has changed since, or an empty text.
  std::function<std::string()> changed_client_file{};
  // The same object as the driver's, so that the run can tell it which keys to clean up.
  key_space keys{};
  bool needs_rows = false;  // see lock_kind
  std::optional<trace::summary> trace{};
  duration idle_latency{};  // as in result
  // Sets the rate and ends the measurement. Null: the job does.
  run::pacer* pacer = nullptr;
  // Empty for a single measurement. REQUIRES: no faults, no pacer and no participants.
  block_hooks blocks{};

  // Tells local servers from other programs. Unset: the CPU use of other programs is not measured.
  std::optional<server_location> servers{};
  server_cpu_setup server_cpu{};
  // Removed from the error texts that drivers report.
  std::vector<std::string> secrets{};

  // How often the user asked to stop; the first request ends the measurement early, the second does
  // not even wait for attempts in flight.
  const std::atomic<int>* interrupts = nullptr;
  // The observer has seen enough: the measurement ends as if it were complete.
  const std::atomic<bool>* seen_enough = nullptr;
  std::function<void(const progress&)> on_progress{};
  // Once a second, from the beginning of the window until the load has ended.
  std::function<void(const live_view&)> on_live{};
  // Possible problems of the run, before its load begins.
  std::function<void(const std::string& sentence)> on_finding{};
  // This and on_event may throw a write_error: the run then ends as failed, with its sentence and
  // all measurements so far, and calls neither of them again.
  //
  // Called with every merged interval as soon as it is complete; `at_ns` since the window began.
  std::function<void(const interval&, std::int64_t at_ns)> on_interval{};
  // Called with every event of the load in order of time, some 20 ms late. With it the workers also
  // note the answers to releases (check::event_kind::answered). Attempts on keys that were dropped
  // from the check are left out.
  std::function<void(const check::event&)> on_event{};
  // The window begins; the result holds what is known about the run by then.
  std::function<void(const result&)> on_window{};
  // The number of events that may wait for the checker. Keys are dropped to stay below it.
  std::size_t backlog_events = check::default_backlog_events;
  // How long after its deadline a driver call counts as a defect.
  duration stuck_after = std::chrono::seconds{10};
  // A driver call never ended, against its contract. Everything else has ended, and the result
  // holds the measurements; but the memory used by the call can no longer be freed: must end the
  // process.
  std::function<void(result&, const std::string& sentence)> on_stuck = end_with;
};

// What the checks of a job have to know.
struct checked {
  const lock_kind& lock;
  const config::job& job;
  std::uint32_t holders = 1;  // as in setup
  const check::clock_errors* clocks = nullptr;
};
history_checker::shape shape_of(const checked& what);

// A result with everything known before the run begins.
result blank_result(const setup& s);

// Throws usage_error and no_server if nothing could be measured at all. A server lost later is a
// result (ending::server_lost), and so are an interrupt and any exception of a driver under load
// (ending::failed).
result run_job(const setup& s, const real_clock& clock);

// The same under simulated time, on one loop, without threads and without host figures.
result run_job_simulated(const setup& s, simulated_clock& clock);

// Refuses, with a usage_error, a job whose workload and lock do not fit. (run_job also refuses a
// guard for a lock with several concurrent holders.)
void check_fit(const config::job& job, const lock_kind& lock, const workload_kind& workload);

// Attempts due per second, on average; 0: a closed loop, which begins one when another ends.
double offered_per_s(const config::job& job);

// Worker threads for this job on this machine: as requested, or one less than the number of cores,
// and never more than instances.
std::uint32_t workers_for(const config::job& job);

// The validity verdict on a finished run, from its measurements of its own harness. Completes
// `r.self` from the other parts of `r` and sets `r.verdict`. `cores`: how many cores the harness
// may use; its CPU time is reported as a share of them.
void judge_run(result& r, double cores);

// Whether proxies limited to `limit` descriptors can carry `connections`, with two sockets each.
// `connections` 0: unknown.
std::optional<finding> judge_proxies(std::uint64_t connections, std::uint64_t limit);

}  // namespace lockmark::run
