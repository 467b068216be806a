// Cases in which many clients contend at full speed.
#include <functional>

#include "harness/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// A library may poll slowly, so an external client gets a short time instead of a fixed count.
hammering stress_load(stage& s, hammering how) {
  how.connections = s.about().connections;
  how.first_key = s.run().next_keys(how.keys);
  how.holders = s.holders();
  if (s.about().is_external) {
    how.limit = 4s;
    how.grace = s.about().tolerance;
  }
  if (s.about().is_serial) {
    how.sessions *= how.clients;
    how.clients = 1;
  }
  return how;
}

// A load with doubts is repeated if the servers elected a leader meanwhile.
task<void> judge_stress(stage& s, hammering how, std::function<damage()> load) {
  const auto& elections = s.about().elections;
  damage found;
  std::function<void()> play = [&] {
    for (int tries = 0; tries < 5; ++tries) {
      const std::uint64_t before = elections ? elections() : 0;
      found = load();
      if (found.overlaps > 0 || found.doubts == 0 || !elections || elections() == before) return;
    }
  };
  co_await s.in_thread(std::move(play));
  stage::expect(found.overlaps == 0, "two clients hold the lock at the same time under contention");
  stage::expect(found.lost_holds == 0, "release refuses the holder under contention");
  // With several holders, clients can learn of their grants out of order.
  stage::expect(found.tokens_fell == 0 || !s.has(feature::fencing_token) || how.holders != 1,
                "a fencing token is not greater than the one before it");
  s.expect_convention(found.doubts == 0, "calls end in doubt without a fault");
  s.expect_convention(found.granted >= how.cycles, "the lock makes too little progress");
  if (found.granted == 0) stage::give_up("no client acquired the lock");
}

task<void> exclusive_stress(stage& s, hammering shape) {
  const hammering how = stress_load(s, shape);
  const lock_kind& kind = s.about().kind;
  driver& locks = s.run().direct(kind);
  return judge_stress(s, how, [&locks, &kind, how] { return hammer(locks, kind, how); });
}

task<void> mixed_stress(stage& s, hammering shape) {
  hammering how = stress_load(s, shape);
  how.holders = s.has(feature::shared) ? s.holders() : 0;
  hammering half = how;
  half.cycles /= 2;
  const two_halves both{s.run().direct(s.reader_kind()), s.reader_kind(),
                        s.run().direct(s.writer_kind()), s.writer_kind()};
  return judge_stress(s, how, [both, half] { return hammer(both, half); });
}

task<void> count_commits(stage& s, hammering shape) {
  const hammering how = stress_load(s, shape);
  driver& locks = s.run().direct(s.about().kind);
  damage found;
  std::function<void()> play = [&] { found = hammer(locks, s.about().kind, how); };
  co_await s.in_thread(std::move(play));
  const auto commits = co_await locks.commits(s.l(), s.in(patience));
  std::uint64_t stored = 0;
  for (std::uint32_t key = 0; key < how.keys; ++key) stored += commits.at(how.first_key + key);
  stage::expect(stored >= found.granted, "an acknowledged commit is lost");
  stage::expect(stored <= found.granted + found.doubts, "a refused commit is stored");
  stage::expect(found.granted >= how.cycles && found.lost_holds == 0, "commits do not succeed");
}

}  // namespace

task<void> stress(stage& s) {
  return exclusive_stress(s, {});
}

task<void> stress_on_two_threads(stage& s) {
  return exclusive_stress(s, {.threads = 2, .sessions = 1, .keys = 2});
}

task<void> read_write_stress(stage& s) {
  return mixed_stress(s, {});
}

task<void> read_write_stress_on_two_threads(stage& s) {
  return mixed_stress(s, {.threads = 2, .keys = 2});
}

task<void> commits_are_counted(stage& s) {
  return count_commits(s, {});
}

task<void> commits_are_counted_on_two_threads(stage& s) {
  return count_commits(s, {.threads = 2, .sessions = 1, .keys = 2});
}

}  // namespace lockmark::audit::cases
