// One client's connection to a deployment of Redis, with one command at a time: to a server, to the
// current master under Sentinel, or to the masters of a Cluster, where each command goes to the
// master that serves its key.
//
// Knows no locks. It connects by itself when a command finds it closed, and closes itself when an
// answer is overdue, so that a late reply is never taken for the next command's. A command that was
// sent and not answered is never sent again; one that was certainly not executed may be, as after a
// redirection.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "drivers/call_limits.hpp"
#include "drivers/redis/connection/link.hpp"
#include "drivers/redis/connection/target.hpp"
#include "drivers/redis/connection/topology_cache.hpp"
#include "drivers/redis/protocol/resp.hpp"
#include "drivers/redis/protocol/script.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::redis {

// The meaning of a reply to a lock's command. An error is never the outcome of a lock: either the
// server cannot work now and has done nothing, or the error is unexpected and the run must end.
enum class verdict : std::uint8_t { answer, not_now, unexpected };
verdict judge(const reply& r, target::form how);

// The error of a server that is no longer the master, or not yet. It has done nothing.
bool is_no_master(const reply& r);

// The key by which a Cluster routes this command: a script's first key, otherwise the first
// argument.
std::string_view routing_key(std::string_view command);

// A command's answer, and how many replicas have confirmed its writes.
struct replicated_reply {
  reply said;
  std::int64_t replicas = 0;  // waited for
  std::int64_t confirmed = 0;
  bool wait_denied = false;
};

struct time_limit : call_limits {
  using call_limits::call_limits;
  time_limit(call_limits limits) : call_limits(limits) {}

  // Not 0: the time for the login and the reply together, after any wait for a pooled connection.
  duration node_timeout{};
  bool waits_for_master = false;  // see release_limit()
};

// The limit of a release. While the server is read-only or loading, the command is sent again until
// the deadline. Otherwise a brief failover would leave the lock held for its whole lease.
inline time_limit release_limit(const request& r) {
  time_limit limit{r};
  limit.waits_for_master = true;
  return limit;
}

class connection_pool;

class connection {
 public:
  // Shares the knowledge of the servers' addresses with other connections; `at` and `count` must
  // outlive this.
  connection(loop& l, topology_cache& at, traffic& count);
  // Finds the servers by itself. `where` and `count` must outlive this.
  connection(loop& l, const target& where, traffic& count);

  // Call at most one of these, before any command. The argument must outlive this connection.
  void share(multiplexers& shared);
  void borrow_from(connection_pool& pool, std::uint32_t client) {
    pool_ = &pool;
    pool_client_ = client;
  }

  // `is_obsolete` is asked right before each attempt to send a command, which may follow a login, a
  // redirection or NOSCRIPT. If it returns true, the command ends as unavailable, and no error is
  // reported. Null: every command is sent. Has no effect on post() or on a pool's connections.
  void withdraw_if(std::function<bool()> is_obsolete) { is_obsolete_ = std::move(is_obsolete); }

  // Throws no_server if that is not possible by the deadline. Of a Cluster it only reads the map:
  // nodes are connected to when they are needed.
  task<void> open(time_point deadline);

  // Sends a command and waits for its answer, never an error reply. unavailable, deadline: nothing
  // was executed. doubt: it was sent and not answered. Throws no_server for an error that is no
  // outcome of a lock. REQUIRES, as all that follow: the task is awaited at once, one at a time.
  template <class... Arguments>
  task<outcome<reply>> command(time_limit until, const Arguments&... arguments) {
    out_.clear();
    append_command(out_, arguments...);
    return exchange(until, nullptr);
  }

  // The same for a script; its text is sent to a server that has lost it.
  template <class... Arguments>
  task<outcome<reply>> evaluate(time_limit until, const script& s, int key_count,
                                const Arguments&... arguments) {
    out_.clear();
    append_evalsha(out_, s, key_count, arguments...);
    return exchange(until, &s);
  }

  // command() followed by WAIT, up to 1 s, for this many replicas. Does not undo writes that too
  // few have confirmed.
  template <class... Arguments>
  task<outcome<replicated_reply>> command_confirmed(time_limit until, std::int64_t replicas,
                                                    const Arguments&... arguments) {
    out_.clear();
    append_command(out_, arguments...);
    return exchange_confirmed(until, {.replicas = replicas});
  }

  // evaluate() followed by WAIT for as many replicas as the master has, as Redisson's syncedEval.
  // `to_disk`: by WAITAOF, where the master can wait for an append-only file.
  template <class... Arguments>
  task<outcome<replicated_reply>> evaluate_synced(time_limit until, bool to_disk, const script& s,
                                                  int key_count, const Arguments&... arguments) {
    out_.clear();
    append_evalsha(out_, s, key_count, arguments...);
    return exchange_replicated(until, to_disk, s);
  }

  // For commands outside of locks: error replies are answers too; throws no_server without answer.
  template <class... Arguments>
  task<reply> demand(time_point deadline, const Arguments&... arguments) {
    out_.clear();
    append_command(out_, arguments...);
    return demand_sent(deadline);
  }

  // demand() for a command that the server or a proxy may not support. If the connection is closed
  // or nothing arrives within `patience`, and a new login succeeds, returns an error for which
  // is_denied() holds.
  template <class... Arguments>
  task<reply> probe(time_point deadline, duration patience, const Arguments&... arguments) {
    out_.clear();
    append_command(out_, arguments...);
    return probe_sent(deadline, patience);
  }

  // Replaces the connection used last if it was closed while idle, and returns whether it was
  // closed. Commands do this themselves, except post().
  task<bool> replace_if_stale(time_point deadline);

  // See topology_cache::shards_messages().
  bool shards_messages() const { return at_ != nullptr && at_->shards_messages(); }

  // The deployment's name, for people.
  std::string name() const { return link_.where().name(); }
  // Sentinel: the master that was reported last. REQUIRES: the target is a Sentinel.
  const host_port& reported_master() const { return at_->master(); }

  // Each master of a Cluster as a target of its own; of any other deployment, the target. Throws
  // no_server.
  task<std::vector<target>> masters(time_point deadline);

  // Sends a command without waiting for its answer, which is dropped. Does nothing on a closed
  // connection.
  template <class... Arguments>
  void post(const Arguments&... arguments) {
    out_.clear();
    append_command(out_, arguments...);
    post_sent();
  }

  // True while answers to post() are outstanding.
  bool owed() const;
  // Waits for them. False: not all came.
  task<bool> settle(time_point deadline);

  void close();

 private:
  friend class connection_pool;

  connection(loop& l, const target& where, traffic& count, std::unique_ptr<topology_cache> own);

  enum class errors : std::uint8_t { throw_them, are_answers };

  task<outcome<reply>> exchange(time_limit until, const script* fallback,
                                errors treatment = errors::throw_them) {
    if (pool_ != nullptr) return exchange_pooled(until, fallback, treatment);
    if (until.node_timeout > duration::zero()) {
      const time_point now = loop_.now();
      until = std::min(now + until.node_timeout, until.reply_by(now));
    }
    if (how_ == target::form::cluster) return exchange_routed(until, fallback, treatment);
    return exchange_on(link_, until, fallback, treatment);
  }
  task<outcome<reply>> exchange_on(link& on, time_limit until, const script* fallback,
                                   errors treatment);
  task<outcome<reply>> exchange_routed(time_limit until, const script* fallback, errors treatment);
  task<outcome<reply>> exchange_pooled(time_limit until, const script* fallback, errors treatment);
  task<outcome<reply>> resend_to_master(time_limit until, const script* fallback);
  task<outcome<replicated_reply>> exchange_replicated(time_limit until, bool to_disk,
                                                      const script& fallback);
  task<outcome<replicated_reply>> exchange_confirmed(time_limit until, replication of_master,
                                                     const script* fallback = nullptr);
  task<outcome<replication>> ask_replication(time_limit until, bool to_disk);
  outcome<reply> judged(link& on, const reply& r);
  // The ending after `error` while an answer was due. Throws no_server for nonsense.
  doubt lost(link& on, std::error_code error, errors treatment);
  refusal not_lent(time_limit until);
  refusal unavailable(std::error_code error, errors treatment);
  // Records the cause of a failed exchange, and reports it unless the caller handles errors.
  void note_failure(std::string cause, errors treatment = errors::throw_them);
  void note_request(const link& on, time_point sent, bool failed) const;
  task<reply> probe_sent(time_point deadline, duration patience);
  // Throws no_server if this is no answer to the command in out_.
  void demand_shape(const link& on, const reply& r) const;
  task<reply> demand_sent(time_point deadline);
  void post_sent();

  bool is_withdrawn() const { return is_obsolete_ && is_obsolete_(); }
  bool leads_to_master(const link& l) const {
    return l.is_open() && (how_ != target::form::sentinel || !at_->is_outdated(l));
  }
  task<std::error_code> reach(link& which, time_point deadline) {
    if (how_ == target::form::sentinel) return at_->open_master(which, deadline);
    return which.open(deadline);
  }

  // The next step for a command that a Cluster's node did not execute.
  struct route {
    link* next = nullptr;  // null: no node is known to serve the slot
    bool asking = false;   // send ASKING first
    unsigned turns = 0;
    time_point started{};
    time_point give_up = time_point::max();  // of a Cluster that says it is down
  };
  task<bool> go_on(route& r, const outcome<reply>& said, time_limit until);
  task<bool> pause(duration how_long, time_point deadline);
  task<std::error_code> announce(link& to, time_point deadline);
  link* serving(std::uint16_t slot);
  task<link*> still_serving(std::uint16_t slot, time_point deadline);
  link& node(const host_port& at);

  loop& loop_;
  std::unique_ptr<topology_cache> own_;
  topology_cache* at_;  // null: a single server, alone
  traffic& count_;
  multiplexers* shared_ = nullptr;
  connection_pool* pool_ = nullptr;
  std::uint32_t pool_client_ = 0;
  const target::form how_;
  link link_;                                 // unless it is a Cluster
  std::vector<std::unique_ptr<link>> nodes_;  // of a Cluster, each connected when first needed
  link* last_;                                // used last
  std::string out_;                           // the command being asked
  std::size_t followers_ = 0;                 // commands in out_ behind the first
  std::string failure_;                       // the cause of the last failed exchange
  std::function<bool()> is_obsolete_;
};

}  // namespace lockmark::redis
