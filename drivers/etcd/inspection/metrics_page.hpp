// What a member tells about itself on its page /metrics: over HTTP/1 and by the text format of
// Prometheus. There is no other way to its counters and its quota.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "drivers/etcd/connection/servers.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/async/transport.hpp"

namespace lockmark::etcd {

// The largest page that is read; etcd's has some 150 kB.
inline constexpr std::size_t largest_page = 4 << 20;

struct metrics_page {
  std::string failure;  // why there is none, in words; empty: there is one
  std::string text;
  std::string date;  // by the member's clock: "Wed, 25 Nov 2026 02:25:01 GMT"; empty: unknown
};

// Of an answer as it was received, until the server hung up.
metrics_page read_page(std::string_view answer);

// `wire` is a new transport with servers::secure_http1. Closing it cancels the request.
task<metrics_page> fetch_metrics(loop& l, transport& wire, host_port member,
                                 time_point deadline);

// Messages that the member has received in calls: "commands" for all together, "cmd.Txn" for each
// kind. The total leaves out Maintenance calls: no lock makes them, but the quota check does.
server_counters counters_in(std::string_view page);

// Empty if the page is not a member's.
std::string_view member_id(std::string_view page);
bool has_peers(std::string_view page);

// Names the process that served the page as a source of the counters; see
// harness/api/server_work.hpp.
void mark_member(std::string_view page, const std::string& address, server_counters& to);

// The causes of latency on a member's page; see harness/api/server_work.hpp.
void report_member(std::string_view page, const std::string& member, server_counters& to);
// The member's CPU time. Two addresses of one member count once.
void report_process(std::string_view page, server_counters& to);

// The fact "server.durability", from a member's pages before and after two consecutive writes.
// etcd does not report --unsafe-no-fsync, but it counts no log syncs with that flag.
std::string_view durability_between(std::string_view before, std::string_view after);

// The value of a metric without labels.
std::optional<double> gauge_in(std::string_view page, std::string_view name);

// Of the first metric of that name, the value of a label; empty: there is none.
std::string_view labelled_in(std::string_view page, std::string_view name, std::string_view label);

// A date as above, in seconds since 1970.
std::optional<std::int64_t> seconds_in(std::string_view date);

}  // namespace lockmark::etcd
