// Locks with several holders: semaphores and read-write locks.
#include "studies/audit/cases/cases.hpp"
#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

constexpr std::uint8_t many_readers = 2 * clients_per_session;

// A and B read, and C and D write.
sequence readers_and_writers(std::vector<step> steps, pace timing = pace::lasting) {
  return {.timing = timing,
          .cast = {{side::reader, 0}, {side::reader, 1}, {side::writer, 2}, {side::writer, 3}},
          .steps = std::move(steps),
          .fills_semaphore = false};
}

void append_for_all(sequence& to, action what, std::uint32_t first, std::uint32_t count) {
  for (std::uint32_t n = 0; n < count; ++n) {
    to.steps.push_back({what, static_cast<std::uint8_t>(first + n)});
  }
}

}  // namespace

sequence holders_share(const subject& s) {
  const std::uint32_t permits = s.has(feature::shared) ? most_holders(s) : 0;
  const std::uint32_t count =
      permits == 0 ? many_readers : std::min<std::uint32_t>(permits, many_readers);
  sequence planned{.fills_semaphore = false};
  add_clients(planned, side::reader, count);
  for (int round = 0; round < 2; ++round) {
    append_for_all(planned, action::take, 0, count);
    append_for_all(planned, action::release, 0, count);
  }
  return planned;
}

// The other permits are taken. A release makes room for exactly one more holder.
sequence holders_are_limited(const subject&) {
  sequence planned{.cast = {{side::own, 0}, {side::own, 1}, {side::own, 1}}};
  for (int round = 0; round < 2; ++round) {
    append(planned, {take(A), probe(B), release(A), take(B), probe(A), probe(C), release(B)});
  }
  return planned;
}

sequence readers_keep_writer_out(const subject&) {
  return readers_and_writers(
      {take(A), take(B), probe(C), release(A), probe(C), release(B), take(C), release(C)});
}

sequence writer_keeps_readers_out(const subject&) {
  return readers_and_writers({take(C), probe(A), probe(B), probe(D), release(C), take(A), take(B),
                              release(A), release(B)});
}

sequence readers_after_writer(const subject& s) {
  sequence planned{.cast = {{side::writer, 0}}, .steps = {take(A)}, .fills_semaphore = false};
  const std::uint8_t first = add_clients(planned, side::reader, many_readers);
  append_for_all(planned, action::wait, first, many_readers);
  append(planned, {sleep(s.is_external ? 2 * a_moment : 100ms), release(A)});
  append_for_all(planned, action::finish, first, many_readers);
  append_for_all(planned, action::release, first, many_readers);
  append(planned, {take(A), release(A)});
  return planned;
}

// The first reader's lease ends while the second still holds the lock.
sequence reader_outlives_other_reader(const subject& s) {
  return readers_and_writers({take(A), sleep(s.lease * 3 / 5), take(B), guard(C)}, pace::expiring);
}

sequence readers_after_lost_writer(const subject& s) {
  if (s.has_fixed_lease())
    return readers_and_writers({take(C), take(A), release(A)}, pace::expiring);
  return readers_and_writers({take(C), {action::close, C}, take(A), release(A)}, pace::expiring);
}

sequence reader_outlasts_leases(const subject& s) {
  const duration span = 2 * time_to_outlast(contract_of(s, pace::expiring));
  return readers_and_writers({take(A), keep(A), take(B), keep(B), release(A), guard(C, span),
                              release(B), take(C), release(C)},
                             pace::expiring);
}

// A resumes with a place in the queue that has expired. Explored faults strike only one side of the
// lock, and a reader often has its own code for this.
sequence waiting_reader_paused(const subject& s) {
  const duration timeout = time_to_outlast(contract_of(s, pace::expiring)) + 2 * s.tolerance + 2s;
  sequence planned =
      readers_and_writers({take(C), keep(C), wait(A, timeout), sleep()}, pace::expiring);
  append_under(planned, {fault_kind::pause}, {sleep(), release(C)});
  append(planned, {finish(A), probe(D), release(A), release(D), take(D), release(D)});
  return planned;
}

sequence readers_and_writers_queue(const subject&) {
  return readers_and_writers({take(C), visit(A, 100ms), sleep(200ms), visit(D, 100ms), sleep(200ms),
                              visit(B, 100ms), sleep(200ms), release(C), finish(A), finish(D),
                              finish(B), finish(A), finish(D)});
}

// B may have to wait behind the writer, but not after the writer has given up.
sequence writer_times_out(const subject&) {
  return readers_and_writers({take(A), wait(C, 700ms), sleep(200ms), wait(B), finish(C), finish(B),
                              release(A), probe(D), release(B), take(D), release(D)});
}

}  // namespace lockmark::audit::cases
