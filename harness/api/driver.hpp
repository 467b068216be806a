// The contract of a backend: the calls of the harness, their order, and the guarantees it relies
// on.
//
//   driver      one per process, immutable, shared by all threads: the kind of lock and its server.
//   session     one instance (one simulated application process) on one thread's loop.
//
// A run calls:  prepare()  ->  open() per instance  ->  acquire / renew / release ...  ->
//               session.close() per instance  ->  wipe().
// Instances in processes of their own each have a driver that sees only open() and tidy() of these
// calls; so open() relies on the state of the servers, never on a prepare() of the same object.
//
// Rules for every driver:
//   * It neither measures, prints, retries nor reads a clock (the loop tells the time).
//   * It follows the deadline rule below.
//   * Everything that can happen to a lock is an outcome. An exception (usage_error, no_server)
//     ends the run with its sentence, and never carries a password.
//   * On the server it touches only names under names::run, and `wipe` removes all of them.
//   * One client has at most one call in flight; several clients of a session overlap freely.
//   * A session with a broken connection reconnects by itself at a client's next call.
//
// The deadline rule, which drivers/call_limits.hpp implements:
//   * The deadline ends waiting and retrying: for a holder, for a pooled connection before the
//     first request, and for an unavailable server. On a healthy server, the result is
//     refusal::deadline and never an error. A call that starts after its deadline tries once.
//   * The deadline never cuts a sequence of requests, such as SETNX and EXPIRE. If the sequence
//     takes the lock, the call is a grant even if it is late. The only exception is a lock whose
//     own algorithm gives up between two steps, and undoes the earlier ones.
//   * command_timeout bounds each request, counted from the deadline or from the time it was sent,
//     whichever is later. A request without a reply by then is in doubt.
//
// drivers/memory is the reference: copy it to start a new backend.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/api/features.hpp"
#include "harness/api/outcome.hpp"
#include "harness/api/resource.hpp"
#include "harness/base/async/loop.hpp"
#include "harness/base/connection_mode.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/key_space.hpp"
#include "harness/base/words.hpp"

namespace lockmark {

// No usable server: unreachable, silent, or refused the login. Exit status 2.
struct no_server : std::runtime_error {
  using runtime_error::runtime_error;
};

// The server was reached, and did not answer whether it created what a run needs; it still may.
struct unanswered_change : no_server {
  using no_server::no_server;
};

// How long a server that has answered may take for creating what a run needs: a table has to be
// synced to the disk, on every node of a cluster.
inline constexpr duration creating_within = std::chrono::seconds{20};

// The names of one run's keys. The driver turns them into its own: "lockmark:<run>:<key>" in Redis,
// "/lockmark/<run>/<key>" in ZooKeeper, rows of tables "lockmark_<run>_..." in MySQL.
struct names {
  std::string run;  // [a-z0-9]+, unique among runs
  key_space keys;   // request::key is an index into this
  // The job's `prefix`, placed before "lockmark" in every name: "app:lockmark:<run>:<key>".
  // Printable ASCII without spaces; a driver quotes it, or refuses what its server cannot store.
  std::string prefix{};
};

// A call ends within this time after request::due_by(), however many requests it has left. It must
// be shorter than the time after which a worker reports a driver as stuck.
inline constexpr duration max_call_overrun = std::chrono::seconds{8};

// How long the follow-ups of one call may queue for pooled connections. An overloaded pool turns
// away first requests at their wait timeout, so a turn in its queue takes about that long.
inline duration pool_allowance_of(connection_mode mode, duration longest_wait) {
  constexpr int most_follow_ups = 8;
  return mode.is_pool() ? most_follow_ups * longest_wait : duration::zero();
}

// The client, the key and the deadline of one call. `client` counts within the instance, from 0;
// owner = (instance id, client). The harness chooses both, so a lock left in doubt can still be
// released or waited out.
struct request {
  std::uint32_t key = 0;
  std::uint32_t client = 0;
  duration lease{};       // only for locks with a lease; > 0
  time_point deadline{};  // ends waiting and retrying
  // Extra time for the answer to a request sent before the deadline. Cutting off an acquire in
  // flight could leave behind a lock that nobody knows of.
  duration grace{};
  // A reader of the key, beside whom other readers may hold it; only for locks with readers.
  bool shared = false;
  // A further key of the attempt whose earlier keys the client holds. A lock that belongs to a
  // connection takes it on theirs. Those keys stay held if this one is granted or `busy`, but any
  // other ending may drop them. So may the release of any key of the attempt.
  bool joins = false;
  // Continues or undoes earlier requests, so the deadline does not end its wait for a connection.
  bool is_follow_up = false;
  // The least time that each request and each login gets. 0: they share the time until answer_by().
  duration command_timeout{};
  duration pool_allowance{};  // see pool_allowance_of()

  // The replies to requests that were sent before the deadline are due by this time.
  time_point answer_by() const { return deadline + grace; }
  // The same for requests that queued for a pooled connection.
  time_point due_by() const { return answer_by() + pool_allowance; }

  // Use this for every request of a sequence but the first.
  request follow_up() const {
    request next = *this;
    next.is_follow_up = true;
    return next;
  }
};

struct grant {
  std::uint64_t token = 0;                     // fencing token; optimistic: the version read
  time_point valid_until = time_point::max();  // by the client's clock; max: no lease
  // Time that this call spent between the harness and a lock client in a process of its own
  // (drivers/exec). Subtracted from the latencies, and reported.
  duration pipe{};
  // There is such a client, and it does not say how much of the time was its own.
  bool pipe_unknown = false;
};

// What a session has sent and received; counters only grow.
struct traffic {
  std::uint64_t commands = 0;     // requests sent, regardless of their number of keys
  std::uint64_t round_trips = 0;  // times that a client waited for an answer
  std::uint64_t bytes_out = 0;
  std::uint64_t bytes_in = 0;
  std::uint64_t wakeups = 0;  // waiters woken by the server (message, watch event)
  std::uint64_t reconnects = 0;
  std::uint64_t pipe_ns = 0;  // between the harness and lock clients in processes of their own
  // Renewals that a session makes by itself: times that a lease could have ended before its
  // renewal.
  std::uint64_t late_renewals = 0;

  traffic& operator+=(const traffic& t) {
    commands += t.commands;
    round_trips += t.round_trips;
    bytes_out += t.bytes_out;
    bytes_in += t.bytes_in;
    wakeups += t.wakeups;
    reconnects += t.reconnects;
    pipe_ns += t.pipe_ns;
    late_renewals += t.late_renewals;
    return *this;
  }
  traffic& operator-=(const traffic& t) {
    commands -= t.commands;
    round_trips -= t.round_trips;
    bytes_out -= t.bytes_out;
    bytes_in -= t.bytes_in;
    wakeups -= t.wakeups;
    reconnects -= t.reconnects;
    pipe_ns -= t.pipe_ns;
    late_renewals -= t.late_renewals;
    return *this;
  }
};

class session {
 public:
  virtual ~session() = default;

  // Takes the key, or refuses. With server_wait it waits until the deadline; otherwise it tries
  // once and refuses as busy. Optimistic: reads, and never refuses as busy.
  virtual task<outcome<grant>> acquire(request r) = 0;

  // Extends the lease of a key held by the owner to r.lease from now. REQUIRES: renewable.
  virtual task<outcome<grant>> renew(request r) = 0;

  // Gives the key up. not_owner: the owner did not hold it (any longer). Reentrant locks: one
  // level. Optimistic: commits what the last acquire read; conflict: another client committed
  // first.
  virtual task<outcome<nothing>> release(request r) = 0;

  // Runs a trivial query for a holder, on a connection that it borrows as instance::work says.
  // `deadline`: none became free in time. REQUIRES: the session has a pool.
  virtual task<outcome<nothing>> work(request) {
    throw std::logic_error("work() was called on a session without a pool");
  }

  // Null unless the session has the rows of a job that writes.
  virtual row_session* rows() { return nullptr; }

  // False once the server may have freed what this session holds (expired session, lost connection
  // of a session-bound lock). A later acquire may revive it.
  virtual bool alive() const = 0;

  // Ends every connection; holds of session-bound locks end with it. Called once, last.
  virtual task<void> close() = 0;

  virtual traffic sent() const = 0;

  // "HOST:PORT" of the node that gets all of this session's requests. Empty if it is unknown, or if
  // the session calls instance::on_request instead.
  virtual std::string server() const { return {}; }
};

// Connections opened at a time, over the whole run: below the smallest accept queue of the servers
// (MySQL and ZooKeeper: 50; Redis: 511), and enough to reach a server with two thousand clients in
// some forty round trips.
inline constexpr std::uint32_t logins_in_all = 48;

// One simulated application process.
struct instance {
  std::string id;              // unique, like the UUID of a real client
  std::uint32_t number = 0;    // of the instance within the run, from 0
  std::uint32_t clients = 1;   // request::client is below this
  duration session_timeout{};  // ZooKeeper's
  // How open() connects: this many connections at a time, each within `login_within`, all by the
  // deadline. Calls on_login for each client that is connected (optional: drivers may never call
  // it).
  std::uint32_t logins = logins_in_all;
  duration login_within = std::chrono::hours{1};
  std::function<void()> on_login{};
  // Called on the session's loop with the cause of each call that ends as `unavailable` or in
  // doubt, and of each lost session: the server's error or the socket's. The harness counts equal
  // texts, so they contain no key, owner or other value that varies by call, and no password.
  std::function<void(std::string_view text)> on_error = [](std::string_view) {};
  // Called instead of on_error if an external client does not reply to a call in time.
  std::function<void()> on_no_reply = [] {};
  // Like on_error, for each statement that the server rejects because of a concurrent transaction.
  std::function<void(std::string_view text)> on_conflict = [](std::string_view) {};
  // For a session that chooses a node for each request, and whose requests never wait for a key.
  // Called on its loop when a request to that node ("HOST:PORT") ends. May be null.
  std::function<void(std::string_view node, time_point sent, time_point ended, bool failed)>
      on_request{};

  std::uint32_t instances = 1;  // in the whole run
  connection_mode connections{};
  work_pool work{};
  // Called on the session's loop with the time that each request waited for a pooled connection.
  std::function<void(duration waited)> on_pool_wait = [](duration) {};
  // Called when a request of this client starts and stops waiting for a pooled connection.
  std::function<void(std::uint32_t client, bool is_waiting)> on_pool_queue = [](std::uint32_t,
                                                                                bool) {};
  duration lease{};  // of every request, for libraries that fix it when they connect; 0: unknown
  duration pool_allowance{};  // of every request, for commands that outlive their call
};

// The load that a run will put on the servers.
struct demand {
  std::uint32_t instances = 1;
  std::uint32_t clients = 1;  // of each instance
  duration lease{};
  duration session_timeout{};  // ZooKeeper's
  // For comparison with the server's timeouts. For a random hold or think time, a value that about
  // one draw in a thousand exceeds.
  duration wait{};
  duration longest_hold{};
  duration longest_think{};
  // For comparison with the server's quotas: roughly the most grants that the job can produce,
  // warm-up included. 0: only the server's speed limits them.
  std::uint64_t max_grants = 0;
  connection_mode connections{};
  features needs{};  // reentrant or shared, for a client that declares its features when it starts
  work_pool work{};
  // For guarded rows: the lock's connections to the same server, if it has a different login.
  struct {
    std::uint64_t on_server = 0;
    std::uint64_t of_user = 0;
    std::uint64_t in_database = 0;
  } lock_connections{};

  std::uint64_t clients_in_all() const { return std::uint64_t{instances} * clients; }
  // Of each instance to each server, on a backend whose usual mode is per_client.
  std::uint32_t client_connections() const {
    const std::uint32_t for_locks = connections.connections_for(clients);
    if (work == work_pool::same) return connections.connections_for(2 * clients);
    return work == work_pool::other ? 2 * for_locks : for_locks;
  }
};

// A limit that a run with fewer clients would keep.
enum class client_limit : std::uint8_t { none, of_server, of_this_machine };

// A problem that would spoil a run, found before it: one sentence with the problem and its remedy.
struct finding {
  bool fatal = false;  // false: the run can go on, and the sentence is reported with its result
  std::string sentence;
  // The server did not allow a check; the sentence says which, and how to allow it. Only `doctor`
  // shows these.
  bool unchecked = false;
  client_limit exceeds = client_limit::none;
};

// The server's description of itself, for the run's provenance: ("server.version", "7.0.15"). A
// column of tables shows "server.durability", in a few words: which changes survive when the server
// is killed and its machine loses power, as its settings have it. What recovery depends on where
// sessions expire is told as durations: "server.session_tick", "server.session_timeout_min",
// "server.session_timeout_max", "server.silence" (faults/theory.hpp); left out if it is not known.
// harness/base/session_override.hpp has the entries that describe the run's sessions.
using description = std::vector<std::pair<std::string, std::string>>;

// Server-side counters, totals since the server started: ("commands", 1234), ("cmd.evalsha", 12).
// Two groups of counters measure how busy each server is, in microseconds: "cpu_us.SERVER" for a
// server that runs commands on one thread, and "fsync_us.SERVER" for the time spent syncing its
// log. "now.connections", "now.subscriptions" and "now.watches" are current levels, not totals.
// server_work.hpp adds the causes of latency.
using server_counters = std::map<std::string, std::uint64_t>;

class driver {
 public:
  virtual ~driver() = default;

  // First contact with the server: checks access and creates what the lock needs before the first
  // acquire. Ends by the deadline if the server is silent; a server that has answered has
  // creating_within more for what it is to create. Throws no_server, unanswered_change or
  // usage_error.
  virtual task<description> prepare(loop& l, time_point deadline) = 0;

  // Describes the server without changing anything on it, and needs no prepare(). This gives the
  // server's version when an external client takes the locks. Throws no_server and usage_error.
  virtual task<description> identify(loop&, time_point) { co_return description{}; }

  // Inserts the rows of the keys from `from` up to `until`. Called after prepare(), in batches, if
  // the lock needs rows and the key space is large. Throws no_server.
  virtual task<void> load_rows(loop& /*l*/, std::uint32_t /*from*/, std::uint32_t /*until*/,
                               time_point /*deadline*/) {
    co_return;
  }

  // Looks for problems that would spoil a run with this load. Called between prepare() and the
  // first open(). Throws no_server.
  virtual task<std::vector<finding>> preflight(loop&, demand, time_point) {
    co_return std::vector<finding>{};
  }

  // The commands that give the target's user ("lockmark" if it has none) the least rights that any
  // run of this lock needs with these options and this prefix. One command per element, ready to
  // paste into the server's own client, without a password. Needs no connection. Empty: unknown.
  virtual std::vector<std::string> permissions() const { return {}; }

  // Removes everything that the run may have left on the server, including locks in doubt. Throws
  // if anything may remain.
  virtual task<void> wipe(loop& l, time_point deadline) = 0;

  // For a run in several processes: removes what only this process knows of, after its last
  // session. The driver of another process does the rest. Throws no_server.
  virtual task<void> tidy(loop&, time_point) { co_return; }

  // Several sessions may be opened at once. Throws no_server and usage_error.
  virtual task<std::unique_ptr<session>> open(loop& l, instance who, time_point deadline) = 0;

  // Server connections of all sessions of this load together. 0: unknown.
  virtual std::uint64_t connections(const demand&) const { return 0; }

  // How many connections (or the backend's equivalent) may be opened at a time.
  virtual std::uint32_t logins_at_once() const { return logins_in_all; }

  virtual task<server_counters> counters(loop& l, time_point deadline) = 0;

  // For a server that keeps no totals of its waits. Samples what the run's requests wait for, and
  // reports the mean waiting time per second of load (server_work.hpp). `pause` sleeps between two
  // samples, and returns false to end the sampling. Throws no_server.
  using sample_pause = std::function<task<bool>(duration)>;
  virtual task<server_counters> sample_waits(loop&, sample_pause /*pause*/) {
    co_return server_counters{};
  }

  // The server's count of commits of each key, by request::key, for the lost-update check. Only
  // called for locks with feature::optimistic. For a large key space, returns only the total.
  // Throws no_server.
  virtual task<std::vector<std::uint64_t>> commits(loop&, time_point) {
    throw std::logic_error("commits() was called on a lock that is not optimistic");
    co_return std::vector<std::uint64_t>{};
  }

  // REQUIRES: the driver's sessions have rows(). Throws no_server.
  virtual task<stock_totals> count_stock(loop&, time_point) {
    throw std::logic_error("count_stock() was called on a driver without rows");
  }
};

// The kind of safety that a lock offers, in the words of the table.
enum class safety : std::uint8_t { none, best_effort, lease_and_token, session, transaction };

constexpr std::string_view name_of(safety s) {
  switch (s) {
    case safety::none: return "none";
    case safety::best_effort: return "best-effort";
    case safety::lease_and_token: return "lease+token";
    case safety::session: return "session";
    case safety::transaction: return "transaction";
  }
  return "?";
}

// How an option whose value is a duration changes the time in which a free key must be granted.
enum class option_timing : std::uint8_t {
  none,
  delays_calls,  // each call takes this much longer
  sweeps,        // a background task frees locks of this age
};

// An option of one lock, given in a job under `options:`.
struct lock_option {
  std::string_view name;
  std::string_view values;  // the allowed values, for people: "true, false"
  std::string_view preset;  // the default
  std::string_view help;
  bool (*accepts)(std::string_view value) = nullptr;  // null: the words in `values`
  option_timing timing = option_timing::none;
  std::string_view fair_value{};  // with this value, the lock has feature::fair; empty: none

  bool allows(std::string_view value) const {
    return accepts == nullptr ? is_one_of(value, values) : accepts(value);
  }
};

// Values of a lock's options, by name.
using option_values = std::map<std::string, std::string, std::less<>>;

struct driver_setup {
  std::string target;  // the URL as given, with its password: never print it
  names run_names;
  option_values options;     // every option of the lock, checked
  std::string client_log{};  // the file for an external client's standard error; empty: none
  std::optional<std::uint64_t> stock{};  // of each row, if the job writes; 0: unlimited
  duration session_timeout{};            // as in demand
};

// What an acquire and its release cost where nobody competes, once connected.
struct lock_cost {
  unsigned commands = 0;     // requests sent; 0: not known
  unsigned round_trips = 0;  // waits for answers
};

// One row of `lockmark list`.
struct lock_kind {
  std::string_view name;  // BACKEND/LOCK
  std::string_view summary;
  features has;
  safety promises;
  // The topologies it runs on, as deploy/local names them; separated by blanks.
  std::string_view topologies;
  std::string_view algorithm;  // where it comes from: the client whose protocol it speaks
  lock_cost cost{};            // on the first of its topologies; measured by a test
  std::vector<lock_option> options;
  std::function<std::unique_ptr<driver>(const driver_setup&)> make;
  // How many owners may hold a key at once; 0: any number (readers). Null: one.
  std::uint32_t (*holders)(const option_values&) = nullptr;
  // The lock that readers of the same keys take, while this one excludes them; empty: none.
  std::string_view readers{};

  // Whether each key needs an existing row, with these options. Null means no.
  bool (*needs_rows)(const option_values&) = nullptr;
  // Whether a key can leave data behind even after a confirmed release. If so, every key that was
  // used is added to key_space::dirty().
  bool leaves_data = false;
  connection_support connections =
      connection_support::none("it runs inside lockmark and has no connections");
  bool takes_any_option = false;  // options that are not listed are passed on unchecked
  row_place rows = row_place::second_target;
  bool is_control = false;  // it is expected to lose updates
  // The topology on which it asks several servers, and may give each only a few milliseconds.
  std::string_view quorum_topology{};
};

// The locks of one backend, all with the same connection modes.
inline std::vector<lock_kind> with_connections(connection_support modes,
                                               std::vector<lock_kind> locks) {
  for (lock_kind& lock : locks) lock.connections = modes;
  return locks;
}

}  // namespace lockmark
