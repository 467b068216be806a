// The lock under audit, its servers, and the times that the cases use.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "harness/api/external_session.hpp"
#include "harness/api/framing.hpp"
#include "studies/audit/model/contract.hpp"

namespace lockmark::audit {

inline constexpr duration longest_case_lease = std::chrono::seconds{10};
// A few cases also wait for a longer lease, if the library has no other.
inline constexpr duration longest_awaited_expiry = std::chrono::seconds{90};

struct subject {
  lock_kind kind{};
  std::string target{};  // the URL, with its password

  // Servers that the URL does not name, such as Sentinel's primary, as "host:port".
  std::vector<std::string> hidden_servers{};

  option_values options{};  // those that differ from their defaults
  std::string label{};      // tells the variants of one lock apart in tests
  std::string prefix{};     // see names::prefix

  connection_mode connections{};
  std::uint32_t min_clients = 1;  // in each session
  bool large_key_space = false;

  // The other half of a read-write lock. At most one of them has a `make` function.
  lock_kind writer{};
  lock_kind reader{};

  // The lock is an external client, so lockmark's conventions for drivers do not apply to it. Its
  // handshake adds to kind.has. If it declares no features, it is assumed to have `assumed`.
  bool is_external = false;
  features assumed{};
  declared_client client{};
  bool is_serial = false;        // a process can have only one client
  bool threads_collide = false;  // the reason is a bug, and not the adapter

  // What calibration found out about an external client.
  bool has_worked = false;             // it has acquired and released a free lock
  bool has_crashed = false;            // a process ended without a fault, so none is shared
  bool has_broken_waiter = false;      // it crashed or gave up at once, which a case must show
  bool should_wait = false;            // see lock_contract
  double early_expiry = 0;             // the same
  bool takes_over_by_waiting = false;  // the same
  bool cannot_take_over = false;   // nobody gets the lock of a dead holder soon enough for a case
  duration own_lease{};            // the library uses it whatever it is asked for; zero if none
  duration own_session_timeout{};  // the same
  bool cannot_try = false;         // an acquire with a wait of zero is not a single attempt
  bool can_mix_leases = false;     // each hold lasts for its own lease, whatever other clients use
  bool hides_keys = false;         // its requests do not contain the name of their key
  bool has_unknown_keys = false;   // nor a hash of it
  bool bypasses_proxy = false;     // it is then treated as `in_process`
  bool bypassed_later = false;     // it got a new key without a request, after calibration
  std::string false_grant{};       // the finding, if its grants do not depend on the server

  bool release_checks_owner = true;  // false: the tests expect the ownership cases to fail
  bool renews_itself = false;        // a watchdog renews the lease
  // False: acquire starts with a request that cannot take the lock, such as BEGIN.
  bool first_request_takes = true;
  bool quorum = false;      // a majority of the URL's hosts grants the lock
  bool keeps_data = false;  // what the servers have acknowledged survives a restart or failover
  bool url_takes_password = true;
  bool is_opaque = false;     // the server's protocol is unknown
  bool in_process = false;    // there is no connection that a proxy could carry
  bool is_simulated = false;  // the loop has a simulated clock, which would outrun a thread

  duration lease = std::chrono::milliseconds{400};  // for the cases in which it expires
  duration session_timeout = std::chrono::seconds{4};
  duration session_grace = std::chrono::seconds{2};  // a server may end a session this late
  duration tolerance = std::chrono::seconds{5};      // a call may take this much too long

  framer_factory framing{};
  std::vector<std::string> secrets{};  // removed from traces
  std::string client_log{};            // see driver_setup
  std::function<std::string()> new_run_id{};

  // Kills the server and starts it again. Empty if lockmark does not own the server.
  std::function<void()> restart_server{};

  // Kills the primary or leader, waits until another server has taken over, and starts the killed
  // one again. It blocks. Empty unless lockmark owns a cluster that can fail over.
  std::function<void()> fail_over{};

  // Counts what the whole server stores, by plural noun: ("keys", 12), ("leases", 3). It blocks,
  // and throws std::runtime_error. Empty if lockmark does not own the server.
  std::function<std::map<std::string, std::uint64_t>()> count_state{};

  // The number of leader elections so far. An election can leave calls in doubt.
  std::function<std::uint64_t()> elections{};

  // Lists the run's data on the server without using the driver.
  std::function<std::vector<std::string>(const std::string& target, const names& run)> leftovers{};

  bool has(feature f) const { return kind.has.has(f); }
  bool has_writer() const { return writer.make != nullptr; }
  bool has_reader() const { return reader.make != nullptr; }
  // One process can have both readers and writers.
  bool can_mix_modes() const { return has_reader() && kind.takes_any_option; }
  // The lock ends when its holder is silent for long enough.
  bool can_expire() const { return has(feature::lease) || has(feature::session_timeout); }
  // The library's own lease or session timeout is longer than a case can wait.
  bool expires_late() const {
    return std::max(own_lease, own_session_timeout) > longest_case_lease;
  }
  bool has_fixed_lease() const { return has(feature::lease) && !renews_itself; }
  bool can_renew() const { return has(feature::renewable) && has(feature::lease); }
  // A live holder can keep the lock beyond its first lease or session timeout.
  bool can_keep() const { return can_expire() && (!has_fixed_lease() || can_renew()); }
};

// The lock's defaults, overridden by those of `given` that it accepts.
option_values options_of(const lock_kind& kind, const option_values& given);

// The number of owners that may hold a key at once, or 0 for any number.
std::uint32_t most_holders(const subject& s);
// Whether some client can keep a client of this lock out.
inline bool has_rival(const subject& s) {
  return most_holders(s) != 0 || s.has_writer();
}

// All clients of a case have the same lease and session timeout, as in a deployment.
enum class pace : std::uint8_t {
  lasting,     // both outlast the case, so that a leftover lock cannot expire unnoticed
  expiring,    // both are short
  roomy,       // a watchdog's lease leaves room for the library's retries
  fractional,  // rounding down or to the nearest second would shorten the lease
};

inline constexpr duration long_lease = std::chrono::seconds{60};

duration lease_at(const subject& s, pace p);
duration session_timeout_for(const subject& s, duration lease);
lock_contract contract_of(const subject& s, pace p);

// The names of the errors that the proxy can inject. The first is that of `error-reply`.
std::vector<std::string_view> errors_of(const subject& s);

// The features as declared or noticed, for reports.
std::string features_text(const subject& s);

// Makes all cases use the library's own time.
void adopt_own_lease(subject& s, duration lease);
void adopt_own_session_timeout(subject& s, duration timeout);

// Why the cases that wait for an expiry are skipped. REQUIRES: subject::cannot_take_over.
const char* reason_against_takeover(const subject& s);

// Applies an external client's handshake.
void adopt_handshake(subject& s, const description& about);

}  // namespace lockmark::audit
