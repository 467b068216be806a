// A session for set-up, checks and clean-up. It takes no locks, and it turns failures into
// exceptions that name the cause and the remedy.
#pragma once

#include <memory>
#include <string>

#include "drivers/zookeeper/connection/handle.hpp"
#include "drivers/zookeeper/connection/servers.hpp"
#include "drivers/zookeeper/inspection/quota.hpp"
#include "harness/base/async/cleanup.hpp"

namespace lockmark::zookeeper {

// The error for a session that could not be opened. A `diagnosis` replaces the handle's own.
no_server no_session(const servers& where, const handle& zk, std::string_view diagnosis = "");

class control_session {
 public:
  // Opens no connection. After connect() or try_connect(), close() must be called.
  control_session(loop& l, servers where, std::string root, duration session_timeout);

  // Throws no_server at once if no server listens; connect() would retry until its deadline.
  task<void> check_reachable(time_point deadline);

  // Both open a new session if there is none or it has ended. connect() throws no_server.
  task<bool> try_connect(time_point deadline);
  task<void> connect(time_point deadline);
  task<void> close(time_point deadline);

  // Connects by the deadline, awaits `work`, and closes the session even if that throws.
  template <class T>
  task<T> run_once(task<T> work, time_point deadline) {
    const auto end = [this] { return close(time_point::max()); };
    co_await with_cleanup_on_error(connect(deadline), end);
    co_return co_await with_cleanup(std::move(work), end);
  }

  // Null before the first attempt to connect.
  const std::shared_ptr<handle>& zk() const { return zk_; }

  // The error message for a failed request. `action` completes "cannot ...".
  std::string explain(const reply& r, std::string_view action) const;
  // Throws no_server or unanswered_change unless the reply is ok or node_exists.
  void check(const reply& r, std::string_view action) const;
  // Throws no_server unless the reply is ok, no_node or no_rights.
  void check_read(const reply& r, std::string_view path);

  // The quota that applies to the root.
  task<quota> read_quota(time_point deadline);
  // Throws usage_error if a hard quota has no room for this many empty nodes and their parents.
  task<void> require_room(std::uint64_t nodes, time_point deadline);

  // Removes a run's tree and the empty parents that lockmark created. Throws if any remain.
  task<void> delete_run(std::string path, time_point deadline);

 private:
  loop& loop_;
  const servers where_;
  const handle_settings settings_;
  scope tasks_;
  std::shared_ptr<handle> zk_;
  std::string diagnosis_;    // from check_reachable(): the likely cause if no session can be opened
  std::string login_error_;  // once set, no further session is attempted
};

}  // namespace lockmark::zookeeper
