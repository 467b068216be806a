// Locks with several holders: semaphores and read-write locks.
#include <algorithm>
#include <vector>

#include "harness/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t many_readers = 2 * clients_per_session;
constexpr const char* reader_beside_writer = "a reader gets the lock while a writer holds it";
constexpr const char* writer_beside_reader = "a writer gets the lock while a reader holds it";
constexpr const char* readers_do_not_share = "clients that may share the lock exclude each other";

task<std::vector<party>> join_readers(stage& s, std::uint32_t count) {
  std::vector<party> all;
  for (std::uint32_t n = 0; n < count; ++n) {
    const std::uint32_t client = n % clients_per_session;
    if (client == 0) {
      const party first = co_await s.join_reader({.clients = clients_per_session});
      all.push_back(first);
    } else {
      all.push_back(all[n - client].other_client(client));
    }
  }
  co_return all;
}

// Holds the lock until all readers hold it.
task<void> meet_other_readers(party who, std::uint32_t& inside, time_point& first_at) {
  const bool has_it = co_await who.tries_for(patience, patience);
  stage::expect(has_it, "waiting readers are not all woken when the writer releases");
  if (inside++ == 0) first_at = who.last_call().ended;
  std::function<bool()> all_are_inside = [&inside] { return inside == many_readers; };
  co_await who.on().wait_for(std::move(all_are_inside), patience + 1s);
  co_await who.give_up();
}

}  // namespace

task<void> holders_share(stage& s) {
  const bool is_limited = s.has(feature::shared) && s.holders() != 0;
  const std::uint32_t places = is_limited ? std::min(s.holders(), many_readers) : many_readers;
  const auto owners = co_await join_readers(s, places);
  for (int round = 0; round < 2; ++round) {
    for (const party& p : owners) co_await p.must_get_lock(readers_do_not_share);
    for (const party& p : owners) co_await p.give_up();
  }
}

// A release makes room for exactly one more holder.
task<void> holders_are_limited(stage& s) {
  constexpr const char* too_many = "a semaphore admits more holders than it has permits";
  constexpr const char* too_few = "a semaphore admits fewer holders than it has permits";
  const auto owners = co_await join_readers(s, s.holders());
  const party extra = co_await s.join({.clients = 2});
  const party second_extra = extra.other_client(1);
  for (int round = 0; round < 2; ++round) {
    for (const party& p : owners) co_await p.must_get_lock(too_few);
    co_await extra.must_be_kept_out(too_many);
    co_await owners.front().give_up();
    co_await extra.must_get_lock(too_few);
    co_await owners.front().must_be_kept_out(too_many);
    co_await second_extra.must_be_kept_out(too_many);
    co_await extra.give_up();
    for (std::size_t n = 1; n < owners.size(); ++n) co_await owners[n].give_up();
  }
}

task<void> readers_keep_writer_out(stage& s) {
  const party one = co_await s.join_reader();
  const party two = co_await s.join_reader();
  const party writer = co_await s.join_writer();
  co_await one.take();
  co_await writer.must_be_kept_out(writer_beside_reader);
  co_await two.must_get_lock(readers_do_not_share);
  co_await one.give_up();
  co_await writer.must_be_kept_out(writer_beside_reader);
  co_await two.give_up();
  co_await writer.must_get_lock("a writer stays blocked after the last reader has released");
  co_await writer.give_up();
}

task<void> writer_keeps_readers_out(stage& s) {
  const party one = co_await s.join_reader();
  const party two = co_await s.join_reader();
  const party writer = co_await s.join_writer();
  const party other_writer = co_await s.join_writer();
  co_await writer.take();
  co_await one.must_be_kept_out(reader_beside_writer);
  co_await two.must_be_kept_out(reader_beside_writer);
  co_await other_writer.must_be_kept_out();
  co_await writer.give_up();
  co_await one.must_get_lock("a reader stays blocked after the writer has released");
  co_await two.must_get_lock(readers_do_not_share);
  co_await one.give_up();
  co_await two.give_up();
}

task<void> readers_after_writer(stage& s) {
  const auto readers = co_await join_readers(s, many_readers);
  const party writer = co_await s.join_writer();
  co_await writer.take();
  std::uint32_t inside = 0;
  time_point first_at{};
  time_point released_at{};
  scope everybody{s.l()};
  for (const party& r : readers) everybody.spawn(meet_other_readers(r, inside, first_at));
  everybody.spawn(give_up_later(writer, 60ms, released_at));
  co_await everybody.join();
  stage::expect(first_at >= released_at, reader_beside_writer);
  stage::expect(first_at - released_at <= s.about().tolerance,
                "waiting readers are not woken when the writer releases");
  co_await writer.must_get_lock("a writer stays blocked after the last reader has released");
  co_await writer.give_up();
}

task<void> reader_outlives_other_reader(stage& s) {
  const party lasting = co_await s.join_reader();
  const party brief = co_await s.join_reader(s.short_lived());
  const party writer = co_await s.join_writer();
  co_await lasting.take();
  co_await brief.take();
  co_await s.l().sleep_for(brief.lease() * 3 / 2);
  co_await writer.must_be_kept_out("a reader with a short lease ends the lease of another reader");
}

task<void> readers_after_lost_writer(stage& s) {
  const features of_writer = s.writer_kind().has;
  const party reader = co_await s.join_reader();
  if (of_writer.has(feature::lease) && !s.about().renews_itself) {
    const party writer = co_await s.join_writer(s.short_lived());
    co_await take_over(writer, reader);
    const call& grant_to_writer = writer.last_call();
    const time_point earliest = s.about().is_external ? grant_to_writer.began + writer.lease() / 2
                                                      : grant_to_writer.granted().valid_until - 5ms;
    stage::expect(reader.last_call().ended >= earliest, reader_beside_writer);
    co_await reader.give_up();
  }
  if (of_writer.has(feature::session_bound)) {
    const party writer =
        co_await s.join_writer(s.about().is_external ? s.short_lived_victim() : role{});
    co_await writer.take();
    co_await writer.close();
    const duration allowed = s.about().is_external ? s.until_freed() : s.about().tolerance;
    const bool has_it = co_await reader.gets_lock_within(allowed);
    stage::expect(has_it, "a writer whose session has ended still blocks readers");
    co_await reader.give_up();
  }
}

}  // namespace lockmark::audit::cases
