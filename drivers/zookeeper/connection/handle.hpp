// One ZooKeeper session on one loop: requests as coroutines, a connection that re-establishes
// itself.
//
// A thin layer over the single-threaded C client: it drives zookeeper_interest and
// zookeeper_process from the loop, and turns callbacks into values. It knows nothing of locks and
// does not retry: a request whose connection broke ends as connection_lost.
//
// A session that ended (expired, refused) never comes back; for another one, open a new handle. All
// calls are made on the loop's thread. Source of the protocol: Apache ZooKeeper 3.8.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "drivers/call_limits.hpp"
#include "drivers/zookeeper/connection/dialer.hpp"
#include "drivers/zookeeper/connection/session_socket.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/signal.hpp"

struct _zhandle;

namespace lockmark::zookeeper {

// How a request ended.
enum class status : std::uint8_t {
  ok,
  no_node,
  node_exists,
  not_empty,
  no_rights,        // the node's ACL does not allow it
  rejected,         // the server refused for another reason: reply::code
  connection_lost,  // unknown whether it happened
  silent,           // no reply by its deadline; it may still happen
  session_over,     // expired or closed: ephemeral nodes are gone or going
};

struct node_stat {
  std::int64_t mzxid = 0;  // the transaction that created the node or last set its data
  std::int64_t children = 0;
  std::int64_t children_created = 0;  // including those that have been deleted since
  std::uint64_t owner = 0;            // the session of an ephemeral node
};

struct reply {
  status ended = status::session_over;
  int code = 0;                    // the C client's ZOO_ERRORS
  std::int64_t czxid = 0;          // create, exists: the transaction that created the node
  std::string text;                // create: the node's full path; get: its data
  std::vector<std::string> names;  // children
  node_stat stat;                  // exists, get

  bool ok() const { return ended == status::ok; }
};

// The failure in words: "no answer in time", "not authenticated".
std::string describe_failure(const reply& r);

// The server closed the session because it requires authentication, usually SASL.
bool requires_authentication(const reply& r);

enum class node_kind : std::uint8_t { persistent, container, ephemeral, ephemeral_sequential };

// A one-shot watch on one node: either its data and existence, or its children.
struct node_watch {
  explicit node_watch(loop& l) : fired(l) {}
  signal fired;  // also set when the session ends, which the waiter has to check
};

struct handle_settings {
  servers where;
  duration session_timeout{};
  // After a login, new nodes belong to that user alone, except for `root`, below which other users
  // create theirs. Without a login, nodes are open to everybody.
  std::string root{};  // see root_path()
  std::size_t max_reply_bytes = frame_limit;
  // Called with the cause when the server ends the session.
  std::function<void(std::string_view)> on_session_lost{};
};

class handle {
 public:
  // Starts to connect. The pump that maintains the connection runs in `tasks` and holds the handle
  // until close(). Throws no_server if the process is out of memory or descriptors.
  static std::shared_ptr<handle> open(loop& l, scope& tasks, const handle_settings& s);
  ~handle();
  handle(const handle&) = delete;
  handle& operator=(const handle&) = delete;

  // True as soon as requests can be sent; false if the deadline passed or the session ended first.
  task<bool> connected_by(time_point deadline);
  bool connected() const;

  // Returns after `d`, or earlier when the connection or session ends or the connection comes back.
  task<void> pause(duration d);

  // The session has ended for good.
  bool over() const;

  // It never began, because a certificate or the login was refused.
  bool was_refused() const { return !was_connected_ && !end_cause_.empty(); }

  // By this client's clock, the server cannot have expired the session yet.
  bool alive() const;

  duration session_timeout() const;  // as negotiated
  // This end of the connection, "127.0.0.1"; what Curator writes into its nodes.
  const std::string& local_address() const { return dialer_.local_address(); }
  const server_address& server() const { return dialer_.server(); }
  // Why the last attempt to connect failed, in words; empty if unknown.
  std::string last_failure() const { return end_cause_.empty() ? dialer_.failure() : end_cause_; }
  const std::string& root() const { return root_; }

  // The part of the last request's time that the relay spent waiting for the server; nothing if
  // there is no relay. Valid only while requests do not overlap.
  std::optional<duration> last_server_time() const { return dialer_.last_server_time(); }

  // The most recent cause of failure, without paths or other text that varies by request.
  std::string last_error() const;
  // Records that a lock node of this session has disappeared although the session is open.
  void note_deleted_node() { last_error_ = "the lock's node was deleted by another client"; }

  // Each sends its request at once and returns by its reply_by(). They throw no_server once the
  // server has sent an invalid message (frames.hpp).
  task<reply> create(const std::string& path, const std::string& data, node_kind kind,
                     call_limits until);
  // Reads. The watch `w`, if given, is set if the reply is ok (for exists() also if there is no
  // node), and fires at the next change of what was read.
  task<reply> get(const std::string& path, std::shared_ptr<node_watch> w, call_limits until);
  task<reply> children(const std::string& path, std::shared_ptr<node_watch> w, call_limits until);
  task<reply> exists(const std::string& path, std::shared_ptr<node_watch> w, call_limits until);
  task<reply> remove(const std::string& path, call_limits until);
  // Deletes all of the nodes or none. REQUIRES: deletions_per_request paths.
  task<reply> remove_all(const std::vector<std::string>& paths, call_limits until);
  // Lets this server catch up with the leader, so that the next read is no older than this call.
  task<reply> sync(const std::string& path, call_limits until);

  // Has the server forget a watch of children() that may not have fired. Nobody waits for the
  // answer.
  void forget(const std::string& path, std::shared_ptr<node_watch> w);

  // Starts to end the session; the scope is empty when it has ended. Does not block. The server's
  // confirmation is awaited for a second, or until the deadline if that is earlier.
  void close(time_point deadline = time_point::max());

  // Bytes are the kernel's count for the TCP connections.
  traffic sent() const;
  // The number of the latest request, or 0 if all requests have been answered.
  std::uint64_t last_awaited_request() const { return asked_.empty() ? 0 : sent_.commands; }

 private:
  struct call;
  struct callbacks;

  handle(loop& l, const handle_settings& s);
  static task<void> pump(std::shared_ptr<handle> self);
  task<void> connect();
  task<void> dial();
  int begin_attempt();
  void fail_attempt();
  void add_digest_login(const std::string& password);
  task<void> converse();
  task<void> say_goodbye();
  void look();
  void process(int events);
  bool may_read();
  void disbelieve(const std::string& what);
  void lose_connection();
  void notice_failed_send();
  void session_changed(int state);
  task<bool> changed_by(time_point deadline);
  void wake_everybody();
  void free_session();

  template <class How>
  task<reply> ask(body awaited, std::shared_ptr<node_watch> w, call_limits until, How how);
  task<reply> finish(std::shared_ptr<call> c, int queued, time_point deadline);
  void answered(call* c, int code);
  std::optional<body> next_awaited() const;  // by the oldest unanswered request, if there is one

  loop& loop_;
  _zhandle* zk_ = nullptr;
  bool closing_ = false;
  time_point close_by_ = time_point::max();
  const std::string name_;  // of the servers
  const bool has_login_;
  const std::string root_;
  const std::function<void(std::string_view)> on_session_lost_;

  dialer dialer_;
  std::vector<std::string> digest_passwords_;  // that the library sends on each connection
  int duplicate_ = -1;  // of the client's socket, which it closes in the middle of its calls
  std::unique_ptr<fd_watch> watch_;
  unsigned interest_ = 0;
  time_point look_again_at_{};
  time_point handshake_by_ = time_point::max();
  bool next_must_fail_ = false;  // the next attempt to connect

  // In the order of their requests, which is that of the replies.
  std::deque<std::shared_ptr<call>> asked_;
  inbox inbox_;
  std::string nonsense_;  // the sentence about the server's invalid message
  time_point heard_at_{};
  bool was_connected_ = false;
  std::string last_error_;  // of a request
  std::string end_cause_;   // empty unless the servers have ended or refused the session
  std::vector<signal*> waiting_for_change_;
  std::unordered_map<node_watch*, std::shared_ptr<node_watch>> watches_;
  traffic sent_;
};

}  // namespace lockmark::zookeeper
