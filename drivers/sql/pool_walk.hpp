// Makes the samples of a survey reach different server connections of a pooler.
//
// A pooler reuses its latest server connection, so consecutive samples would all reach one server.
// Each sample therefore keeps a transaction open until the survey ends, which makes the pooler give
// the next sample another connection.
//
// A small pool runs out of connections, and its other users then have to wait too. So a sample gets
// little time while transactions are open. If it stalls, they are rolled back and the sample is
// repeated. One stall may be the pooler's slow login to another server. After a second one, the
// survey leaves no more transactions open.
#pragma once

#include <algorithm>
#include <functional>
#include <list>
#include <utility>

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
      sample_request brief = request;
      brief.deadline = loop_.now() + std::min(patience(), (request.deadline - loop_.now()) / 2);
      server_sample found = co_await sample_once_(brief);
      if (found.failure.empty() && found.may_retry) co_return found;
      ++stalls_;
      co_await roll_back();
    }
    const time_point began = loop_.now();
    server_sample found = co_await sample_once_(request);
    if (found.failure.empty()) usual_time_ = loop_.now() - began;
    co_return found;
  }

  // Takes over a connection that has an open transaction.
  task<void> keep(std::list<Visit>& visit) {
    open_.splice(open_.end(), visit);
    if (stalls_ >= 2) co_await roll_back();
  }

  // Whether this survey has had to close connections early.
  bool has_stalled() const { return stalls_ > 0; }

  task<void> end_survey() {
    stalls_ = 0;
    return roll_back();
  }

 private:
  duration patience() const { return std::chrono::milliseconds{300} + 2 * usual_time_; }

  // A pooler discards a server connection whose client leaves in the middle of a transaction.
  task<void> roll_back() {
    const time_point deadline = loop_.now() + patience();
    std::list<Visit> ending;
    ending.swap(open_);
    for (Visit& visit : ending) {
      if (visit.link().connected()) co_await visit.link().query("ROLLBACK", deadline);
    }
  }

  loop& loop_;
  sample_function sample_once_;
  std::list<Visit> open_;
  unsigned stalls_ = 0;
  duration usual_time_{};  // of a sample while no transaction is open
};

}  // namespace lockmark::sql
