// Run markers and clean-up.

#include "drivers/etcd/backend.hpp"
#include "harness/api/server_admin.hpp"
#include "harness/base/async/scope.hpp"
#include "tests/etcd/environment.hpp"

namespace lockmark::cli {
namespace {

using etcd_clean = etcd_environment;

TEST_F(etcd_clean, keeps_keys_with_similar_names) {
  start();
  const auto keys = [this] { return shell("etcdctl get --prefix --keys-only '' | xargs"); };
  shell(
      "for key in app/lockmark/1/a app/lockmark/20260101000000abcd "
      "app/lockmark/20260101000000abcd0/a app/lockmark/config/a app/lockmarks/20260101000000abcd/a "
      "lockmark/20260101000000abcd/a; do etcdctl put $key x; done");
  const std::string foreign = keys();
  shell(
      "for id in 20260101000000abcd 202601020000000012; do "
      "etcdctl put app/lockmark/$id/k0/1f ''; done");
  const ended e = run(dir_.path(), {"clean", url(), "--prefix", "app/", "--yes"});
  EXPECT_EQ(e.status, 0) << e.err;
  EXPECT_EQ(keys(), foreign);
}

task<void> expect_marker(loop& l, server_admin& admin, std::function<void()> revoke_lease) {
  const time_point deadline = l.now() + std::chrono::seconds{60};
  std::string activity;
  for (int beat = 0; beat < 3; ++beat) {
    if (beat == 2) revoke_lease();
    co_await admin.heartbeat(deadline);
    const auto runs = co_await admin.list_runs(deadline);
    EXPECT_EQ(runs.size(), 1U);
    if (runs.empty()) break;
    EXPECT_EQ(runs[0].marker, run_marker::unexpired);
    EXPECT_NE(runs[0].activity, activity);
    activity = runs[0].activity;
  }
  co_await admin.close(deadline);
}

TEST_F(etcd_clean, the_marker_changes_with_each_heartbeat_and_returns_after_it_expired) {
  start();
  const real_clock clock;
  loop l{clock};
  const auto admin = etcd::make_admin(l, {url(), {"20260101000000abcd", {}}, {}});
  const auto revoke = [this] { shell("etcdctl lease revoke $(etcdctl lease list | tail -1)"); };
  run_to_end(l, expect_marker(l, *admin, revoke));
  EXPECT_EQ(shell("etcdctl get --prefix ''; etcdctl lease list"), "found 0 leases");
}

}  // namespace
}  // namespace lockmark::cli
