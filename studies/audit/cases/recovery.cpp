// What follows a fault: recovery from outages and lost servers, and leaks.
#include <algorithm>

#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"
#include "studies/audit/model/history.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// The first attempt of each client may only notice that its connection is gone.
sequence survives(fault_kind what) {
  sequence planned{.cast = apart(3), .steps = {take(A)}, .must_replace_session = true};
  append_under(planned, {what}, {take(B, 1)});
  append(planned, {release(B), probe(C), release(C), release(A), take(A, 1), probe(B, 1),
                   release(A), take(B), release(B)});
  return planned;
}

// Two rounds open connections and fill caches before the first count.
sequence counted_rounds(const subject& s, std::initializer_list<step> round) {
  sequence planned{.timing = s.expires_late() ? pace::lasting : pace::expiring, .cast = apart(2)};
  const auto count_after = [&](std::initializer_list<std::uint64_t> all) {
    for (const std::uint64_t rounds : all) {
      for (std::uint64_t n = 0; n < rounds; ++n) append(planned, round);
      append(planned, {{action::count, A}});
    }
  };
  count_after({2, rounds_per_count, rounds_per_count});
  append(planned, {{action::recount, A}, {action::stop_if_flat}});
  count_after({rounds_to_fill_pool, rounds_per_count});
  // A leak also stops growing when it has used up a pool.
  append(planned, {take(A), release(A)});
  return planned;
}

}  // namespace

void append_aftermath(const subject& s, sequence& to) {
  append(to, {finish(A), guard(C, to.timing == pace::roomy ? 0ms : 1ms), release(A)});
  // Only a lease can be shortened, so the others need no long watch.
  append(to, {guard(C, s.has(feature::lease) ? 0ms : 1ms), release(B)});
  // A late reply that A takes for the next one shows as a grant of this key.
  append(to, {take(C, 1), probe(A, 1), release(C), release(A)});
  append(to, {take(C), release(C), take(A), keep(A)});
  const bool outlasts = s.can_keep() && to.timing == pace::expiring;
  append(to, {guard(C, outlasts ? 0ms : 1ms), release(A), take(C), release(C)});
}

sequence reconnects(const subject&) {
  sequence planned{.cast = apart(2), .must_replace_session = true};
  append_under(planned, {.what = fault_kind::outage, .is_brief = true},
               {probe(A), probe(A), probe(A), probe(A), probe(A), probe(A)});
  append(planned, {finish(A), release(A), take(A, 1), probe(B, 1), release(A), take(A), probe(B),
                   release(A)});
  return planned;
}

sequence recovers_after_restart(const subject&) {
  return survives(fault_kind::restart);
}

sequence recovers_after_failover(const subject&) {
  return survives(fault_kind::failover);
}

sequence minority_down(const subject&) {
  sequence planned{.cast = apart(2)};
  append_under(planned, {fault_kind::minority_outage},
               {take(A), probe(B), renew(A), release(A), take(B), probe(A), release(B)});
  return planned;
}

sequence cycles_leak_nothing(const subject& s) {
  return counted_rounds(s, {take(A), renew(A), release(A)});
}

sequence refusals_leak_nothing(const subject& s) {
  if (s.cannot_try)
    return counted_rounds(s, {take(B), wait(A, 100ms), finish(A), release(B), release(A)});
  return counted_rounds(s,
                        {take(B), try_once(A), wait(A, 100ms), finish(A), release(B), release(A)});
}

// A library may keep one node or row for each key, so growth here is only a note.
sequence keys_leak_nothing(const subject& s) {
  sequence planned = counted_rounds(s, {take(A), release(A)});
  planned.fills_semaphore = false;
  planned.steps.erase(std::ranges::find(planned.steps, action::stop_if_flat, &step::what),
                      planned.steps.end());
  std::uint8_t key = 0;
  for (step& next : planned.steps) {
    if (next.what == action::take) next.key = key++;
  }
  return planned;
}

sequence waits_leak_nothing(const subject& s) {
  return counted_rounds(s, {take(B), wait(A), sleep(60ms), release(B), finish(A), release(A)});
}

// A request that is sent again must not count twice.
sequence inner_acquire_loses_reply(const subject&) {
  sequence planned{.cast = apart(2), .steps = {take(A)}};
  append_under(planned, {.what = fault_kind::lost_reply, .at = request_point{}}, {nest(A)});
  append(planned, {finish(A), probe(B), {action::leave, A}, take(B), release(B)});
  return planned;
}

sequence inner_release_loses_reply(const subject&) {
  sequence planned{.cast = apart(2), .steps = {take(A), nest(A)}};
  append_under(planned, {.what = fault_kind::lost_reply, .at = request_point{}}, {release(A)});
  append(planned, {finish(A), probe(B), release(B), {action::leave, A}, take(B), release(B)});
  return planned;
}

}  // namespace lockmark::audit::cases
