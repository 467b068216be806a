// The clients of a sequence. Each behaves like an application: it polls, renews, repeats what
// failed and releases, while the sequence goes on with other clients.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "studies/audit/model/outlook.hpp"
#include "studies/audit/stage/sequence.hpp"
#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {

// For a client to settle into its wait, or to react to something.
inline constexpr duration a_moment = std::chrono::milliseconds{400};

// A client's intention to acquire a key.
struct wish {
  std::uint32_t key = 0;
  duration wait{};   // in each call
  duration grace{};  // the same
  time_point until{};
  bool repeats_timeouts = false;  // it tries for all that time, and the sequence waits for it
  time_point repeats_errors_until{};
  std::optional<duration> stay{};  // it releases this long after the grant
  bool has_called = false;
  std::uint32_t rounds = 1;  // of acquiring and releasing
};

struct client {
  party who;
  std::optional<wish> wants{};
  std::optional<wish> next_round{};  // starts after the release
  time_point release_at = never;
  bool renews = false;
  time_point settle_until{};  // it releases after an acquire whose outcome is unknown
  time_point settled{};       // the start of the last such acquire

  bool is_gone() const { return who.process().is_spoiled; }
  bool is_idle() const;
};

class clients {
 public:
  explicit clients(stage& on) : stage_(on) {}

  client& add(const party& who) { return all_.emplace_back(client{who}); }

  // Holds back the client's traffic during another client's step. The hold ends by itself after a
  // moment, because that step may be waiting for this client's transaction.
  void hold_back(const client& c);
  void end_hold();

  // Lets the clients work until `is_done` returns true, or at most until `end`.
  task<bool> work_until(time_point end, std::function<bool()> is_done = {});

  // Waits until the client is idle, or until waiting longer would show nothing more.
  task<void> attend(client& c);

  outlook look_ahead_for(const client& c, std::uint32_t key) const;
  // Whether a correct lock will have room for the client soon enough for a case to wait.
  bool is_worth_waiting(const outlook& ahead) const;
  // A fault that keeps the client from the server is in force.
  bool is_cut_off(const client& c) const;
  bool is_any_cut_off() const;

 private:
  void advance(client& c);
  bool settle(client& c);
  void pursue(client& c, wish& wanted);
  bool will_anybody_release() const;

  stage& stage_;
  std::deque<client> all_;
  const client* held_back_ = nullptr;
  time_point hold_ends_{};
};

role role_in(const subject& s, const sequence& plan, side uses);

// Adds the cast to `all`, and returns it in the order of the plan.
task<std::vector<client*>> join_cast(stage& s, const sequence& plan, clients& all);

// The same for the clients that take all permits of a semaphore but one.
using crowd_by_key = std::map<std::uint32_t, std::vector<client*>>;
task<crowd_by_key> join_crowd(stage& s, const sequence& plan, clients& all);

}  // namespace lockmark::audit
