// The rules of harness/driver.hpp that go beyond the lock contract. Only for built-in locks.
#include <algorithm>

#include "harness/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

constexpr duration longest_close = 5s;  // close() has no deadline
constexpr const char* test_password = "pa55w0rd";

task<void> expect_no_server(stage& s, const message_proxy& network, task<void> setup) {
  const time_point began = s.l().now();
  std::string error;
  try {
    co_await std::move(setup);
  } catch (const no_server& e) {
    error = e.what();
  }
  stage::expect(!error.empty(), "setup succeeds without a server");
  const bool names_server = std::ranges::any_of(network.addresses(), [&error](const auto& way) {
    return error.find(to_string(way.first)) != std::string::npos ||
           error.find(to_string(way.second)) != std::string::npos;
  });
  stage::expect(error.find(test_password) == std::string::npos, "an error contains the password");
  stage::expect(names_server, "an error does not name the server: " + error);
  stage::expect(s.l().now() - began <= soon + s.about().tolerance, "setup outlasts its deadline");
}

task<void> prepare_soon(stage& s, driver& d) {
  co_await d.prepare(s.l(), s.in(soon));
}

task<void> wipe_soon(stage& s, driver& d) {
  co_await d.wipe(s.l(), s.in(soon));
}

task<void> open_soon(stage& s, driver& d) {
  instance who{"silent", 99, 1, s.about().session_timeout};
  who.connections = s.about().connections;
  const auto opened = co_await d.open(s.l(), std::move(who), s.in(soon));
  co_await opened->close();
}

task<void> expect_timely_failure(party who, operation what, std::uint32_t key) {
  const call_ptr attempt = who.start(what, soon, no_grace, key);
  const bool has_returned = co_await who.finish(attempt, soon + who.on().about().tolerance);
  stage::expect(has_returned, "a call to a silent server outlasts its deadline");
  stage::expect(!attempt->succeeded(), "a call succeeds without a reply");
  if (what == operation::acquire) expect_unanswered(*attempt);
}

}  // namespace

void expect_unanswered(const call& c) {
  stage::expect(c.is_in_doubt() || c.was_refused(refusal::unavailable),
                "a call without a reply ends as " + c.text());
}

void lose_replies(const party& victim) {
  victim.on().note(victim, "the next reply is lost");
  message_proxy& network = victim.network();
  if (!victim.on().about().quorum) return network.set(proxy_mode::drop_replies);
  for (std::size_t n = 0; n < network.addresses().size(); ++n) {
    network.set(n, proxy_mode::drop_replies);
  }
}

// A release settles an acquire that is in doubt.
task<void> lost_reply_to_acquire(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  a.set_lease(long_lease);
  lose_replies(a);
  const call_ptr attempt = co_await a.make_call(operation::acquire, soon, no_grace);
  expect_unanswered(*attempt);
  stage::expect(attempt->is_in_doubt() || !s.about().first_request_takes,
                "an acquire without a reply is not in doubt");
  if (attempt->was_refused()) {
    co_await b.must_get_lock("a refused acquire keeps other clients out");
    co_await b.give_up();
  }
  a.network().set(proxy_mode::pass);
  const call_ptr settled = co_await a.settle();
  stage::expect(settled->succeeded() || settled->was_refused(refusal::not_owner),
                "a release does not settle an acquire in doubt");
  const duration allowed = settled->succeeded() ? s.about().tolerance : s.until_freed();
  const bool has_it = co_await b.gets_lock_within(allowed);
  stage::expect(has_it, "the lock stays taken after an acquire in doubt was released");
  co_await b.give_up();
}

task<void> lost_reply_to_release(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  co_await a.take();
  lose_replies(a);
  const call_ptr released = co_await a.make_call(operation::release, soon, no_grace);
  stage::expect(released->is_in_doubt(), "a release without a reply is not in doubt");
  const bool has_it = co_await b.gets_lock_within(s.until_freed());
  stage::expect(has_it, "the lock stays taken after a release whose reply was lost");
  co_await b.give_up();
}

// The server comes back between A's deadline and the end of its grace.
task<void> nothing_starts_after_deadline(stage& s) {
  constexpr duration grace = 1s;
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  a.set_lease(long_lease);
  a.network().set(proxy_mode::cut);
  co_await a.make_call(operation::acquire, soon, no_grace);  // notices the lost connection
  a.network().set(proxy_mode::hold);
  const call_ptr attempt = a.start(operation::acquire, soon, grace);
  co_await s.l().sleep_for(soon + grace / 4);
  a.network().set(proxy_mode::pass);
  co_await a.finish(attempt, grace + s.about().tolerance);
  stage::expect(attempt->was_refused(), "an acquire starts after its deadline");
  co_await s.l().sleep_for(grace / 4);
  co_await b.must_get_lock("an acquire starts after its deadline");
  co_await b.give_up();
}

task<void> deadlines_on_silent_server(stage& s) {
  const party a = co_await s.join({.lease = s.about().lease, .is_victim = true, .clients = 2});
  const party neighbor = a.other_client(1);
  co_await a.take();
  a.network().set(proxy_mode::silent);
  co_await expect_timely_failure(neighbor, operation::acquire, 1);
  co_await expect_timely_failure(neighbor, operation::acquire, 2);  // over a new connection
  if (s.has(feature::renewable)) co_await expect_timely_failure(a, operation::renew, 0);
  co_await expect_timely_failure(a, operation::release, 0);
  const time_point began = s.l().now();
  co_await a.close();
  stage::expect(s.l().now() - began <= longest_close, "closing takes too long on a silent server");
  if (s.has(feature::session_bound)) co_await s.l().sleep_for(s.about().session_timeout);
}

task<void> setup_on_silent_server(stage& s) {
  const auto network = s.run().make_proxy();
  const std::string url = s.run().url_through(*network);
  const auto prepared = s.run().make_driver(s.about().kind, url);
  const auto fresh = s.run().make_driver(s.about().kind, url);
  co_await prepared->prepare(s.l(), s.in(patience));
  network->set(proxy_mode::silent);
  auto preparing = prepare_soon(s, *fresh);
  co_await expect_no_server(s, *network, std::move(preparing));
  auto opening = open_soon(s, *prepared);
  co_await expect_no_server(s, *network, std::move(opening));
  auto wiping = wipe_soon(s, *prepared);
  co_await expect_no_server(s, *network, std::move(wiping));
}

task<void> unreachable_server(stage& s) {
  const auto network = s.run().make_proxy();
  network->set(proxy_mode::cut);
  std::string url = s.run().url_through(*network);
  if (s.about().url_takes_password && url.find("password") == std::string::npos) {
    const auto login = url.find("://") + 3;
    const auto at = url.substr(0, url.find_first_of("/?", login)).rfind('@');
    const auto length = at == std::string::npos ? 0 : at + 1 - login;
    url.replace(login, length, std::string("somebody:") + test_password + "@");
  }
  const auto nowhere = s.run().make_driver(s.about().kind, url);
  auto preparing = prepare_soon(s, *nowhere);
  co_await expect_no_server(s, *network, std::move(preparing));
}

// A second wipe is harmless, and the run's names can be used again.
task<void> wipe_removes_locks(stage& s) {
  const party a = co_await s.join({.clients = clients_per_session});
  for (std::uint32_t n = 0; n < std::clamp(s.holders(), 1U, clients_per_session); ++n) {
    const party owner = a.other_client(n);
    co_await owner.take(3);
  }
  const party neighbor = a.other_client(1);
  co_await neighbor.take(4);
  co_await a.close();
  for (int round = 0; round < 2; ++round) {
    const auto left = co_await s.run().wipe();
    stage::expect(left.empty(), "wipe leaves data on the server");
  }
  co_await s.run().prepare();
  const party b = co_await s.join_rival();
  co_await b.must_get_lock("wipe leaves a lock on the server", 3);
  co_await b.give_up(3);
}

}  // namespace lockmark::audit::cases
