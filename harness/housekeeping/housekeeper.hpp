// Keeps a run's marker fresh and watches the server's quotas while the run is in progress.
#pragma once

#include <memory>
#include <string>

#include "harness/async/scope.hpp"
#include "harness/server_admin.hpp"

namespace lockmark::housekeeping {

class housekeeper {
 public:
  // With a null `admin`, every call does nothing.
  housekeeper(loop& l, std::unique_ptr<server_admin> admin);

  // Schedules the first heartbeat and quota check. REQUIRES: finish() is awaited later.
  void start(time_point first);
  // Brings the first heartbeat and quota check forward and waits for them. Call it at most once.
  task<void> first_round();
  // Starts no further calls, so that finish() need not wait for one.
  void stop();
  // Removes the marker and disconnects.
  task<void> finish();

  // Why the run must stop to protect the server; empty if it can continue.
  const std::string& stop_reason() const { return stop_reason_; }
  // Warnings for the user, empty if the latest heartbeat or quota check succeeded.
  const std::string& marker_warning() const { return marker_warning_; }
  const std::string& quota_warning() const { return quota_warning_; }

 private:
  task<void> run(time_point first);
  task<void> send_heartbeat();
  task<duration> check_quota();

  loop& loop_;
  std::unique_ptr<server_admin> admin_;
  scope background_;
  signal wake_;
  signal round_done_;
  bool stopping_ = false;
  std::string stop_reason_;
  std::string marker_warning_;
  std::string quota_warning_;
};

}  // namespace lockmark::housekeeping
