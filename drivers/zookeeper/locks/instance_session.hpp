// One instance's ZooKeeper session: the common base of every lock's session.
//
// If the session ends, the next call opens another one.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drivers/zookeeper/connection/handle.hpp"
#include "drivers/zookeeper/locks/nodes.hpp"
#include "drivers/zookeeper/locks/parents.hpp"
#include "harness/base/backoff.hpp"

namespace lockmark::zookeeper {

// What a driver hands to each session that it opens.
struct session_setup {
  handle_settings where;
  std::string run;  // the node below which the locks live
  key_space keys;
  std::size_t container_limit = 0;  // see parents
  option_values options;
  std::function<void(std::string_view)> on_error;  // instance::on_error
};

class instance_session : public session {
 public:
  instance_session(loop& l, const instance& who, session_setup setup)
      : loop_(l),
        tasks_(l),
        parents_(tasks_, setup.run, setup.container_limit),
        nodes_(l, tasks_, parents_, who.id),
        setup_(std::move(setup)),
        zk_(handle::open(l, tasks_, setup_.where)) {}

  // REQUIRES: called once, before anything else. False: not connected by the deadline.
  task<bool> connect(time_point deadline) { return zk_->connected_by(deadline); }
  const handle& current_session() const { return *zk_; }

  bool alive() const override { return zk_->alive(); }
  task<void> close() override {
    zk_->close();
    co_await tasks_.join();
  }
  traffic sent() const override {
    traffic sum = of_ended_sessions_;
    sum += zk_->sent();
    return sum;
  }
  std::string server() const override { return lockmark::to_string(zk_->server()); }

 protected:
  using owner_of_key = std::pair<std::uint32_t, std::uint32_t>;  // request::key, request::client

  // The connected session, or a new one if the old one has ended; null if the deadline passed
  // first.
  task<std::shared_ptr<handle>> live_session(time_point deadline) {
    do {
      if (zk_->over() && loop_.now() < reopen_at_) {
        co_await loop_.sleep_for(std::min(reopen_at_, deadline) - loop_.now());
        if (zk_->over() && loop_.now() < reopen_at_) continue;
      }
      if (zk_->over()) {
        if (loop_.now() > reopen_at_ + stable_after) reopen_delay_.reset();
        reopen_at_ = loop_.now() + reopen_delay_.next();
        of_ended_sessions_ += zk_->sent();
        ++of_ended_sessions_.reconnects;
        zk_ = handle::open(loop_, tasks_, setup_.where);
      }
      const auto zk = zk_;
      const bool connected = co_await zk->connected_by(deadline);
      if (connected) co_return zk;
    } while (zk_->over() && loop_.now() < deadline);
    co_return nullptr;
  }

  // Reports the cause if `result` is unavailable or in doubt. `zk` is the session that the call
  // used; null means the current one.
  template <class T>
  outcome<T> reported(outcome<T> result, const handle* zk = nullptr) const {
    if (result.in_doubt() || result.refused(refusal::unavailable))
      setup_.on_error((zk != nullptr ? zk : zk_.get())->last_error());
    return result;
  }

  bool session_ended() const { return zk_->over(); }

  std::string path_of(const request& r) const { return setup_.run + '/' + setup_.keys.path(r.key); }

  loop& loop_;
  scope tasks_;
  parents parents_;
  node_maker nodes_;

 private:
  // The library delays reconnects within a session. The back-off here is for sessions that end
  // sooner than this, as they do when the server refuses the login.
  static constexpr duration stable_after = std::chrono::seconds(1);

  session_setup setup_;
  std::shared_ptr<handle> zk_;
  traffic of_ended_sessions_;
  backoff reopen_delay_;
  time_point reopen_at_{};
};

}  // namespace lockmark::zookeeper
