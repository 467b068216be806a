#include "drivers/etcd/inspection/metrics_page.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace lockmark::etcd {
namespace {

constexpr std::string_view page =
    "# HELP etcd_server_quota_backend_bytes Current backend storage quota size in bytes.\n"
    "# TYPE etcd_server_quota_backend_bytes gauge\n"
    "etcd_server_quota_backend_bytes 2.147483648e+09\n"
    "etcd_server_quota_backend_bytes_more 1\n"
    "etcd_server_version{server_version=\"3.4.23\"} 1\n"
    "grpc_server_msg_received_total{grpc_method=\"Txn\",grpc_service=\"etcdserverpb.KV\","
    "grpc_type=\"unary\"} 41\n"
    "grpc_server_msg_received_total{grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\","
    "grpc_type=\"bidi_stream\"} 1.5e+06\n"
    "grpc_server_msg_received_total{grpc_method=\"Watch\",grpc_service=\"grpc.health.v1.Health\","
    "grpc_type=\"server_stream\"} 7\n"
    "grpc_server_msg_received_total{grpc_method=\"Lock\",grpc_service=\"v3lockpb.Lock\"} NaN\n";

TEST(metrics_page, shows_whether_writes_were_synced) {
  const auto with = [](int id, int syncs, int applied) {
    return "etcd_server_id{server_id=\"" + std::to_string(id) +
           "\"} 1\netcd_disk_wal_fsync_duration_seconds_count " + std::to_string(syncs) +
           "\netcd_server_proposals_applied_total " + std::to_string(applied) + "\n";
  };
  const std::string before = with(1, 2, 4);
  EXPECT_EQ(durability_between(before, with(1, 4, 6)), "each change");
  EXPECT_EQ(durability_between(before, with(1, 2, 6)), "as the kernel writes");
  EXPECT_EQ(durability_between(before, before), "each change (assumed)");
  EXPECT_EQ(durability_between(before, with(2, 4, 6)), "each change (assumed)");
  EXPECT_EQ(durability_between(before, ""), "each change (assumed)");
}

// Messages of etcd's services, and of no others; large counts come with an exponent.
TEST(metrics_page, counts_messages) {
  const server_counters all = counters_in(page);
  EXPECT_EQ(all.at("cmd.Txn"), 41U);
  EXPECT_EQ(all.at("cmd.Watch"), 1'500'000U);
  EXPECT_EQ(all.at("commands"), 1'500'041U);
  EXPECT_FALSE(all.contains("cmd.Lock"));
  EXPECT_TRUE(counters_in("grpc_server_msg_received_total{grpc_method=\"").empty());
}

TEST(metrics_page, leaves_maintenance_calls_out_of_the_total) {
  const server_counters all = counters_in(
      "grpc_server_msg_received_total{grpc_method=\"Status\","
      "grpc_service=\"etcdserverpb.Maintenance\"} 5\n");
  EXPECT_EQ(all, (server_counters{{"cmd.Status", 5}, {"commands", 0}}));
}

// The round trip that a leader reports, given each peer's count and sum of samples. 0 if unknown.
double round_trip_ms(std::initializer_list<std::pair<int, double>> peers) {
  std::string text = "etcd_server_is_leader 1\n";
  for (int id = 0; const auto& [count, sum] : peers) {
    text += fmt::format("{0}_sum{{To=\"{1}\"}} {2}\n{0}_count{{To=\"{1}\"}} {3}\n",
                        "etcd_network_peer_round_trip_time_seconds", ++id, sum, count);
  }
  server_counters found;
  report_member(text, "a", found);
  return static_cast<double>(found["report.last.us.replication/delays_writes/"
                                   "the round trip between the members@a"]) /
         1000;
}

// The samples are from the first minutes of two members with a round trip of about 43.5 ms.
TEST(metrics_page, corrects_the_round_trip_of_a_young_cluster) {
  EXPECT_EQ(round_trip_ms({{2, 0.010779}}), 0);
  EXPECT_EQ(round_trip_ms({{4, 0.066779}}), 0);
  EXPECT_NEAR(round_trip_ms({{6, 0.141922}}), 43.5, 1);
  EXPECT_NEAR(round_trip_ms({{12, 0.398344}}), 43.5, 1);
}

TEST(metrics_page, takes_an_unreached_peer_for_the_slowest) {
  EXPECT_NEAR(round_trip_ms({{60, 0}, {12, 0.398344}}), 43.5, 1);
  EXPECT_EQ(round_trip_ms({{60, 0}}), 0);
}

TEST(metrics_page, has_gauges) {
  EXPECT_EQ(gauge_in(page, "etcd_server_quota_backend_bytes"), 2147483648.0);
  EXPECT_FALSE(gauge_in(page, "etcd_server"));
  EXPECT_EQ(labelled_in(page, "etcd_server_version", "server_version"), "3.4.23");
  EXPECT_EQ(labelled_in(page, "etcd_cluster_version", "cluster_version"), "");
}

TEST(metrics_page, is_read_from_an_answer) {
  const auto told =
      read_page("HTTP/1.0 200 OK\r\nDate: Wed, 25 Nov 2026 02:25:01 GMT\r\nX: y\r\n\r\na 1\nb 2\n");
  EXPECT_EQ(told.failure, "");
  EXPECT_EQ(told.text, "a 1\nb 2\n");
  EXPECT_EQ(told.date, "Wed, 25 Nov 2026 02:25:01 GMT");
  EXPECT_NE(read_page("HTTP/1.0 404 Not Found\r\n\r\n").failure, "");
  EXPECT_NE(read_page("").failure, "");
}

TEST(metrics_page, tells_the_time) {
  EXPECT_EQ(seconds_in("Thu, 01 Jan 1970 00:00:09 GMT"), 9);
  EXPECT_EQ(seconds_in("Wed, 25 Nov 2026 02:25:01 GMT"), 1795573501);
  EXPECT_FALSE(seconds_in("Wed, 31 Feb 2026 02:25:01 GMT"));
  EXPECT_FALSE(seconds_in("Wed, 25 Nov 2026 02:25:01 GM"));
  EXPECT_FALSE(seconds_in(""));
}

}  // namespace
}  // namespace lockmark::etcd
