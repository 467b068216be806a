// What happened in one attempt at a case, as plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/time/clock.hpp"

namespace lockmark::audit {

inline constexpr time_point never = time_point::max();
inline constexpr std::uint32_t every_process = ~std::uint32_t{0};

enum class operation : std::uint8_t { acquire, renew, release };

enum class reply : std::uint8_t {
  none,  // the call is still running, or its process was killed
  success,
  busy,
  timed_out,
  not_owner,
  conflict,
  unavailable,
  cancelled,
  error,
};

struct call_record {
  std::uint32_t client = 0;
  std::uint32_t process = 0;
  std::uint32_t key = 0;
  operation what = operation::acquire;
  bool is_shared = false;  // by a reader, or for one of a semaphore's permits
  duration lease{};
  duration wait{};
  time_point began{};
  time_point ended = never;
  reply got = reply::none;
  bool is_confirmed = true;     // false: the library does not say whether the caller was the owner
  bool reached_library = true;  // false: the adapter had no handle to call the library with
  bool sent_nothing = false;    // its process sent no byte through the proxy during the call
  std::uint64_t token = 0;
  time_point valid_until = never;
  std::string error{};       // the library's exception, or the last output of a crashed process
  bool has_crashed = false;  // the process ended by itself

  bool succeeded() const { return got == reply::success; }
  bool is_try() const { return what == operation::acquire && wait == duration{}; }
  bool was_kept_out() const { return got == reply::busy || got == reply::timed_out; }
  bool failed() const { return got == reply::error || got == reply::unavailable; }
  bool is_definite() const { return succeeded() || was_kept_out() || got == reply::not_owner; }
};

enum class disruption : std::uint8_t {
  cancel,
  latency,      // all traffic is a little late
  delay,        // one connection stands still
  error,        // one request gets an error reply
  reset,        // one connection breaks
  partition,    // all connections stand still
  outage,       // all connections break, and new ones are refused
  minority,     // the same, but only for a minority of independent servers
  pause,        // the process stands still
  exit,         // the process is killed, or closes its session
  server_loss,  // a restart or a failover
};

struct fault_record {
  std::uint32_t process = 0;
  disruption what = disruption::reset;
  time_point began{};
  time_point ended = never;
  bool drops_message = false;  // the delayed message never arrives

  bool hits(std::uint32_t other) const { return process == other || process == every_process; }
  // The client can still reach enough servers.
  bool only_degrades() const { return what == disruption::latency || what == disruption::minority; }
  // The client waits, with its connections intact.
  bool stalls_client() const {
    return what == disruption::delay || what == disruption::partition || what == disruption::pause;
  }
};

// A request on the wire, at the time when the proxy passed it to the server.
struct request_record {
  std::uint32_t process = 0;
  std::optional<std::uint32_t> key{};  // if the request names one
  std::string name{};
  time_point at{};
  time_point answered = never;
  std::string reply_kind{};  // the start of the reply, without values
};

// The library told its caller that one lock, or the session of the whole process, was lost.
struct loss_notice {
  std::uint32_t process = 0;
  std::optional<std::uint32_t> client{};
  std::uint32_t key = 0;
  time_point at{};
};

// Connections and server state by plural noun, counted every `rounds_per_count` operations.
using resource_count = std::map<std::string, std::uint64_t>;
inline constexpr std::uint64_t rounds_per_count = 6;
inline constexpr const char* connections_count = "connections";
// Between the fourth count and the fifth, so that a connection pool can fill up.
inline constexpr std::uint64_t rounds_to_fill_pool = 20;

// Each list is in the order of its start times. No two events of a history have the same time.
struct history {
  std::vector<call_record> calls{};
  std::vector<fault_record> faults{};
  std::vector<request_record> requests{};
  std::vector<loss_notice> notices{};
  std::vector<resource_count> counts{};
  // Processes that suffered a fault in an earlier case. They may still have broken connections.
  std::set<std::uint32_t> former_victims{};
  time_point now{};
};

std::string_view name_of(operation what);

// Adds without overflow: `never` stays `never`.
constexpr time_point later_by(time_point t, duration d) {
  return t == never ? never : t + d;
}

// The last fault of this process that was in force at some time between `from` and `until`.
const fault_record* fault_between(const history& h, std::uint32_t process, time_point from,
                                  time_point until);
const fault_record* fault_during(const history& h, const call_record& c);
// The last fault of the caller's process that began before the call ended.
const fault_record* fault_before_end(const history& h, const call_record& c);
// Whether the caller could not reach any server from the start of the call to its end.
bool is_within_outage(const history& h, const call_record& c);

// The requests that name the call's key. Empty if they could be those of another call.
std::vector<const request_record*> requests_of(const history& h, const call_record& c);

// Summarizes the clients' behavior without times, keys and owners. Each client's requests, kinds of
// reply and results form a chain. A pattern is the hash of three consecutive links, so a polling
// loop has the same patterns however often it repeats.
std::set<std::size_t> patterns_in(const history& h);

}  // namespace lockmark::audit
