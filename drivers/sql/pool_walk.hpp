// Makes the samples of a survey reach different server connections of a pooler.
//
// A pooler reuses its latest server connection, so consecutive samples would all reach one server.
// Each sample therefore keeps a transaction open until the survey ends, which makes the pooler give
// the next sample another connection.
//
// A small pool runs out of connections, and its other users then have to wait too. So a sample gets
// little time while transactions are open. If it fails, their connections are closed and the sample
// is repeated. From then on, the survey does not leave that many transactions open.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <optional>

#include "drivers/cluster_watch.hpp"

namespace lockmark::sql {

// A Visit owns a connection, which link() returns.
template <class Visit>
class pool_walk {
 public:
  using sample_function = std::function<task<server_sample>(sample_request)>;

  // `sample_once` samples a new connection, and may pass it to keep().
  pool_walk(loop& l, sample_function sample_once)
      : loop_(l), sample_once_(std::move(sample_once)) {}

  task<server_sample> sample(sample_request request) {
    if (!open_.empty()) {
      const std::size_t occupied = open_.size();
      sample_request brief = request;
      brief.deadline = loop_.now() + patience(request.deadline);
      server_sample found = co_await sample_once_(brief);
      if (found.failure.empty() && found.may_retry) co_return found;
      pool_size_ = occupied;
      open_.clear();
    }
    const time_point began = loop_.now();
    server_sample found = co_await sample_once_(request);
    if (found.failure.empty()) usual_time_ = loop_.now() - began;
    co_return found;
  }

  // Takes over a connection that has an open transaction.
  void keep(std::list<Visit>& visit) {
    open_.splice(open_.end(), visit);
    if (pool_size_ && open_.size() >= *pool_size_) open_.clear();
  }

  // Whether this survey has had to close connections early.
  bool has_run_out() const { return pool_size_.has_value(); }

  // Without the ROLLBACK, a pooler would discard its server connections.
  task<void> finish() {
    const time_point deadline = loop_.now() + patience(time_point::max());
    std::list<Visit> ending;
    ending.swap(open_);
    pool_size_.reset();
    for (Visit& visit : ending) {
      if (visit.link().connected()) co_await visit.link().query("ROLLBACK", deadline);
    }
  }

 private:
  duration patience(time_point deadline) const {
    constexpr duration minimum = std::chrono::milliseconds{200};
    return std::min(minimum + 2 * usual_time_, (deadline - loop_.now()) / 2);
  }

  loop& loop_;
  sample_function sample_once_;
  std::list<Visit> open_;
  std::optional<std::size_t> pool_size_;  // known once the pool has run out
  duration usual_time_{};                 // of a sample while no transaction is open
};

}  // namespace lockmark::sql
