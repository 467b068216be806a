// Random histories are checked twice: in full, and from sources that drop keys at different times.
#include <gtest/gtest.h>

#include <deque>

#include "harness/base/stats/random.hpp"
#include "harness/measure/attempt_log.hpp"
#include "harness/measure/history_reader.hpp"

namespace lockmark::run {
namespace {

constexpr std::uint32_t sampling_sources = 4;  // with one client each
constexpr std::int64_t sampling_ms = 1'000'000;
constexpr std::int64_t sampling_end_ns = 5000 * sampling_ms;

// Clients wait for one of the keys in use, and sometimes give up. Nothing is granted from 3.0 s to
// 3.2 s. A broken lock sometimes does not wait for the holder.
std::vector<check::event> random_lock_history(std::uint64_t seed, bool is_broken) {
  using enum check::event_kind;
  stats::random_source random(seed);
  const auto below = [&](std::int64_t n) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(n)));
  };
  std::vector<check::event> all;
  std::array<std::int64_t, sampling_sources> idle_ns{};
  std::array<std::int64_t, 16> free_ns{};
  std::uint64_t token = 0;
  while (std::ranges::min(idle_ns) < sampling_end_ns - (100 * sampling_ms)) {
    const auto client =
        static_cast<std::uint32_t>(std::ranges::min_element(idle_ns) - idle_ns.begin());
    const auto key = static_cast<std::uint32_t>(below(free_ns.size()));
    std::int64_t at_ns = idle_ns[client] + 1 + below(100'000);
    all.push_back({at_ns, 50, key, client, began});
    if (!is_broken || below(4) != 0) at_ns = std::max(at_ns, free_ns[key]);
    at_ns += 1 + below(100'000);
    if (at_ns > 3000 * sampling_ms) at_ns = std::max(at_ns, (3200 * sampling_ms) + client);
    if (below(20) == 0 && at_ns < 2900 * sampling_ms) {
      all.push_back(
          {at_ns, static_cast<std::uint64_t>(check::answer::refused), key, client, ended});
    } else {
      all.push_back({at_ns, ++token, key, client, granted});
      at_ns += 10 + below(sampling_ms);
      all.push_back({at_ns, token, key, client, released, true});
      free_ns[key] = std::max(free_ns[key], at_ns);
    }
    idle_ns[client] = at_ns;
  }
  std::ranges::stable_sort(all, check::before);
  return all;
}

struct sampled_check {
  findings found;
  check::key_sample sample;
  std::array<std::int64_t, 2> attempts_by_half{};
};

// Each source lowers its own limit at random times, down to `least_limit`.
sampled_check check_history(const std::vector<check::event>& history, std::uint64_t keys,
                            std::optional<std::uint64_t> least_limit, std::uint64_t seed = 0) {
  std::array<window, sampling_sources + 1> windows;
  for (window& w : windows) {
    w.start_ns = 500 * sampling_ms;
    w.end_ns = 4500 * sampling_ms;
  }
  std::array<check::journal, sampling_sources> journals;
  std::array<attempt_log::client, sampling_sources> clients;
  std::deque<attempt_log> logs;
  std::vector<check::journal*> sources(sampling_sources);
  const attempt_log::shape logged{.keys = keys, .clients = sampling_sources, .has_stages = true};
  for (std::uint32_t n = 0; n < sampling_sources; ++n) {
    logs.emplace_back(journals[n], windows[n], logged).start();
    sources[n] = &journals[n];
  }
  sampled_check result;
  history_checker::shape shape;
  shape.keys = keys;
  shape.clients = shape.competitors = sampling_sources;
  shape.lock_has = {feature::fencing_token};
  shape.on_attempt = [&](const finished_attempt& a) {
    result.attempts_by_half.at(a.due_ns < 2000 * sampling_ms ? 0 : 1) += a.count;
  };
  history_reader reader(sources, shape, windows.back(), {});
  stats::random_source random(seed);
  for (const check::event& e : history) {
    if (least_limit && random.below(1500) == 0) {
      windows[e.client].sample.lower(std::max(*least_limit, random.below(2) * random.below(keys)));
    }
    logs[e.client].note(clients[e.client], e);
    if (random.below(500) != 0) continue;
    journals[e.client].publish(e.at_ns);
    reader.checker().add(logs[e.client].report());
    reader.read();
  }
  for (std::uint32_t n = 0; n < sampling_sources; ++n) {
    journals[n].publish(window::never);
    reader.checker().add(logs[n].report());
  }
  reader.read();
  reader.checker().finish(sampling_end_ns);
  result.found = reader.checker().result();
  result.sample = reader.checker().sample();
  return result;
}

void expect_same_totals(const sampled_check& part, const sampled_check& whole) {
  EXPECT_EQ(part.found.grants, whole.found.grants);
  EXPECT_EQ(part.found.grants_by_client, whole.found.grants_by_client);
  EXPECT_EQ(part.found.clients_in_flight, whole.found.clients_in_flight);
  EXPECT_EQ(part.found.longest_gap_ns, whole.found.longest_gap_ns);
  EXPECT_EQ(part.found.gap_began_ns, whole.found.gap_began_ns);
  EXPECT_EQ(part.found.fairness.longest_wait_ns(), whole.found.fairness.longest_wait_ns());
  const auto& some = part.found.clients;
  const auto& all = whole.found.clients;
  if (!some.lowest_success || !all.lowest_success || !some.highest_p99 || !all.highest_p99) {
    FAIL() << "the results of the worst clients are missing";
  }
  EXPECT_EQ(some.lowest_success->attempts, all.lowest_success->attempts);
  EXPECT_EQ(some.lowest_success->granted, all.lowest_success->granted);
  EXPECT_EQ(some.highest_p99->value, all.highest_p99->value);
  EXPECT_EQ(part.attempts_by_half, whole.attempts_by_half);
  EXPECT_EQ(part.found.coverage.checked_grants + part.found.coverage.unchecked_grants,
            whole.found.coverage.checked_grants);
}

TEST(sampled_keys, a_correct_lock_has_no_findings_and_the_same_totals) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    const std::uint64_t keys = seed % 2 == 0 ? 16 : 20'000;
    const auto history = random_lock_history(seed, false);
    const sampled_check whole = check_history(history, keys, std::nullopt);
    const sampled_check part = check_history(history, keys, seed % 3 * keys / 4, seed);
    ASSERT_FALSE(whole.found.coverage.is_partial());
    ASSERT_GT(part.found.coverage.unchecked_grants, 0U);
    EXPECT_EQ(part.found.certain_violations + part.found.possible_violations, 0U);
    EXPECT_EQ(part.found.stale_tokens, 0U);
    EXPECT_TRUE(part.found.suspects.empty());
    EXPECT_GT(whole.found.longest_gap_ns, 190 * sampling_ms);
    expect_same_totals(part, whole);
  }
}

TEST(sampled_keys, every_violation_on_a_remaining_key_is_found) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    auto history = random_lock_history(seed, true);
    const sampled_check part = check_history(history, 16, 5, seed);
    const sampled_check whole = check_history(history, 16, std::nullopt);
    std::erase_if(history, [&](const check::event& e) { return !part.sample.keeps(e.key); });
    const sampled_check remaining = check_history(history, 16, std::nullopt);
    const auto is_in = [](const sampled_check& all) {
      return [&all](const check::overlap& o) {
        return std::ranges::count(all.found.overlaps, o.at_ns, &check::overlap::at_ns) > 0;
      };
    };
    ASSERT_GT(remaining.found.certain_violations, 10U);
    EXPECT_TRUE(std::ranges::all_of(remaining.found.overlaps, is_in(part)));
    EXPECT_TRUE(std::ranges::all_of(part.found.overlaps, is_in(whole)));
    EXPECT_LT(part.found.certain_violations, whole.found.certain_violations);
  }
}

TEST(sampled_keys, unchecked_keys_are_still_cleaned_up) {
  check::journal journal;
  window measured;
  measured.sample.lower(0);
  attempt_log log(journal, measured, {.keys = 1'000'000});
  log.start();
  attempt_log::client c;
  log.note(c, {10, 0, 7, 0, check::event_kind::began});
  log.note(c, {20, 0, 7, 0, check::event_kind::granted});
  log.note(c, {30, 0, 7, 0, check::event_kind::released});
  log.note(c, {40, 0, 8, 0, check::event_kind::began});
  log.note(c, {50, 2, 8, 0, check::event_kind::ended});
  EXPECT_EQ(journal.unread(), 1U) << "only the change of the sample";
  key_set dirty;
  history_checker::shape shape;
  shape.keys = 1'000'000;
  shape.dirty = &dirty;
  history_checker(shape, measured).add(log.report());
  EXPECT_EQ(dirty.batch(0, 10), std::vector<std::uint32_t>{8});
}

// The grant that cleared the key is missing.
TEST(sampled_keys, a_dropped_key_is_not_suspected_of_being_stuck) {
  for (const bool is_dropped : {false, true}) {
    const window measured;
    history_checker checker({.keys = 2, .clients = 2, .lock_has = {}}, measured);
    checker.see({10, 0, 1, 0, check::event_kind::began});
    checker.see({20, 2, 1, 0, check::event_kind::ended});
    if (is_dropped) checker.see({30, 1, 0, 1, check::event_kind::narrowed});
    checker.finish(40);
    EXPECT_EQ(checker.result().suspects.empty(), is_dropped);
  }
}

// A paused participant blocks the merging of all other events.
TEST(sampled_keys, a_silent_source_does_not_let_the_backlog_grow) {
  check::journal busy, silent;
  window measured;
  simulated_clock clock;
  history_reader reader({&busy, &silent}, {.keys = 100, .clients = 2, .lock_has = {}}, measured,
                        {.now = [&] { return clock.now(); }, .backlog_events = 10'000});
  attempt_log log(busy, measured, {.keys = 100, .clients = 2});
  log.start();
  attempt_log::client c;
  for (std::uint32_t n = 0; n < 200'000; ++n) {
    clock.advance(std::chrono::milliseconds{1});
    log.note(c, {to_ns(clock.now()), 0, n % 100, 0, check::event_kind::began});
    log.note(c, {to_ns(clock.now()), 1, n % 100, 0, check::event_kind::ended});
    if (n % 100 != 0) continue;
    busy.publish(to_ns(clock.now()));
    reader.read();
  }
  EXPECT_LT(busy.unread(), 11'000U);
}

}  // namespace
}  // namespace lockmark::run
