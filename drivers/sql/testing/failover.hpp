// Clients of every lock of a SQL backend that keep working while a server fails.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "drivers/sql/testing/drivers.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::sql {

using namespace std::chrono_literals;

inline constexpr duration patience = 1s;   // of one call
inline constexpr duration tolerance = 5s;  // less than the wait for a dead server
inline constexpr std::uint32_t instances = 2;
inline constexpr std::uint32_t clients = 2;

// The outcomes of one client's calls.
struct fate {
  std::string who;
  int granted_before = 0;
  int granted_after = 0;
  duration longest{};
};

struct play {
  loop& l;
  bool recovered = false;  // grants from now on come from the surviving servers
  bool over = false;
  bool conflict_settles = false;  // a release that ends in a conflict is not repeated

  request ask(std::uint32_t key, std::uint32_t client) const {
    return {.key = key, .client = client, .lease = 2s, .deadline = l.now() + patience, .grace = {}};
  }
};

// Takes and gives up its own key again and again; releases after a doubt.
inline task<void> go_on(play& p, session& in, std::uint32_t key, std::uint32_t client, fate& f) {
  while (!p.over) {
    const time_point asked = p.l.now();
    const auto got = co_await in.acquire(p.ask(key, client));
    f.longest = std::max(f.longest, p.l.now() - asked);
    if (got.done()) ++(p.recovered ? f.granted_after : f.granted_before);
    bool settled = got.refused();
    while (!settled && !p.over) {
      const time_point released = p.l.now();
      const auto gone = co_await in.release(p.ask(key, client));
      f.longest = std::max(f.longest, p.l.now() - released);
      settled = gone.done() || gone.refused(refusal::not_owner) ||
                (p.conflict_settles && gone.refused(refusal::conflict));
      if (!settled) co_await p.l.sleep_for(10ms);
    }
    co_await p.l.sleep_for(5ms);
  }
}

// Every kind of lock on a target, each with a few instances.
struct company {
  struct member {
    lock_kind kind;
    std::unique_ptr<driver> locks;
    std::vector<std::unique_ptr<session>> sessions{};
  };
  duration grant_limit;  // of see_all_granted()
  std::vector<member> members{};
  std::vector<std::unique_ptr<fate>> fates{};

  void add(const std::vector<lock_kind>& kinds, const std::string& target, const std::string& run) {
    names all{.run = run, .keys = {}};
    for (std::uint32_t i = 0; i < instances * clients; ++i) {
      all.keys.push_back("k" + std::to_string(i));
    }
    for (const lock_kind& kind : kinds) {
      // The readers' keys are those of their writers.
      names own = all;
      own.run += kind.has.has(feature::shared) ? "r" : "";
      members.push_back({.kind = kind, .locks = make_driver(kind, target, own)});
    }
  }

  task<void> gather(loop& l) {
    for (member& m : members) {
      co_await m.locks->prepare(l, l.now() + 10s);
      for (std::uint32_t i = 0; i < instances; ++i) {
        auto s = co_await m.locks->open(l, numbered_instance(i, clients), l.now() + 10s);
        m.sessions.push_back(std::move(s));
      }
    }
  }

  void start(play& p, scope& at) {
    for (member& m : members) {
      for (std::uint32_t key = 0; key < instances * clients; ++key) {
        fates.push_back(std::make_unique<fate>());
        fates.back()->who = std::string{m.kind.name} + " " + std::to_string(key);
        at.spawn(go_on(p, *m.sessions[key / clients], key, key % clients, *fates.back()));
      }
    }
  }

  // Waits until every client has had a grant, within a limit: judge() reports those without one.
  task<void> see_all_granted(loop& l, int fate::* when) const {
    const time_point limit = l.now() + grant_limit;
    const auto all_are = [&] {
      return std::ranges::all_of(fates, [when](const auto& f) { return (*f).*when > 0; });
    };
    while (!all_are() && l.now() < limit) co_await l.sleep_for(20ms);
  }

  task<void> leave(loop& l) {
    for (member& m : members) {
      for (auto& s : m.sessions) co_await s->close();
      co_await m.locks->wipe(l, l.now() + 10s);
    }
  }

  void judge() const {
    for (const auto& f : fates) {
      EXPECT_GT(f->granted_before, 0) << f->who;
      EXPECT_GT(f->granted_after, 0) << f->who;
      EXPECT_LT(f->longest, patience + tolerance) << f->who;
    }
  }
};

}  // namespace lockmark::sql
