// Reads the status of a cluster's members from the Status call and /metrics, either of which may be
// unavailable. Members are queried independently, so a silent one does not delay the others.
//
// Any member can raise NOSPACE for the whole cluster. The monitor therefore also finds the members
// that the URL does not name. It only reads their /metrics, and sends them no password or token.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/etcd/connection/channel.hpp"
#include "drivers/etcd/inspection/member_report.hpp"
#include "harness/base/async/transport.hpp"

namespace lockmark::etcd {

// The deadline of a request that the server may ignore. It leaves time for the next request.
time_point optional_deadline(time_point now, time_point deadline);

class member_monitor {
 public:
  enum class depth : std::uint8_t { endpoints, cluster, cluster_and_alarms };

  // Opens no connection.
  member_monitor(loop& l, const servers& where, depth wanted);

  // Queries the members. The first call waits for all of them, until the deadline. Later calls wait
  // only for `patience`, and slower replies arrive in the background. Does not throw.
  task<void> refresh(time_point deadline, duration patience = {});

  // The latest reports of the URL's hosts, in order.
  std::vector<member_report> endpoints() const;
  // The same, followed by those of the other members.
  std::vector<member_report> all() const;

  // Must be called last if refresh() was called.
  task<void> close();

 private:
  struct source {
    servers where;  // with one host
    member_report report;
    std::uint64_t listed_id = 0;  // 0 for a host of the URL
    std::uint64_t quota_id = 0;   // the member that reported the quota; a balancer may pick any
    std::shared_ptr<channel> to{};
    std::unique_ptr<transport> page_wire{};
    int listings_left = 3;  // attempts to get the member list
    bool busy = false;
    bool probed = false;
    bool status_works = false;
    bool page_works = false;
  };

  source& add(const host_port& at);
  void add_listed_members();
  task<void> probe_all(time_point deadline, duration patience, bool first);
  task<void> probe(source& s, time_point deadline);
  task<bool> connect(source& s, time_point deadline);
  task<void> read_metrics(source& s, time_point deadline);

  loop& loop_;
  const servers where_;
  const depth depth_;
  scope tasks_;
  signal probe_ended_;
  traffic uncounted_;
  std::list<source> sources_;
  std::vector<listed_member> listed_;  // not yet compared with sources_
  bool closing_ = false;
};

}  // namespace lockmark::etcd
