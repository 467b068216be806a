// A lock server with leases, a network and at most one defect. It records every call.
//
// A request travels for about half a round trip, queues for the server's one thread, and takes
// effect. A polling lock refuses a taken key at once, and the others queue the request until its
// deadline. generator.py and systems.py describe the settings.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "harness/api/driver.hpp"
#include "harness/api/server_work.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/job/faults/link_mode.hpp"
#include "tests/simulation/scheduler.hpp"

namespace lockmark::simulation {

using json = nlohmann::json;

inline duration seconds_in(const json& value) {
  return duration{std::llround(1e9 * value.get<double>())};
}

enum class operation : std::uint8_t { acquire, renew, release };

struct call {
  operation what = operation::acquire;
  std::uint32_t client = 0;  // counts over all instances
  std::uint32_t participant = 0;
  request asked;
  time_point sent;
  std::function<void()> on_reply{};  // empty once the client has stopped waiting
  outcome<nothing> reply = doubt::deadline;
  std::optional<time_point> returned{};
  std::uint64_t token = 0;  // of a grant
  std::uint32_t node = 0;   // that gets it
  bool is_disconnected = false;
  bool was_wronged = false;  // by the defect or the quota
};

class model_server {
 public:
  static constexpr std::uint32_t everyone = UINT32_MAX;

  // `served`: the number of requests in earlier runs.
  model_server(scheduler& time, const json& settings, std::uint64_t seed, std::uint64_t& served);

  // The defect's times count from here.
  void window_began(time_point at) { window_ = at; }
  // The result stays valid as long as the server.
  call& send(call next);

  void set_link(std::uint32_t participant, faults::link_mode mode, duration delay = {});
  void lose_data();
  bool fails_over_without_gap() const { return fails_over_without_gap_; }

  // Whether a pooled connection stays with its client until the release, as in SQL.
  bool binds_connections() const { return binds_connections_; }
  duration client_cpu_time() const { return client_cpu_time_; }  // of each call
  bool has_sessions() const { return session_timeout_ > duration{}; }
  // Whether each key has a node, as in Redis Cluster. Otherwise each instance has one.
  bool routes_keys() const { return routes_keys_; }
  std::uint32_t node_of(std::uint32_t instance_or_key) const { return instance_or_key % nodes_; }
  // Empty if there is only one.
  std::string address_of(std::uint32_t node) const;

  server_counters counters() const;
  json record() const;

 private:
  struct lock_state {
    std::optional<std::uint32_t> owner;
    time_point expires;
    std::map<std::uint32_t, time_point> sharers;  // readers or holders of a permit, until when
    bool is_leaked = false;
    std::deque<call*> waiters;
  };
  struct link_state {
    faults::link_mode mode = faults::link_mode::pass;
    duration delay{};
    bool was_cut = false;
  };

  bool link_is(const call& c, faults::link_mode mode);
  void travel(call& c, std::function<void()> arrive);
  void deliver(call& c, std::function<void()> arrive);
  void reply(call& c, outcome<nothing> how);
  static void finish(call& c, outcome<nothing> how);
  bool strikes(std::string_view kind, call& c);
  duration service_time();
  time_point after_work(time_point at);
  bool exceeds_quota();
  void execute(call& c);
  void acquire(call& c);
  void release(call& c);
  bool is_sharer(const call& c) const { return c.asked.shared || permits_ > 1; }
  bool has_room_for(const call& c);
  bool is_down(std::uint32_t node) const;
  duration node_delay(const call& c) const;
  void end_sessions_of(std::uint32_t participant);
  void share_with(call& c);
  void lease_to(call& c);
  void wake_waiters(std::uint32_t key);
  void leak(std::uint32_t key);
  void free_key(std::uint32_t key);

  scheduler& time_;
  const duration rtt_;
  const duration service_;
  const double coherency_;      // each queued request adds this share to the service time
  const double cold_requests_;  // a new server is slower, until it has served a few times this many
  std::uint64_t& served_;
  double queued_ = 0;
  const std::string order_;
  const double quota_;          // acquires per second; 0: none
  const std::uint32_t shards_;  // a fault of the server hits only the first
  const bool fails_over_without_gap_;
  const std::uint32_t permits_;
  const bool prefers_readers_;  // otherwise a reader queues behind a waiting writer
  const bool binds_connections_;
  const duration session_timeout_;  // 0: it has leases instead
  const duration client_cpu_time_;
  const std::uint32_t nodes_;
  const bool routes_keys_;
  const json bad_node_;
  const json work_;
  const json defect_;
  const std::string defect_kind_;
  stats::random_source random_;
  stats::random_source defect_random_;
  std::optional<time_point> window_;
  time_point busy_until_{};
  time_point quota_used_until_{};
  std::uint64_t grants_ = 0;
  std::uint64_t requests_ = 0;
  std::deque<call> calls_;
  std::map<std::uint32_t, lock_state> locks_;
  std::map<std::uint32_t, link_state> links_;
  std::map<std::uint32_t, std::uint32_t> participants_;  // by client
  std::vector<std::pair<call*, std::function<void()>>> stalled_;
};

// The sessions of this driver send their calls to the server.
std::unique_ptr<driver> driver_for(model_server& server, scheduler& time, std::uint32_t clients,
                                   std::uint32_t participants);

}  // namespace lockmark::simulation
