// Looks after a shared server for every command that takes locks on it: checks that the target is
// one writable cluster, keeps the run's marker fresh, and watches the quotas and the cluster.
//
// A command calls, in this order: check_target(), driver::prepare(), check_limits() (limits.hpp),
// first_round(), its own work, inspect_again(), finish(), driver::wipe() and leftovers().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/wait_queue.hpp"
#include "harness/base/messages/messages.hpp"

namespace lockmark::housekeeping {

struct cluster_change {
  std::string kind;  // "failover", "split_target" or "read_only"
  message what;
  // The change happened between these two times.
  time_point after{};
  time_point before{};
  // The servers of a failover, or why the target is split or read-only.
  std::string old_primary{};
  std::string new_primary{};
  std::string reason{};
};

// Turns a series of cluster inspections into events: failovers and defects.
class cluster_log {
 public:
  // Adds the result of an inspection that lasted from `began` to `ended`.
  void add(const cluster_status& status, time_point began, time_point ended);

  // The changes since the previous call. Each defect is reported once.
  std::vector<cluster_change> take_changes() { return std::exchange(changes_, {}); }

  // Whether the latest inspection found a split target.
  bool is_split() const { return is_split_; }
  // The reason of the latest split, even if it is over; empty if there was none.
  const std::string& split_reason() const { return split_reason_; }

 private:
  struct sighting {
    std::string server;
    time_point at{};
  };

  void record(cluster_change change);

  std::map<std::string, sighting> primaries_;  // by part
  std::set<std::string> reported_defects_;
  std::vector<cluster_change> changes_;
  time_point inspected_at_ = time_point::max();
  bool is_split_ = false;
  std::string split_reason_;
};

// How much the server's counters grow through lockmark's own requests.
struct counter_overhead {
  server_counters per_round;    // a heartbeat and a quick inspection
  server_counters per_reading;  // reading the counters
};

// `lockmark clean` takes a run that is suspended or disconnected for an abandoned one.
struct removed_data {
  message what;
  time_point after{};  // the run's last heartbeat before that
};

class housekeeper {
 public:
  // With a null `admin`, every call does nothing.
  housekeeper(loop& l, std::unique_ptr<server_admin> admin);

  bool has_server() const { return admin_ != nullptr; }

  // Inspects the cluster thoroughly. Throws usage_error if it is not one writable cluster, and
  // no_server if it is silent or the user interrupts the wait. Other errors are left for
  // driver::prepare() to explain. An external client may reach a server that lockmark cannot, so
  // silence does not refuse it.
  task<void> check_target(bool is_external_client);

  // Schedules the first heartbeat and quota check. REQUIRES: finish() is awaited later.
  void start(time_point first);
  // Brings the first heartbeat and quota check forward and waits for them. Call it at most once.
  task<void> first_round();
  // Updates stop_reason() at once, for work that could use up a quota between two regular checks.
  task<void> check_quota_now();
  // Inspects the cluster after the work, thoroughly unless a recent call found nothing wrong.
  task<void> inspect_again(bool has_lock_failed);
  // Whether the run's data was removed since the previous call. Sends no request unless the
  // heartbeats were interrupted.
  task<std::optional<removed_data>> take_removal();
  // Starts no further calls, so that finish() need not wait for one.
  void stop();
  // Removes the marker and disconnects.
  task<void> finish();

  // The warning about data that may remain on the servers, or an empty text. `wipe_error` is empty
  // if driver::wipe() succeeded. `target` is redacted.
  std::string leftovers(const std::string& wipe_error, const std::string& target,
                        const names& run) const;

  // Why the run must stop to protect the server; empty if it can continue.
  const std::string& stop_reason() const { return stop_reason_; }
  // Warnings for the user, empty if the latest heartbeat or quota check succeeded.
  const std::string& marker_warning() const { return marker_warning_; }
  const std::string& quota_warning() const { return quota_warning_; }

  cluster_log& cluster() { return cluster_; }
  // Why the latest thorough inspection could not rule out a defect; empty if it could.
  const std::string& unproven() const { return unproven_; }
  // Why check_target() reached no server; empty if it did.
  const std::string& contact_failure() const { return contact_failure_; }

  // Counts the rounds that begin from now on and succeed.
  void restart_round_count();
  std::uint64_t counted_rounds() const { return counted_rounds_; }
  // Makes two rounds between readings of the counters. Rethrows the errors of `read`.
  task<counter_overhead> measure_overhead(std::function<task<server_counters>()> read);

 private:
  task<void> run(time_point first);
  task<void> take_turn();
  void end_turn();
  task<bool> make_round();
  task<void> send_heartbeat();
  void note_lapse();
  task<void> check_quota();
  task<bool> inspect(inspection depth, duration timeout);

  loop& loop_;
  std::unique_ptr<server_admin> admin_;
  scope background_;
  signal wake_;
  signal round_done_;
  wait_queue turns_;  // the admin takes one call at a time
  bool is_busy_ = false;
  bool stopping_ = false;
  duration quota_interval_ = heartbeat_interval;
  time_point next_quota_check_{};
  time_point next_thorough_inspection_{};
  std::optional<time_point> marked_at_;  // by the latest heartbeat that succeeded
  std::int64_t marked_at_wall_ns_ = 0;
  std::optional<time_point> lapsed_after_;  // the heartbeat before the first long interruption
  time_point counting_since_{};
  std::uint64_t counted_rounds_ = 0;
  cluster_log cluster_;
  std::string unproven_;
  std::string contact_failure_;
  std::string stop_reason_;
  std::string marker_warning_;
  std::string quota_warning_;
};

}  // namespace lockmark::housekeeping
