#include "drivers/redis/connection/sentinel_watch.hpp"

#include <algorithm>
#include <utility>

#include "drivers/redis/protocol/replies.hpp"

namespace lockmark::redis {

sentinel_watch::sentinel_watch(loop& l, const target& where, duration interval)
    : loop_(l),
      where_(where),
      interval_(interval),
      sentinel_(l, where, uncounted_, link::server::sentinel),
      background_(l),
      stop_(l) {}

void sentinel_watch::add(topology_cache& follower, const instance& who) {
  const std::uint32_t instances = std::max(who.instances, 1U);
  const duration phase = interval_ * (who.number % instances + 1) / instances;
  followers_[&follower] = {.next_scan = loop_.now() + phase, .told = follower.master()};
  if (background_.size() == 0) background_.spawn(run());
}

task<void> sentinel_watch::remove(topology_cache& follower) {
  followers_.erase(&follower);
  if (!followers_.empty()) co_return;
  stopped_ = true;
  stop_.set();
  sentinel_.close();
  co_await background_.join();
}

task<void> sentinel_watch::run() {
  while (!stopped_) {
    co_await stop_.wait_until(loop_.now() + shortest_scan_interval);
    const time_point now = loop_.now();
    const auto is_due = [now](const auto& follower) { return follower.second.next_scan <= now; };
    if (std::ranges::none_of(followers_, is_due)) continue;
    const std::optional<host_port> primary = co_await ask();
    if (!primary) continue;
    for (auto& [follower, scan] : followers_) {
      if (scan.next_scan > now) continue;
      scan.next_scan += interval_ * ((now - scan.next_scan) / interval_ + 1);
      // Only a change is passed on: the session may have newer news from another sentinel.
      if (std::exchange(scan.told, *primary) != *primary) follower->switch_to(*primary);
    }
  }
  sentinel_.close();
}

// After a failure, the next call asks the next sentinel.
task<std::optional<host_port>> sentinel_watch::ask() {
  const time_point deadline = loop_.now() + std::chrono::milliseconds{500};
  reply said;
  try {
    std::error_code error;
    if (!sentinel_.is_open()) {
      sentinel_.aim_at(where_.reached_at(where_.hosts[failures_ % where_.hosts.size()]));
      error = co_await sentinel_.open(deadline);
    }
    const std::string question = topology_query(where_);
    if (!error && !stopped_) error = co_await sentinel_.ask(question, said, deadline);
  } catch (const no_server&) {
    said = {};  // the sessions report a refused login when they need this sentinel
  }
  const std::optional<host_port> primary = parse_master_address(said);
  if (primary) co_return where_.reached_at(*primary);
  sentinel_.close();
  const bool all_failed = ++failures_ % where_.hosts.size() == 0;
  if (all_failed && !stopped_) co_await stop_.wait_until(loop_.now() + redisson_scan_interval);
  co_return std::nullopt;
}

std::shared_ptr<sentinel_watch> sentinel_watches::on(loop& l, const target& where,
                                                     duration interval) {
  const std::lock_guard guard{mutex_};
  std::shared_ptr<sentinel_watch> watch = all_[&l].lock();
  if (watch && !watch->has_stopped()) return watch;
  watch = std::make_shared<sentinel_watch>(l, where, interval);
  all_[&l] = watch;
  return watch;
}

}  // namespace lockmark::redis
