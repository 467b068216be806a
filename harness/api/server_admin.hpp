// The contract for housekeeping on a backend's servers: marking a run as in progress, watching
// storage quotas and the shape of the cluster, and finding and removing the data of earlier runs.
//
// Housekeeping does not depend on the lock, so it also covers external clients (exec/*). It uses
// dedicated connections that bypass the fault proxies. Like a driver, it does not print or read a
// clock, ends every call by its deadline, and never puts a password in an error.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark {

// How often a run refreshes its marker, and how long a marker with an expiry outlives the last
// refresh.
inline constexpr duration heartbeat_interval = std::chrono::seconds{1};
inline constexpr duration marker_lifetime = std::chrono::seconds{10};

// The state of the marker that identifies a run in progress.
enum class run_marker : std::uint8_t {
  absent,
  unexpired,  // the run is in progress, or it died less than marker_lifetime ago
  held,       // an open connection holds it, so the run is in progress
};

// The data of one run on the servers.
struct stored_run {
  std::string id;
  std::string contents;  // for users: "977 nodes under /lockmark/20261225101500ab12"
  run_marker marker = run_marker::absent;
  // An opaque value that is constant for an abandoned run. It changes when the run's marker is
  // rewritten and, where the server can show it, when its locks are used. The latter protects runs
  // that have no marker, such as those of older releases.
  std::string activity{};
};

struct quota_status {
  // If set, the run must stop now. One sentence with the usage, the limit and the remedy.
  std::optional<std::string> stop_reason{};
  // When to check again: early enough that the load cannot reach the limit in between.
  duration recheck_after = heartbeat_interval;
};

// What the servers behind a target look like at one moment.
struct cluster_status {
  enum class defect : std::uint8_t {
    none,
    split,      // connections can reach servers that do not share their locks
    read_only,  // a server that connections reach does not accept the lock's writes
  };
  defect is = defect::none;
  // For a defect: the servers involved, the evidence and the remedy. The same for every call.
  std::string reason{};
  // The server that orders the writes, named as users know it, by the part of the cluster that it
  // leads: "" if there is only one part, else for example "slots 0-5460". A part is left out while
  // its primary is unknown. A value changes only if another server has taken over.
  std::map<std::string, std::string> primaries{};
  // Why a defect cannot be ruled out, for example a missing permission; empty if it can.
  std::string unproven{};
};

enum class inspection : std::uint8_t {
  // Once a second during the load: at most a few cheap requests and one new connection for each
  // address. Compares what it finds with earlier calls on the same object.
  quick,
  // Before the load and after a violation: enough new connections to find every server behind a
  // balancer. Leaves no data behind.
  thorough,
};

// Whether remove_run() of another process has removed this run's data.
enum class removal : std::uint8_t { none, possible, certain };

// Connects on first use, and again after a lost connection. One call at a time, on one loop. All
// calls but close() throw no_server or usage_error.
class server_admin {
 public:
  virtual ~server_admin() = default;

  // Creates or refreshes the marker of names::run. It may be called while driver::prepare() is
  // still running. The rights in driver::permissions() are sufficient.
  virtual task<void> heartbeat(time_point deadline) = 0;

  // Checks the limits that a run could exhaust for the server's other clients. Called before the
  // load starts and then until it ends.
  virtual task<quota_status> check_quota(time_point /*deadline*/) { co_return quota_status{}; }

  // Checks that the target is one writable cluster, or for Redlock, several independent ones.
  virtual task<cluster_status> inspect_cluster(inspection /*depth*/, time_point /*deadline*/) {
    co_return cluster_status{};
  }

  // Remembers what check_removal() needs to know of the run's data. Called once, after
  // driver::prepare() and a heartbeat.
  virtual task<void> note_data(time_point /*deadline*/) { co_return; }
  // Called after a heartbeat, and only if the run was without its marker for some time.
  virtual task<removal> check_removal(time_point /*deadline*/) { co_return removal::none; }

  // For servers that negotiate TLS: logs in, and reports whether that connection is encrypted.
  // Throws usage_error if the URL requires TLS and a server cannot provide it.
  virtual task<bool> negotiates_encryption(time_point /*deadline*/) { co_return false; }

  // The runs with data or a marker under names::prefix. Changes nothing. Lists only names that
  // have exactly the form that lockmark creates, with an id that passes is_run_id().
  virtual task<std::vector<stored_run>> list_runs(time_point deadline) = 0;

  // Removes the data of one run, in batches. Throws if any of it remains.
  virtual task<void> remove_run(std::string id, time_point deadline) = 0;

  // Removes this object's marker if it can, and disconnects. Called once, last; in a run, before
  // driver::wipe().
  virtual task<void> close(time_point deadline) = 0;
};

// Each backend has one, named make_admin. `setup.options` and `setup.run_names.keys` are empty.
// Opens no connection. Throws usage_error.
using admin_factory = std::unique_ptr<server_admin> (*)(loop&, const driver_setup& setup);

}  // namespace lockmark
