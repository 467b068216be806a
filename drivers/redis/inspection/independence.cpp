#include "drivers/redis/inspection/independence.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "drivers/redis/protocol/replies.hpp"
#include "harness/base/async/lanes.hpp"

namespace lockmark::redis {
namespace {

class independence_test {
 public:
  independence_test(loop& l, std::vector<connection*> all, std::string stem)
      : loop_(l), all_(std::move(all)), stem_(std::move(stem)) {}

  task<cluster_status> run(time_point deadline) {
    constexpr duration replication_delay = std::chrono::milliseconds{20};
    const duration third = (deadline - loop_.now()) / 3;
    co_await on_all(&independence_test::write, deadline - 2 * third);
    co_await loop_.sleep_for(replication_delay);
    co_await on_all(&independence_test::look_for_others, deadline - third);
    co_await on_all(&independence_test::erase, deadline);
    if (shared_.empty()) co_return status_;
    co_return not_independent(all_[shared_.begin()->first]->name(),
                              all_[shared_.begin()->second]->name());
  }

 private:
  using step = task<void> (independence_test::*)(std::size_t, time_point);
  static constexpr int lifetime_ms = 10'000;

  task<void> on_all(step what, time_point deadline) {
    std::function<task<void>(std::size_t)> one = [=, this](std::size_t i) {
      return on_one(what, i, deadline);
    };
    co_await in_lanes(loop_, all_.size(), all_.size(), std::move(one));
  }

  task<void> on_one(step what, std::size_t i, time_point deadline) {
    try {
      co_await (this->*what)(i, deadline);
    } catch (const no_server& e) {
      status_.unproven = fmt::format("could not check that the servers are distinct: {}", e.what());
    }
  }

  std::string key_of(std::size_t i) const { return fmt::format("{}:server{}", stem_, i + 1); }

  task<void> write(std::size_t i, time_point deadline) {
    const std::string key = key_of(i);
    const reply r = co_await all_[i]->demand(deadline, "SET", key, "1", "PX", lifetime_ms);
    if (r.is(reply::kind::error)) throw no_server(answered_with_error(all_[i]->name(), "SET", r));
  }

  // Nobody writes key_of(all_.size()), so it exposes a server that replies OK to everything.
  task<void> look_for_others(std::size_t i, time_point deadline) {
    for (std::size_t other = all_.size() + 1; other-- > 0;) {
      if (other == i) continue;
      const std::string key = key_of(other);
      const reply r = co_await all_[i]->demand(deadline, "SET", key, "1", "XX", "PX", lifetime_ms);
      if (r.is(reply::kind::nil)) continue;
      if (other == all_.size() || !r.is(reply::kind::status)) {
        throw no_server(answered_wrongly(all_[i]->name(), "SET", r));
      }
      shared_.emplace(std::min(i, other), std::max(i, other));
    }
  }

  task<void> erase(std::size_t i, time_point deadline) {
    const std::string key = key_of(i);
    co_await all_[i]->demand(deadline, "DEL", key);
  }

  loop& loop_;
  const std::vector<connection*> all_;
  const std::string stem_;
  std::set<std::pair<std::size_t, std::size_t>> shared_;
  cluster_status status_;
};

}  // namespace

cluster_status not_independent(const std::string& one, const std::string& other) {
  cluster_status status;
  status.is = cluster_status::defect::split;
  status.reason = fmt::format(
      "{} and {} are not independent: they share their keys, so they are the same server or "
      "Cluster, or one replicates the other; list each independent deployment only once",
      one, other);
  return status;
}

task<cluster_status> check_independence(loop& l, std::vector<connection*> deployments,
                                        std::string stem, time_point deadline) {
  if (deployments.size() < 2) co_return cluster_status{};
  independence_test test{l, std::move(deployments), std::move(stem)};
  co_return co_await test.run(deadline);
}

}  // namespace lockmark::redis
