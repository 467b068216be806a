// Finds the servers behind the addresses of a SQL target; see drivers/cluster_watch.hpp.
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
#include <list>
#include <utility>
#include <vector>

#include "drivers/cluster_watch.hpp"

namespace lockmark::sql {

// A Visit is made from a loop and an endpoint. It owns a connection, which link() returns.
template <class Endpoint, class Visit>
class basic_sampler : public server_sampler {
 public:
  basic_sampler(loop& l, std::vector<Endpoint> hosts) : loop_(l), hosts_(std::move(hosts)) {}

  std::vector<host_port> addresses() const {
    std::vector<host_port> all;
    all.reserve(hosts_.size());
    for (const Endpoint& where : hosts_) all.push_back({host_to_resolve(where), where.port});
    return all;
  }

  task<server_sample> sample(sample_request request) final {
    if (!in_transaction_.empty()) {
      sample_request brief = request;
      brief.deadline = loop_.now() + std::min(patience(), (request.deadline - loop_.now()) / 2);
      server_sample found = co_await sample_once(brief);
      if (found.failure.empty() && found.may_retry) co_return found;
      ++stalls_;
      co_await roll_back();
    }
    const time_point began = loop_.now();
    server_sample found = co_await sample_once(request);
    if (found.failure.empty()) usual_time_ = loop_.now() - began;
    co_return found;
  }

  task<void> end_survey() final {
    claim_holders_.clear();
    claims_.clear();
    change_claim();
    stalls_ = 0;
    return roll_back();
  }

 protected:
  // Why a sample's connection stays open until the survey ends.
  enum class keep : std::uint8_t { no, for_claim, for_transaction };

  // Connects, and describes the server in `found`.
  virtual task<keep> examine(Visit& here, server_sample& found, sample_request request) = 0;
  // Chooses another lock for claims_. The server releases the old one only when it notices the
  // closed connection.
  virtual void change_claim() = 0;

  // Whether this survey has had to close connections early.
  bool has_stalled() const { return stalls_ > 0; }

  loop& loop_;
  const std::vector<Endpoint> hosts_;
  lock_claims claims_;

 private:
  task<server_sample> sample_once(sample_request request) {
    Endpoint where = hosts_[request.host];
    where.address = request.address;
    std::list<Visit> own;
    server_sample found;
    const keep why = co_await examine(own.emplace_back(loop_, where), found, request);
    if (why == keep::for_claim) {
      claim_holders_.splice(claim_holders_.end(), own);
    } else if (why == keep::for_transaction) {
      in_transaction_.splice(in_transaction_.end(), own);
      if (stalls_ >= 2) co_await roll_back();
    }
    co_return found;
  }

  duration patience() const { return std::chrono::milliseconds{300} + 2 * usual_time_; }

  // A pooler discards a server connection whose client leaves in the middle of a transaction.
  task<void> roll_back() {
    const time_point deadline = loop_.now() + patience();
    std::list<Visit> ending;
    ending.swap(in_transaction_);
    for (Visit& visit : ending) {
      if (visit.link().connected()) co_await visit.link().query("ROLLBACK", deadline);
    }
  }

  std::list<Visit> in_transaction_;
  std::list<Visit> claim_holders_;  // one on each server
  unsigned stalls_ = 0;
  duration usual_time_{};  // of a sample while no transaction is open
};

}  // namespace lockmark::sql
