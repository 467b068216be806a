// server_admin::inspect_cluster() for a backend whose target is one cluster with one set of locks.
//
// A survey connects repeatedly to every address of every host, to find the servers behind a
// balancer. A failover during a survey looks like two writable servers, so a defect counts only if
// a second survey finds it too. A quick inspection takes one sample of each address, and starts a
// short survey only if something has changed. It runs in the background, so that a silent server
// does not delay the caller.
//
// A balancer may send all new connections to a second server while the old ones stay on the first.
// New connections alone would show that as a failover, so they are also compared with a witness:
// what is known from an earlier connection.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "drivers/server_sample.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark {

struct sample_request {
  std::size_t host = 0;   // the position in the URL
  std::string address{};  // the numeric address to use; empty if the host has only one
  bool in_survey = false;
  bool is_repeat = false;  // this survey has already found a writable server at the address
  time_point deadline{};
};

// The backend's part of an inspection.
class server_sampler {
 public:
  virtual ~server_sampler() = default;

  // Called concurrently for different addresses. The caller fills in `host` and `address`, and
  // turns no_server and usage_error into a `failure`.
  virtual task<server_sample> sample(sample_request request) = 0;
  // Closes the connections that were kept to compare servers.
  virtual task<void> end_survey() { co_return; }
  // True if connections are expensive. Surveys then use few.
  virtual bool is_costly() const { return false; }
};

class cluster_watch {
 public:
  // `sampler` must outlive this. Opens no connection.
  cluster_watch(loop& l, std::vector<host_port> hosts, server_sampler& sampler,
                cluster_rules rules);

  // A thorough inspection throws no_server if no server answers.
  task<cluster_status> inspect(inspection depth, time_point deadline);
  // The same for a sampler that looks for the run's marker, which `admin` writes first.
  task<cluster_status> inspect_with_marker(server_admin& admin, inspection depth,
                                           time_point deadline);
  // The admin's heartbeat calls this whenever it has written or found the marker.
  void note_marker() { has_marker_ = true; }
  // The same for an admin that keeps a connection. `own` samples it, without reconnecting.
  task<cluster_status> inspect_with_connection(std::function<task<server_sample>()> own,
                                               inspection depth, time_point deadline);
  // Must be called last if inspect() was called.
  task<void> close();

 private:
  struct round {
    unsigned connections = 1;  // to each address; more than one makes it a survey
    time_point hurry_at{};     // from then on, a few connections are enough
    time_point deadline{};
    std::vector<server_sample> samples{};
  };

  task<void> sample_address(round& r, sample_request request);
  task<void> sample_host(round& r, std::size_t host);
  task<std::vector<server_sample>> sample_all(unsigned connections, time_point deadline);
  task<void> survey(unsigned connections, time_point deadline, bool expects_marker = false);
  cluster_status judge(std::vector<server_sample> samples,
                       std::optional<server_sample> witness) const;
  task<void> poll();
  bool needs_survey(const std::vector<server_sample>& samples);
  void note_primary(const std::vector<server_sample>& samples);

  loop& loop_;
  const std::vector<host_port> hosts_;
  server_sampler& sampler_;
  const cluster_rules rules_;
  scope background_;
  signal polled_;
  cluster_status status_;
  std::set<std::string> known_;               // servers and roles that a survey has explained
  std::map<std::string, std::string> names_;  // of leaders by id, fixed when first reported
  std::string leader_;
  std::set<std::string> former_leaders_;
  std::optional<server_sample> witness_;  // the first sample with a lasting cluster id
  bool has_marker_ = false;
  std::uint64_t epoch_ = 0;
  std::string unreachable_;      // the failures of the latest survey, if no server answered
  time_point first_reply_by_{};  // for a target's only server, which gets all of the caller's time
  duration slowest_{};           // sample of a survey
  unsigned polls_since_survey_ = 0;
  bool closing_ = false;
};

// Tells servers apart by a lock that is local to a server: every connection of a survey tries to
// take it, and those that succeed keep it. Unlike an id, this also works for clones.
class lock_claims {
 public:
  // The value for server_sample::cluster. Empty if the server shares its locks with one that has
  // another id.
  std::string cluster_of(const std::string& id, bool got_lock);
  void clear() { holders_.clear(); }

 private:
  std::multiset<std::string> holders_;
};

}  // namespace lockmark
