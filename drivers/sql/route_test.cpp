#include "drivers/sql/route.hpp"

#include <gtest/gtest.h>

#include <map>

#include "harness/base/async/scope.hpp"

namespace lockmark::sql {
namespace {

using namespace std::chrono_literals;

task<reached> immediately(reached result) {
  co_return result;
}

task<void> store(task<reached> login, reached& result) {
  result = co_await std::move(login);
}

class sql_route : public testing::Test {
 protected:
  reached reach(basic_route<std::string>& way, std::uint32_t instance = 0) {
    const auto try_one = [this](const std::string& host, bool has_moved, time_point) {
      tried += (has_moved ? " then " : "") + host;
      return immediately(results[host]);
    };
    reached result;
    tried.clear();
    run_to_end(
        l, store(way.try_hosts(l, instance, login_kind::reconnect, l.now() + 1s, try_one), result));
    return result;
  }

  real_clock clock;
  loop l{clock};
  std::map<std::string, reached> results;  // a host that is missing accepts the login
  std::string tried;
};

TEST_F(sql_route, takes_all_instances_to_the_new_writer) {
  basic_route<std::string> way{{"a", "b", "c"}};
  results["a"] = {.why = "a is down"};
  EXPECT_FALSE(reach(way).failed());
  EXPECT_EQ(tried, "a then b");
  EXPECT_FALSE(reach(way, 5).failed());
  EXPECT_EQ(tried, "b");
}

TEST_F(sql_route, moves_only_one_group_of_instances_if_all_hosts_write) {
  basic_route<std::string> way{{"a", "b", "c"}, true};
  results["c"] = {.why = "c is down"};
  EXPECT_FALSE(reach(way, 2).failed());
  EXPECT_EQ(way.at(5), "a");
  EXPECT_EQ(way.at(1), "b");
}

TEST_F(sql_route, combines_the_failures_of_all_hosts) {
  basic_route<std::string> way{{"a", "b", "c"}};
  results = {{"a", {.why = "denied", .for_good = true}},
             {"b", {.why = "standby", .read_only = true}},
             {"c", {.why = "full", .full = true}}};
  const reached all = reach(way);
  EXPECT_EQ(all.why, "denied; standby; full");
  EXPECT_FALSE(all.for_good);
  EXPECT_TRUE(all.read_only);
  EXPECT_TRUE(all.full);
}

TEST_F(sql_route, repeats_a_login_only_while_the_server_is_read_only_or_full) {
  const std::vector<reached> script{
      {.why = "standby", .read_only = true}, {.why = "full", .full = true}, {.why = "down"}, {}};
  std::size_t logins = 0;
  const auto log_in = [&] { return immediately(script.at(logins++)); };
  EXPECT_THROW(run_to_end(l, connect_patiently(l, l.now() + 60s, log_in)), no_server);
  EXPECT_EQ(logins, 3U);
}

}  // namespace
}  // namespace lockmark::sql
