// Proxies and SQL firewalls, imitated by a scripted server.
#include <gmock/gmock.h>

#include "drivers/mysql/mysql.hpp"
#include "drivers/mysql/testing/fake_server.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/session_override.hpp"

namespace lockmark::mysql {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// Allows the statements that mysql/for_update needs, and gives `rejection` to the others. The lock
// is granted slowly.
fake::script firewall(const fake::reply& rejection) {
  fake::script s;
  s.answer = [rejection](std::string_view sql) -> fake::reply {
    const auto has = [&](std::string_view text) { return sql.find(text) != sql.npos; };
    if (has("SHOW") || has("information_schema") || has("GET_LOCK") || has("@@hostname")) {
      return rejection;
    }
    if (has("sql_notes")) return {fake::error(1193, "Unknown system variable 'sql_notes'")};
    if (has("sql_big_selects")) return {fake::error(1227, "Access denied")};
    if (has("MAX_EXECUTION_TIME(")) return {fake::result({"r"}, {{"0"}}), 10, 100ms};
    return {has("@@global.read_only") ? fake::result({"r"}, {{"0"}}) : fake::ok()};
  };
  return s;
}

task<void> run_without_introspection(loop& l, driver& d) {
  const description facts = co_await d.prepare(l, l.now() + 20s);
  const description expected{{session_fact::transport, session_fact::plain_text},
                             session_fact::unknown_overrides()};
  EXPECT_EQ(facts, expected);
  const std::vector<finding> findings = co_await d.preflight(l, {}, l.now() + 20s);
  EXPECT_THAT(findings, AllOf(testing::SizeIs(4), Each(testing::Field(&finding::unchecked, true))));
  const server_counters counters = co_await d.counters(l, l.now() + 20s);
  EXPECT_TRUE(counters.empty());
  const instance who{.id = "i"};
  const auto s = co_await d.open(l, who, l.now() + 20s);
  const request r{.deadline = l.now() + 300ms, .grace = 20s};
  const outcome<grant> late = co_await s->acquire(r);
  EXPECT_TRUE(late.done());
  co_await s->close();
  co_await d.wipe(l, l.now() + 20s);
}

std::unique_ptr<driver> driver_behind(const fake::server& proxy) {
  return for_update().make({proxy.url(), {"r", {"k0"}}, {{"wait", "yes"}, {"indexed", "true"}}});
}

TEST(proxy, introspection_is_optional_and_an_untagged_connection_is_never_killed) {
  const fake::reply rejections[] = {{fake::error(1227, "Access denied")},
                                    {fake::result({"a"}, {})},
                                    {.bytes = "", .then_hangs_up = true}};
  for (const fake::reply& rejection : rejections) {
    const fake::server proxy{firewall(rejection)};
    const real_clock clock;
    loop l{clock};
    run_to_end(l, run_without_introspection(l, *driver_behind(proxy)));
    EXPECT_THAT(proxy.received(),
                AllOf(HasSubstr("MAX_EXECUTION_TIME("),
                      HasSubstr("autocommit=0, sql_safe_updates="), Not(HasSubstr("KILL"))));
  }
}

task<void> expect_no_counters(loop& l, driver& d) {
  const server_counters counters = co_await d.counters(l, l.now() + 4s);
  EXPECT_TRUE(counters.empty());
}

TEST(proxy, an_unanswered_show_leaves_the_counters_empty) {
  const fake::server proxy{firewall({""})};
  const real_clock clock;
  loop l{clock};
  run_to_end(l, expect_no_counters(l, *driver_behind(proxy)));
}

}  // namespace
}  // namespace lockmark::mysql
