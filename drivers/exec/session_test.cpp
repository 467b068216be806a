// The order of requests after an overdue reply, reports of losses, and the details of replies.
#include "drivers/exec/session.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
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
  co_await child->greet(std::move(hello), 60s);
  int missed_replies = 0;
  instance who{.id = "i0", .clients = 2};
  who.on_no_reply = [&missed_replies] { ++missed_replies; };
  exec_session s(l, std::move(child), false, who, 1);
  request r{.deadline = l.now()};
  const auto first = co_await s.acquire(r);
  EXPECT_TRUE(first.in_doubt());
  EXPECT_EQ(missed_replies, 1);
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

// Answers each request with the next argument, in one write. OLD stands for the request's
// "old_handle", as 0 or 1.
constexpr const char* scripted_client = R"(
import json, os, sys
sys.stdin.readline()
print('{"ready": true}', flush=True)
for output in sys.argv[1:]:
    call = json.loads(sys.stdin.readline())
    os.write(1, output.replace("OLD", str(int(call.get("old_handle", 0)))).encode() + b"\n")
sys.stdin.readline()
)";

using session_steps = task<void> (*)(exec_session&, request);

// The session has two clients and three keys. `error` is set if the child dies.
task<void> follow_script(loop& l, std::vector<std::string> script, session_steps steps,
                         std::string& error) {
  const std::vector<std::string> command{"python3", "-c", scripted_client};
  script.insert(script.begin(), command.begin(), command.end());
  auto child = std::make_unique<link>(l, script, "test", std::vector<std::string>{});
  std::string hello = "{}\n";
  co_await child->greet(std::move(hello), 60s);
  exec_session s(l, std::move(child), true, {.id = "i0", .clients = 2}, 3);
  const request r{.key = 2, .client = 1, .deadline = l.now() + 60s};
  co_await steps(s, r);
  try {
    co_await s.close();
  } catch (const no_server& e) {
    error = e.what();
  }
}

std::string error_of_script(std::vector<std::string> script, session_steps steps) {
  const real_clock clock;
  loop l{clock};
  std::string error;
  run_to_end(l, follow_script(l, std::move(script), steps, error));
  return error;
}

constexpr const char* grant_and_losses = R"({"id":1,"outcome":"granted"}
{"lost":2,"client":1}
{"alive":false}
{"alive":true})";
constexpr const char* loss_and_grant = R"({"lost":0,"client":0}
{"id":2,"outcome":"granted"})";

task<void> record_losses(exec_session& s, request r) {
  std::vector<std::string> events;
  s.on_lost = [&events](std::uint32_t client, std::uint32_t key) {
    events.push_back(fmt::format("client {} lost {}", client, key));
  };
  s.on_session_lost = [&events] { events.emplace_back("session lost"); };
  co_await s.acquire(r);
  events.emplace_back("acquired");
  co_await s.release(r);
  events.emplace_back("released");
  EXPECT_THAT(events, ::testing::ElementsAre("acquired", "client 1 lost 2", "session lost",
                                             "client 0 lost 0", "released"));
}

TEST(loss_report, keeps_its_place_among_the_replies) {
  EXPECT_EQ(error_of_script({grant_and_losses, loss_and_grant}, record_losses), "");
}

task<void> acquire_and_release(exec_session& s, request r) {
  co_await s.acquire(r);
  const auto released = co_await s.release(r);
  EXPECT_TRUE(released.done() && s.alive());
}

TEST(loss_report, is_harmless_without_a_listener) {
  EXPECT_EQ(error_of_script({grant_and_losses, loss_and_grant}, acquire_and_release), "");
}

task<void> acquire_in_doubt(exec_session& s, request r) {
  const auto reply = co_await s.acquire(r);
  EXPECT_TRUE(reply.in_doubt());
}

TEST(loss_report, must_name_a_client_and_a_key_of_the_session) {
  EXPECT_THAT(error_of_script({R"({"lost":2,"client":2})"}, acquire_in_doubt),
              ::testing::HasSubstr(R"("client" is 2; expected the "client" of an acquire)"));
  EXPECT_THAT(error_of_script({R"({"lost":3,"client":1})"}, acquire_in_doubt),
              ::testing::HasSubstr(R"("lost" is 3; expected the "key" of an acquire)"));
  EXPECT_THAT(error_of_script({R"({"lost":4294967296,"client":1})"}, acquire_in_doubt),
              ::testing::HasSubstr("which is below 3"));
}

task<void> renew_with_old_handle(exec_session& s, request r) {
  s.use_old_handle(r.client);
  const auto acquired = co_await s.acquire(r);
  const auto first = co_await s.renew(r);
  const auto second = co_await s.renew(r);
  EXPECT_EQ(acquired.value().token, 0U);
  EXPECT_EQ(first.value().token, 1U);
  EXPECT_EQ(second.value().token, 0U);
}

TEST(old_handle, applies_to_one_release_or_renewal) {
  std::vector<std::string> script;
  script.reserve(3);
  for (const int id : {1, 2, 3}) {
    script.push_back(fmt::format(R"({{"id":{},"outcome":"granted","token":OLD}})", id));
  }
  EXPECT_EQ(error_of_script(script, renew_with_old_handle), "");
}

task<void> release_three_times(exec_session& s, request r) {
  for (const bool cancelled : {true, true, false}) {
    const auto reply = co_await s.release(r);
    EXPECT_EQ(reply.in_doubt(), cancelled);
    EXPECT_EQ(s.last_reply(r.client).cancelled, cancelled);
    EXPECT_EQ(s.last_reply(r.client).called_library, cancelled);
  }
}

TEST(release_reply, is_in_doubt_if_cancelled_and_says_whether_the_library_was_called) {
  EXPECT_EQ(error_of_script({R"({"id":1,"outcome":"doubt","why":"lost","cancelled":true})",
                             R"({"id":2,"outcome":"refused","why":"cancelled"})",
                             R"({"id":3,"outcome":"refused","why":"not_owner","called":false})"},
                            release_three_times),
            "");
}

}  // namespace
}  // namespace lockmark::exec
