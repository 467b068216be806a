// Locks that a majority of independent servers grants. Leases are long, so none expires.
#include "studies/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

constexpr const char* blocks_after_refusal = "a refused acquire keeps other clients out";

std::size_t minority_of(const party& victim) {
  return (victim.network().addresses().size() - 1) / 2;
}

void set_first_servers(const party& victim, std::size_t count, proxy_mode mode) {
  victim.on().note(victim, std::to_string(count) + " servers become unreachable");
  victim.set_network(mode, count);
}

task<void> settle_and_hand_over(party a, party b) {
  a.set_network(proxy_mode::pass);
  co_await a.settle();
  co_await expect_lock(b, "the lock stays taken after its release");
  co_await b.give_up();
}

task<void> acquire_without_majority(party a, party b, proxy_mode mode) {
  set_first_servers(a, minority_of(a) + 1, mode);
  const call_ptr attempt = co_await a.make_call(operation::acquire, soon, no_grace);
  expect_unanswered(*attempt);
  if (attempt->was_refused()) {
    co_await expect_lock(b, blocks_after_refusal);
    co_await b.give_up();
  }
  co_await settle_and_hand_over(a, b);
}

}  // namespace

task<void> majority_down(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const party b = co_await s.join();
  co_await acquire_without_majority(a, b, proxy_mode::cut);
  co_await a.take();
  set_first_servers(a, minority_of(a) + 1, proxy_mode::cut);
  const call_ptr released = co_await a.make_call(operation::release, soon, no_grace);
  expect_unanswered(*released);
  co_await settle_and_hand_over(a, b);
}

task<void> minority_loses_replies(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const party b = co_await s.join();
  set_first_servers(a, minority_of(a), proxy_mode::drop_replies);
  const call_ptr attempt = co_await a.make_call(operation::acquire, patience, no_grace);
  stage::expect(attempt->succeeded(), "acquire fails although a majority of the servers replies");
  co_await b.tries_for(0s, soon);
  co_await a.give_up();
  co_await expect_lock(b, "the lock stays taken after its release");
  co_await b.give_up();
}

task<void> majority_loses_replies(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const party b = co_await s.join();
  co_await acquire_without_majority(a, b, proxy_mode::drop_replies);
}

}  // namespace lockmark::audit::cases
