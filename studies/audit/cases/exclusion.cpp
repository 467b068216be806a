// Exclusion, ownership, reentrancy and fencing tokens, without faults.
#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

sequence exclusion_between_processes(const subject&) {
  return {
      .cast = apart(2),
      .steps = {take(A), probe(B), release(A), take(B), probe(A), release(B), take(A), release(A)}};
}

// A refused neighbor must not weaken the hold.
sequence exclusion_within_a_process(const subject&) {
  return {.cast = neighbors(),
          .steps = {take(A), probe(B), probe(C), release(A), take(B), probe(A), release(B)}};
}

// Eight owners hold eight keys at once, and then one owner acquires many keys in turn.
sequence independent_keys(const subject&) {
  constexpr std::uint8_t at_once = 2 * clients_per_session;
  sequence planned{.fills_semaphore = false};
  add_clients(planned, side::own, at_once);
  for (std::uint8_t n = 0; n < at_once; ++n) append(planned, {take(n, n)});
  for (std::uint8_t n = 0; n < at_once; ++n) append(planned, {release(n)});
  for (std::uint8_t key = 0; key < 5 * at_once; ++key) append(planned, {take(A, key), release(A)});
  return planned;
}

// Both clients first use each key alone. Then they repeat that while the other key is in use.
sequence isolated_keys(const subject&) {
  sequence planned{.cast = {{side::rival, 0}, {side::rival, 1}}, .compares_keys = true};
  append(planned, {take(A), release(A), take(B), release(B)});
  append(planned, {take(A, 1), release(A), take(B, 1), release(B), take(A, 1), release(A)});
  append(planned, {take(A), take(B, 1), release(A), release(B)});
  append(planned, {take(A), probe(B), take(B, 1), renew(B), release(B), probe(B), release(A)});
  return planned;
}

// B and D have held the lock before, so that an adapter has a handle to call the library with.
sequence release_by_stranger(const subject&) {
  return {.cast = {{side::own, 0}, {side::own, 0}, {side::rival, 1}, {side::own, 2}},
          .steps = {take(B),
                    release(B),
                    take(D),
                    release(D),
                    take(A),
                    {action::release_again, D},
                    {action::release_again, B},
                    probe(C),
                    release(A)}};
}

sequence release_of_free_key(const subject&) {
  return {.cast = apart(1),
          .steps = {{action::release_again, A}, take(A), release(A), {action::release_again, A}}};
}

sequence nested_acquires(const subject&) {
  return {.cast = neighbors(),
          .steps = {take(A),
                    nest(A),
                    nest(A),
                    probe(B),
                    release(B),
                    probe(C),
                    release(A),
                    probe(C),
                    release(A),
                    probe(C),
                    release(A),
                    take(C),
                    {action::release_again, A},
                    probe(B),
                    release(C)}};
}

sequence no_nested_acquires(const subject&) {
  return {.cast = apart(2),
          .steps = {take(A), {action::retake, A}, release(A), take(B), release(B)}};
}

sequence tokens_increase(const subject&) {
  sequence planned{.cast = {{side::own, 0}, {side::own, 1}}, .fills_semaphore = false};
  for (const std::uint8_t who : {A, B, A, A, B, B, A}) append(planned, {take(who), release(who)});
  return planned;
}

sequence tokens_after_idle_time(const subject&) {
  return {.timing = pace::expiring,
          .cast = {{side::own, 0}, {side::own, 1}},
          .steps = {take(A),
                    release(A),
                    take(A),
                    release(A),
                    {action::outlast},
                    {action::outlast},
                    take(B),
                    release(B)},
          .fills_semaphore = false};
}

}  // namespace lockmark::audit::cases
