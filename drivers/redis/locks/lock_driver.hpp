// The driver of every Redis lock: first contact, provenance, counters, cleaning up.
#pragma once

#include <array>
#include <memory>
#include <string_view>
#include <vector>

#include "drivers/redis/locks/lock_session.hpp"

namespace lockmark::redis {

// lock_kind::topologies of locks that live in one deployment.
inline constexpr std::string_view one_deployment = "redis redis-sentinel redis-cluster";

// The differences between the locks.
struct recipe {
  std::unique_ptr<lock_session> (*make_session)(loop&, run_data&, const instance&);
  std::array<std::string_view, 4> scripts{};  // run_data::scripts; empty: no further one
  spread over = spread::one_place;
  // The names beside a lock on the server that do not expire by themselves, for wipe().
  std::vector<std::string> (*beside)(const std::string& lock, const run_data&) = nullptr;
  // The commands that it needs besides DEL and those in its scripts, separated by spaces.
  std::string_view commands{};
  bool is_redisson = false;  // it uses the helper keys of redisson_protocol.hpp
  // Appends the name of a lock's channel; null: it needs no pub/sub.
  void (*channel)(std::string& out, std::string_view lock) = nullptr;
  bool keeps_counters = false;  // every lock that was granted leaves a key until wipe()
  // Whether these options need the scripts; null: always.
  bool (*uses_scripts)(const option_values&) = nullptr;
  bool sends_eval = false;  // with the text of a script, even if the server has cached it
};

// Throws usage_error for an invalid URL, or one with more places than the lock can use.
std::unique_ptr<driver> make_driver(const driver_setup& setup, const recipe& lock);

// lock_kind::make of a lock with this recipe.
template <const recipe& lock>
std::unique_ptr<driver> make_driver_of(const driver_setup& setup) {
  return make_driver(setup, lock);
}

template <class Session>
std::unique_ptr<lock_session> make_session(loop& l, run_data& run, const instance& who) {
  return std::make_unique<Session>(l, run, who);
}

// cmdstat_<name>:calls=<n>,... of INFO commandstats, and total_commands_processed of INFO stats.
server_counters parse_counters(std::string_view commandstats, std::string_view stats);

}  // namespace lockmark::redis
