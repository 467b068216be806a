// The rules of harness/api/driver.hpp that go beyond the lock contract. Only for built-in locks.
#include <algorithm>

#include "studies/audit/cases/cases.hpp"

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
  const std::size_t servers = victim.network().addresses().size();
  victim.set_network(proxy_mode::drop_replies,
                     victim.on().about().quorum ? std::optional{servers} : std::nullopt);
}

task<void> expect_lock(party who, const char* finding, duration within, std::uint32_t key) {
  const bool has_it =
      co_await who.tries_for(within > 0s ? within : who.on().about().tolerance, 1s, key);
  stage::expect(has_it, finding);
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
    co_await expect_lock(b, "a refused acquire keeps other clients out");
    co_await b.give_up();
  }
  a.set_network(proxy_mode::pass);
  const call_ptr settled = co_await a.settle();
  stage::expect(settled->succeeded() || settled->was_refused(refusal::not_owner),
                "a release does not settle an acquire in doubt");
  const duration allowed = settled->succeeded() ? s.about().tolerance : s.until_freed();
  co_await expect_lock(b, "the lock stays taken after an acquire in doubt was released", allowed);
  co_await b.give_up();
}

task<void> lost_reply_to_release(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  co_await a.take();
  lose_replies(a);
  const call_ptr released = co_await a.make_call(operation::release, soon, no_grace);
  stage::expect(released->is_in_doubt(), "a release without a reply is not in doubt");
  co_await expect_lock(b, "the lock stays taken after a release whose reply was lost",
                       s.until_freed());
  co_await b.give_up();
}

// The server comes back between A's deadline and the end of its grace.
task<void> nothing_starts_after_deadline(stage& s) {
  constexpr duration grace = 1s;
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  a.set_lease(long_lease);
  a.set_network(proxy_mode::cut);
  co_await a.make_call(operation::acquire, soon, no_grace);  // notices the lost connection
  a.set_network(proxy_mode::hold);
  const call_ptr attempt = a.start(operation::acquire, soon, grace);
  co_await s.l().sleep_for(soon + grace / 4);
  a.set_network(proxy_mode::pass);
  co_await a.finish(attempt, grace + s.about().tolerance);
  stage::expect(attempt->was_refused(), "an acquire starts after its deadline");
  co_await s.l().sleep_for(grace / 4);
  co_await expect_lock(b, "an acquire starts after its deadline");
  co_await b.give_up();
}

task<void> deadlines_on_silent_server(stage& s) {
  const party a = co_await s.join({.lease = s.about().lease, .is_victim = true, .clients = 2});
  const party neighbor = a.other_client(1);
  co_await a.take();
  a.set_network(proxy_mode::silent);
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
  s.notes()->events = {};  // the tokens start again
  const party b = co_await s.join_rival();
  co_await expect_lock(b, "wipe leaves a lock on the server", {}, 3);
  co_await b.give_up(3);
}

task<void> tries_once(stage& s) {
  const party a = co_await s.join_rival();
  const party b = co_await s.join();
  co_await a.take();
  const call_ptr refused = b.start(operation::acquire, patience, no_grace);
  co_await b.finish(refused, s.about().tolerance);
  stage::expect(refused->was_refused(refusal::busy), "a polling lock does not return at once");
  co_await a.give_up();
}

task<void> close_frees(stage& s) {
  const party a = co_await s.join({.clients = 2});
  const party b = co_await s.join_rival();
  const party neighbor = a.other_client(1);
  co_await a.take(0);
  co_await neighbor.take(1);
  stage::expect(a.process().open->alive(), "a working session reports that it is lost");
  co_await a.close();
  for (std::uint32_t key = 0; key < 2; ++key) {
    co_await expect_lock(b, "closing a session does not free its locks", {}, key);
    co_await b.give_up(key);
  }
}

task<void> close_frees_writer(stage& s) {
  const party writer = co_await s.join({.uses = side::writer});
  const party reader = co_await s.join({.uses = side::reader});
  co_await writer.take();
  co_await writer.close();
  co_await expect_lock(reader, "a writer whose session has ended still blocks readers");
  co_await reader.give_up();
}

task<void> lost_connection_frees(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  co_await a.take();
  a.set_network(proxy_mode::cut);
  co_await expect_lock(b, "the lock of a lost session stays taken", s.until_freed());
  const call_ptr late = co_await a.make_call(operation::release, soon, no_grace);
  stage::expect(!late->succeeded(), "release reports success without a server");
  stage::expect(!a.process().open->alive(), "a lost session reports that it is alive");
  a.set_network(proxy_mode::pass);
  const call_ptr settled = co_await a.settle();
  stage::expect(settled->was_refused(refusal::not_owner), "a late release is not refused");
  // A must be connected to the same server as B before it can be kept out.
  co_await a.take(1);
  co_await a.give_up(1);
  co_await a.tries_for(0s, soon);
  co_await b.give_up();
}

task<void> outage_is_reported(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  // A cluster's client connects to a key's node on first use, and that is not a reconnect.
  co_await a.take(1);
  co_await a.give_up(1);
  a.set_network(proxy_mode::cut);
  for (int n = 0; n < 2; ++n) co_await expect_timely_failure(a, operation::acquire, 0);
  a.set_network(proxy_mode::pass);
  co_await a.settle();
  co_await expect_lock(a, "the client does not reconnect", s.about().session_timeout + patience, 1);
  stage::expect(a.process().open->alive(), "a working session reports that it is lost");
  stage::expect(a.process().open->sent().reconnects > 0, "the reconnect is not counted");
  co_await a.give_up(1);
}

// A built-in lock takes its lease from each call.
task<void> leases_are_separate(stage& s) {
  const party lasting = co_await s.join({.uses = side::reader});
  const party brief = co_await s.join(s.short_lived(side::reader));
  const party writer = co_await s.join({.uses = side::writer});
  co_await lasting.take();
  co_await brief.take();
  co_await s.l().sleep_for(brief.lease() * 3 / 2);
  co_await writer.tries_for(0s, soon);
}

}  // namespace lockmark::audit::cases
