#include "drivers/etcd/locks/driver.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <functional>
#include <iterator>
#include <utility>

#include "drivers/etcd/connection/leases.hpp"
#include "drivers/etcd/connection/required_call.hpp"
#include "drivers/etcd/etcd.hpp"
#include "drivers/etcd/inspection/keyspace.hpp"
#include "drivers/etcd/inspection/member_monitor.hpp"
#include "drivers/etcd/inspection/metrics_page.hpp"
#include "drivers/etcd/inspection/quota.hpp"
#include "harness/api/server_work.hpp"
#include "harness/base/async/cleanup.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark::etcd {
namespace {

using namespace std::chrono_literals;

constexpr duration preset_session_timeout = 10s;

std::uint64_t descriptors_in_use() {
  std::error_code ignored;
  const std::filesystem::directory_iterator open("/proc/self/fd", ignored);
  return static_cast<std::uint64_t>(std::distance(begin(open), end(open)));
}

duration timeout_or_preset(duration asked) {
  return asked > duration{} ? asked : preset_session_timeout;
}

bool watches_ahead(const option_values& options) {
  const auto given = options.find(watch_option().name);
  return given != options.end() && given->second == "next";
}

class etcd_driver final : public driver {
 public:
  etcd_driver(const driver_setup& setup, open_session how, waiting waits)
      : where_(std::make_shared<servers>(servers_at(setup.target))),
        open_(how),
        waits_(waits),
        watches_ahead_(watches_ahead(setup.options)),
        prefix_(setup.run_names.prefix),
        run_(run_prefix(prefix_, setup.run_names.run)),
        keys_(setup.run_names.keys) {}

  task<description> prepare(loop& l, time_point deadline) override {
    prepare_called_ = true;
    const bool alone = where_->hosts.size() == 1;
    const time_point soon = alone ? deadline : l.now() + (deadline - l.now()) / 4;
    const auto members = co_await inspect_endpoints(l, soon);
    const auto answers = [](const member_report& m) { return m.failure.empty(); };
    if (std::ranges::none_of(members, answers)) throw no_server(members.back().failure);
    description about = describe(members);
    const bool has_room = !quota_of(members, bytes_per_grant(run_)).stop_reason;
    const work look = [&](channel& to) { return check_access(l, to, has_room, deadline, &about); };
    // The access check grants and revokes a lease, which every member writes to its log.
    const host_port member = where_->hosts.at(
        static_cast<std::size_t>(std::ranges::find_if(members, answers) - members.begin()));
    const metrics_page before = co_await metrics_of(l, member, deadline);
    co_await in_own_channel(l, *where_, look, deadline);
    metrics_page after;
    if (!before.text.empty()) after = co_await metrics_of(l, member, deadline);
    about.emplace_back("server.durability", durability_between(before.text, after.text));
    prepared_ = true;
    co_return about;
  }

  task<std::vector<finding>> preflight(loop& l, demand load, time_point deadline) override {
    member_monitor monitor{l, *where_, member_monitor::depth::cluster_and_alarms};
    co_await monitor.refresh(l.now() + (deadline - l.now()) / 2);
    co_await monitor.close();
    const auto members = monitor.endpoints();
    is_proxied_ = std::ranges::any_of(members, &member_report::is_grpc_proxy);
    std::vector<finding> found_here = judge_members(where_->name(), members);
    note(&found_here,
         judge_descriptors(descriptor_limit(), descriptors_in_use(), connections(load) + 1));
    note(&found_here,
         judge_streams(std::ranges::min(members, {}, &member_report::max_streams).max_streams,
                       load.clients, waits_));
    if (!where_->user.empty()) note(&found_here, judge_tokens(members, waits_));
    std::ranges::move(judge_quota(with_budgets(monitor.all(), where_->quota_share), load,
                                  bytes_per_grant(run_)),
                      std::back_inserter(found_here));
    const bool fatal = std::ranges::any_of(found_here, &finding::fatal);
    const duration asked = timeout_or_preset(load.session_timeout);
    const work judge = [&](channel& to) {
      return try_a_lease(l, to, asked, deadline, &found_here);
    };
    if (!fatal) co_await in_own_channel(l, *where_, judge, deadline);
    co_return found_here;
  }

  std::vector<std::string> permissions() const override {
    return role_commands(where_->user, prefix_);
  }

  task<void> wipe(loop& l, time_point deadline) override {
    if (prepare_called_ && !prepared_) co_return;  // prepare() writes no key
    const work remove = [&](channel& to) { return delete_prefix(l, to, run_, deadline); };
    co_await in_own_channel(l, *where_, remove, deadline);
  }

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point deadline) override {
    auto opened = open_(
        l, who, {where_, run_, keys_, timeout_or_preset(who.session_timeout), watches_ahead_});
    co_await with_cleanup_on_error(opened->connect(who, deadline), [&] { return opened->close(); });
    co_return opened;
  }

  std::uint64_t connections(const demand& load) const override { return load.instances; }

  task<description> identify(loop& l, time_point deadline) override {
    co_return describe(co_await inspect_endpoints(l, deadline));
  }

  // Sums over all members: each counts only what it received itself.
  task<server_counters> counters(loop& l, time_point deadline) override {
    server_counters sum;
    const bool is_first = !std::exchange(has_counted_, true);
    const time_point probed_by = l.now() + (deadline - l.now()) / 2;
    for (const host_port& member : where_->hosts) {
      const metrics_page page = co_await metrics_of(l, member, deadline);
      if (is_first) co_await look_for_balancer(l, member, page.text, probed_by);
      if (is_balanced_) co_return server_counters{};
      mark_member(page.text, to_string(member), sum);
      for (const auto& [name, value] : counters_in(page.text)) sum[name] += value;
      report_member(page.text, to_string(member), sum);
      if (!is_proxied_) report_process(page.text, sum);
      const auto watches = gauge_in(page.text, "etcd_debugging_mvcc_watcher_total");
      if (watches && *watches < 1e12) sum["now.watches"] += static_cast<std::uint64_t>(*watches);
      const auto syncing_s = gauge_in(page.text, "etcd_disk_wal_fsync_duration_seconds_sum");
      if (syncing_s && *syncing_s < 1e12) {
        sum["fsync_us." + to_string(member)] = static_cast<std::uint64_t>(*syncing_s * 1e6);
      }
    }
    if (sum.contains("commands")) sum[received_commands] = sum["commands"];
    co_return sum;
  }

 private:
  using work = std::function<task<void>(channel&)>;

  static void note(std::vector<finding>* all, std::optional<finding> f) {
    if (f) all->push_back(std::move(*f));
  }

  task<std::vector<member_report>> inspect_endpoints(loop& l, time_point deadline) const {
    member_monitor monitor{l, *where_, member_monitor::depth::endpoints};
    co_await monitor.refresh(deadline);
    co_await monitor.close();
    co_return monitor.endpoints();
  }

  task<metrics_page> metrics_of(loop& l, host_port member, time_point deadline) const {
    transport wire{l, where_->secure_http1};
    co_return co_await fetch_metrics(l, wire, std::move(member),
                                     optional_deadline(l.now(), deadline));
  }

  // `first_page` must outlive the task.
  task<void> look_for_balancer(loop& l, host_port address, std::string_view first_page,
                               time_point deadline) {
    if (!has_peers(first_page)) co_return;
    // A grpc-proxy may spread the calls over all members, but shows the metrics of only one.
    if (is_proxied_) is_balanced_ = true;
    for (int n = 0; n < balancer_readings && !is_balanced_ && l.now() < deadline; ++n) {
      const metrics_page page = co_await metrics_of(l, address, deadline);
      is_balanced_ = !page.text.empty() && member_id(page.text) != member_id(first_page);
    }
  }

  // Runs `what` over a connection of its own, and always ends that one. Throws no_server.
  static task<void> in_own_channel(loop& l, const servers& where, work what, time_point deadline) {
    scope tasks{l};
    traffic uncounted;
    const auto to = channel::open(l, tasks, where, 0, uncounted);
    const auto close = [&] {
      to->close();
      return tasks.join();
    };
    co_await with_cleanup_on_error(to->require_connection(deadline), close);
    co_await with_cleanup(what(*to), close);
  }

  // Each member raises a TTL to its own minimum, but only the leader ends leases and renews them.
  static task<std::int64_t> ttl_at_leader(loop& l, channel& to, lease_state granted,
                                          time_point deadline) {
    const auto renewed =
        co_await renew_once(l, to, granted.id, optional_deadline(l.now(), deadline));
    co_return renewed && renewed->ttl_s > 0 ? renewed->ttl_s : granted.ttl_s;
  }

  // Also finds the shortest lease, which the server reveals only by granting one.
  task<void> check_access(loop& l, channel& to, bool has_room, time_point deadline,
                          description* about) {
    co_await required_range(l, to, count_request(run_), deadline);
    if (!has_room) co_return;
    const answer said =
        co_await to.call(grant_path, lease_request(1), optional_deadline(l.now(), deadline));
    if (!said.ok()) co_return;
    const lease_state shortest = to.believed(read_lease(said.body), grant_path);
    const std::int64_t ttl_s = co_await ttl_at_leader(l, to, shortest, deadline);
    about->emplace_back("server.session_timeout_min", fmt::format("{}s", ttl_s));
    co_await to.call(revoke_path, revoke_request(shortest.id),
                     optional_deadline(l.now(), deadline));
  }

  // Judges the lease granted to a session that asks for the same as the run's, and writes a key
  // under it.
  task<void> try_a_lease(loop& l, channel& to, duration asked, time_point deadline,
                         std::vector<finding>* all) {
    const std::string wanted = lease_request(whole_seconds(asked));
    const auto reply = co_await required_call(l, to, grant_path, wanted, deadline);
    const lease_state granted = to.believed(read_lease(reply), grant_path);
    const std::int64_t ttl_s = co_await ttl_at_leader(l, to, granted, deadline);
    note(all, judge_ttl(asked, std::chrono::seconds(std::min<std::int64_t>(ttl_s, 86'400))));
    const std::string trial = put_request(run_ + "preflight", granted.id);
    const auto revoke = [&] { return to.call(revoke_path, revoke_request(granted.id), deadline); };
    co_await with_cleanup(required_call(l, to, put_path, trial, deadline), revoke);
  }

  static description describe(const std::vector<member_report>& members) {
    const auto role = [](const member_report& m) -> std::string {
      if (!m.has_status()) return "unknown";
      if (m.status.leader == 0) return "no leader";
      return m.status.leader == m.status.member ? "leader" : "follower";
    };
    const auto first = std::ranges::find_if(members, &member_report::has_status);
    const member_status status = first == members.end() ? member_status{"unknown"} : first->status;
    const auto bytes = [](std::int64_t n) { return n > 0 ? std::to_string(n) : "unknown"; };
    // The member with the smallest quota stops the writes of the whole cluster.
    std::int64_t quota = 0;
    for (const member_report& m : members) {
      if (m.status.quota > 0 && (quota == 0 || m.status.quota < quota)) quota = m.status.quota;
    }
    return {
        {"server.name", "etcd"},
        {"server.version", status.version},
        {"server.mode", joined(members, role)},
        {"etcd.quota_bytes", bytes(quota)},
        {"etcd.database_bytes", bytes(status.size)},
        {"etcd.database_bytes_in_use", bytes(status.in_use)},
    };
  }

  const std::shared_ptr<const servers> where_;
  const open_session open_;
  const waiting waits_;
  const bool watches_ahead_;
  const std::string prefix_;
  const std::string run_;  // "<prefix>lockmark/<run>/"
  const key_space keys_;
  bool has_counted_ = false;
  bool is_proxied_ = false;
  bool is_balanced_ = false;  // an address leads to several members
  std::atomic<bool> prepare_called_ = false;
  std::atomic<bool> prepared_ = false;
};

}  // namespace

lock_option watch_option() {
  constexpr auto accepts = [](std::string_view v) { return v == "read" || v == "next"; };
  return {"watch_from", "read, next", "read",
          "the revision at which a waiter starts its watch. 'read' uses the revision at which it "
          "read the queue, as the Go client does, which can delay the wake-up by up to 100 ms. "
          "'next' uses the following revision to avoid that delay",
          accepts};
}

std::unique_ptr<driver> make_driver(const driver_setup& setup, open_session open, waiting waits) {
  return std::make_unique<etcd_driver>(setup, open, waits);
}

std::vector<lock_kind> kinds() {
  constexpr std::string_view one_session =
      "an instance has one gRPC channel, which all of its clients share; for one connection per "
      "client, set load.clients=1 and raise load.instances";
  return with_connections({.per_client = one_session, .pool = one_session, .shared = {}},
                          {mutex(), lock_service(), rw(), rw_read()});
}

}  // namespace lockmark::etcd
