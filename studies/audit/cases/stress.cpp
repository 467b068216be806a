// Cases in which many clients contend at full speed.
#include <algorithm>
#include <functional>

#include "studies/audit/cases/cases.hpp"
#include "studies/audit/model/exceptions.hpp"
#include "studies/audit/stage/contention.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// A library may poll slowly, so an external client gets a short time instead of a fixed count.
contention stress_load(stage& s, contention how) {
  how.connections = s.about().connections;
  how.lease = lease_at(s.about(), pace::lasting);
  how.first_key = s.run().next_keys(how.keys);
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

task<void> play_load(stage& s, std::function<void()> load) {
  try {
    co_await s.in_thread(std::move(load));
  } catch (const failed_session& e) {
    if (s.about().is_external && !s.run().is_stopping())
      s.adopt({.calls = {{.error = e.what(), .has_crashed = true}}});
    throw;
  }
  if (s.run().is_stopping()) stage::give_up("the audit was stopped");
}

// A load with errors is repeated if the servers elected a leader meanwhile.
task<void> run_stress(stage& s, contention how, std::vector<contender> sides) {
  const auto& elections = s.about().elections;
  const lock_contract lock = contract_of(s.about(), pace::lasting);
  history made;
  std::function<void()> play = [&] {
    for (int tries = 0; tries < 5; ++tries) {
      const std::uint64_t before = elections ? elections() : 0;
      made = contend(sides, how);
      const judgement found = check_safety(lock, made);
      if (!found.violations.empty() || found.doubt.empty()) return;
      if (!elections || elections() == before) return;
    }
  };
  co_await play_load(s, std::move(play));
  const std::uint64_t cycles = completed_cycles(made);
  const bool has_errors = std::ranges::any_of(made.calls, &call_record::failed);
  // Under contention, a library's reply may come too late.
  if (s.about().is_external) {
    std::erase_if(made.calls, [](const call_record& c) {
      return c.what == operation::acquire && c.failed() && !is_programming_error(c.error) &&
             !is_transaction_conflict(c.error) &&
             (c.error.empty() || c.ended - c.began >= c.wait * 9 / 10);
    });
  }
  s.adopt(std::move(made));
  if (!s.about().is_external) {
    stage::expect(!has_errors, "calls fail without a fault");
    stage::expect(cycles >= how.cycles * sides.size(), "the lock makes too little progress");
  }
  if (cycles == 0) stage::give_up("no client acquired and released the lock");
}

contender contender_for(stage& s, side uses) {
  const lock_kind& kind = s.kind_for(uses);
  const bool is_reader = &kind == &s.about().reader;
  return {&s.run().direct(kind), is_reader || (&kind == &s.about().kind && s.has(feature::shared)),
          is_reader};
}

task<void> exclusive_stress(stage& s, contention shape) {
  return run_stress(s, stress_load(s, shape), {contender_for(s, side::own)});
}

task<void> mixed_stress(stage& s, contention shape) {
  shape.cycles /= 2;
  return run_stress(s, stress_load(s, shape),
                    {contender_for(s, side::reader), contender_for(s, side::writer)});
}

task<void> count_commits(stage& s, contention shape) {
  const contention how = stress_load(s, shape);
  driver& locks = s.run().direct(s.about().kind);
  history made;
  std::function<void()> play = [&] { made = contend({{&locks, true}}, how); };
  co_await play_load(s, std::move(play));
  const auto commits = co_await locks.commits(s.l(), s.in(patience));
  std::uint64_t stored = 0;
  for (std::uint32_t key = 0; key < how.keys; ++key) stored += commits.at(how.first_key + key);
  const std::uint64_t acknowledged = completed_cycles(made);
  const auto count = [&made](reply got) {
    return static_cast<std::uint64_t>(std::ranges::count(made.calls, got, &call_record::got));
  };
  stage::expect(stored >= acknowledged, "an acknowledged commit is lost");
  stage::expect(stored <= acknowledged + count(reply::error), "a refused commit is stored");
  stage::expect(acknowledged >= how.cycles && count(reply::not_owner) == 0,
                "commits do not succeed");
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
