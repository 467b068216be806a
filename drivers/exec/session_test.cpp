// The order in which a lock client receives requests after one of its replies was overdue.
#include "drivers/exec/session.hpp"

#include <gtest/gtest.h>

namespace lockmark::exec {
namespace {

using namespace std::chrono_literals;

// Withholds the first grant until another client calls, then grants everything in order. The token
// of each grant is the number of releases received before it.
constexpr const char* late_client = R"(
import json, sys
def grant(call):
    print(json.dumps(dict(id=call["id"], outcome="granted", token=releases)), flush=True)
sys.stdin.readline()
print('{"ready": true}', flush=True)
releases, withheld, stalled = 0, [], True
for call in map(json.loads, sys.stdin):
    if call["op"] == "close": break
    withheld.append(call)
    stalled = stalled and call["client"] == 0
    while withheld and not stalled:
        releases += withheld[0]["op"] == "release"
        grant(withheld.pop(0))
)";

task<void> unblock_client(loop& l, session& s) {
  co_await l.yield();  // after the second acquire has started
  const request other{.client = 1, .deadline = l.now() + 60s};
  const auto reply = co_await s.acquire(other);
  EXPECT_TRUE(reply.done());
}

task<void> acquire_after_late_grant(loop& l, bool caller_releases) {
  const std::vector<std::string> command{"python3", "-c", late_client};
  auto child = std::make_unique<link>(l, command, "test", std::vector<std::string>{});
  std::string hello = "{}\n";
  co_await child->greet(std::move(hello), l.now() + 60s);
  exec_session s(l, std::move(child), false, {.id = "i0", .clients = 2});
  request r{.deadline = l.now()};
  const auto first = co_await s.acquire(r);
  EXPECT_TRUE(first.in_doubt());
  if (caller_releases) {
    const auto released = co_await s.release(r);
    EXPECT_TRUE(released.in_doubt());
  }
  scope other(l);
  other.spawn(unblock_client(l, s));
  r.deadline = l.now() + 60s;
  const auto second = co_await s.acquire(r);
  EXPECT_EQ(second.done() ? second.value().token : 0, 1U) << "releases before the second acquire";
  co_await other.join();
  co_await s.close();
}

TEST(late_grant, is_released_exactly_once_before_the_next_acquire) {
  for (const bool caller_releases : {false, true}) {
    const real_clock clock;
    loop l{clock};
    run_to_end(l, acquire_after_late_grant(l, caller_releases));
  }
}

}  // namespace
}  // namespace lockmark::exec
