#include "drivers/redis/connection/topology_cache.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/redis/protocol/replies.hpp"

namespace lockmark::redis {
namespace {

using namespace std::chrono_literals;
using form = target::form;

// The longest wait for a login or a reply of one server, while there are others to ask.
constexpr duration patience_for_one = 500ms;
constexpr duration between_looks = 200ms;
// Between two searches for a master, when there may be none.
constexpr duration between_searches = 200ms;
// A server that the sentinels still name may have vanished.
constexpr duration patience_to_connect = 1s;

}  // namespace

std::string topology_query(const target& where) {
  if (where.how != form::sentinel) return encode_command("CLUSTER", "SLOTS");
  return encode_command("SENTINEL", "get-master-addr-by-name", where.path);
}

std::string why_no_topology(const target& where, const host_port& from, const reply& said) {
  if (where.how == form::sentinel) {
    if (!said.is(reply::kind::error)) {
      return fmt::format("{}: the Sentinels do not monitor a master with this name", where.name());
    }
    return fmt::format("{}: a Sentinel replied with an error: {}", where.name(),
                       excerpt(said.text));
  }
  if (said.text.find("cluster support disabled") != said.text.npos) {
    target single = where;
    single.hosts = {from};
    return fmt::format("{} is not a Redis Cluster; use {}", where.name(), single.url_as(""));
  }
  if (is_denied(said)) {
    return fmt::format("{} refused CLUSTER SLOTS, which a Cluster client needs: {}", where.name(),
                       excerpt(said.text));
  }
  return fmt::format("{}: {}:{} did not return a valid Redis Cluster slot map{}{}", where.name(),
                     from.host, from.port, said.text.empty() ? "" : ": ", excerpt(said.text));
}

topology_cache::topology_cache(loop& l, const target& where, traffic& count)
    : loop_(l), where_(where), count_(count), first_asked_(where.hosts) {
  for (host_port& h : first_asked_) h = where.reached_at(h);
}

task<bool> topology_cache::look(time_point deadline) {
  if (!looking_) {
    looking_ = true;
    co_await look_for_all(deadline);
    looking_ = false;
    for (signal* s : std::exchange(waiting_, {})) s->set();
    if (found_ && listener_) listener_();
    co_return found_;
  }
  signal done{loop_};
  waiting_.push_back(&done);
  const bool ended = co_await done.wait_until(deadline);
  std::erase(waiting_, &done);
  co_return ended&& found_;
}

task<void> topology_cache::look_for_all(time_point deadline) {
  found_ = false;
  const std::vector<host_port> hosts = hosts_to_ask();
  for (const host_port& h : hosts) {
    if (loop_.now() >= deadline) break;
    found_ = co_await ask(h, deadline);
    if (!found_) continue;
    const auto at = std::ranges::find(first_asked_, h);
    if (at != first_asked_.end()) std::rotate(first_asked_.begin(), at, at + 1);
    break;
  }
  next_look_ = loop_.now() + between_looks;
}

// A Cluster's masters know best; its first nodes may all have been replaced.
std::vector<host_port> topology_cache::hosts_to_ask() const {
  std::vector<host_port> hosts = map_.masters();
  for (const host_port& h : first_asked_) {
    if (std::ranges::find(hosts, h) == hosts.end()) hosts.push_back(h);
  }
  std::ranges::stable_partition(hosts, [this](const host_port& h) { return h != suspect_; });
  return hosts;
}

task<bool> topology_cache::ask(host_port at, time_point deadline) {
  const bool of_sentinel = where_.how == form::sentinel;
  link asked{loop_, where_, count_, of_sentinel ? link::server::sentinel : link::server::redis};
  asked.aim_at(at);
  const std::string question = topology_query(where_);
  reply said;
  std::error_code error;
  const auto step_by = [&] { return std::min(deadline, loop_.now() + patience_for_one); };
  try {
    error = co_await asked.open(step_by());
    if (!error) error = co_await asked.ask(question, said, step_by());
    if (!error && !of_sentinel && !knows_the_cluster()) {
      co_await ask_about_messages(asked, step_by());
    }
  } catch (const no_server& refused) {
    reason_ = login_refusal_ = refused.what();
    co_return false;
  }
  if (error == outdated_password()) {
    reason_ = login_refusal_ = fmt::format("{}: {} {}", where_.name(),
                                           of_sentinel ? "a Sentinel" : "a node", predicate(error));
    co_return false;
  }
  if (!error) login_refusal_.clear();
  if (!error) co_return understand(said, at);
  reason_ = fmt::format("{}: none of the servers is available. The last one tried, {}:{}, {}",
                        where_.name(), at.host, at.port, predicate(error));
  co_return false;
}

// Once, by the same command as Redisson's client.
task<void> topology_cache::ask_about_messages(link& asked, time_point deadline) {
  const std::string question = encode_command("PUBSUB", "SHARDNUMSUB");
  reply said;
  const std::error_code error = co_await asked.ask(question, said, deadline);
  shards_messages_ = !error && said.is(reply::kind::array);
}

bool topology_cache::understand(const reply& said, const host_port& from) {
  if (where_.how != form::sentinel) {
    if (map_.read(said, from, where_.nat)) return true;
  } else if (const auto address = parse_master_address(said)) {
    master_ = where_.reached_at(*address);
    return true;
  }
  reason_ = why_no_topology(where_, from, said);
  return false;
}

void topology_cache::switch_to(const host_port& master) {
  if (std::exchange(master_, master) != master && listener_) listener_();
}

task<std::error_code> topology_cache::open_master(link& l, time_point deadline) {
  // After a switch the master is known, so the clients do not all ask the sentinels again.
  for (bool named = l.is_open() && is_outdated(l);; named = false) {
    std::error_code error = std::make_error_code(std::errc::timed_out);
    if (!named) named = co_await look(deadline);
    if (named) {
      l.aim_at(master_);
      error = co_await l.open(std::min(deadline, loop_.now() + patience_to_connect));
      if (!error) error = co_await confirm_master(l, deadline);
      if (!error) co_return error;
    }
    if (loop_.now() + between_searches >= deadline) co_return error;
    co_await loop_.sleep_for(between_searches);
  }
}

// If ROLE is unavailable, the sentinels are trusted. A replica then rejects the first write.
task<std::error_code> topology_cache::confirm_master(link& l, time_point deadline) {
  if (!asks_role_) co_return std::error_code{};
  const std::string question = encode_command("ROLE");
  reply role;
  std::error_code error =
      co_await l.ask(question, role, std::min(deadline, loop_.now() + patience_to_connect));
  if (error && !is_no_redis(error) && loop_.now() < deadline) {
    error = co_await l.open(std::min(deadline, loop_.now() + patience_to_connect));
    if (!error) asks_role_ = false;
    co_return error;
  }
  if (is_denied(role)) asks_role_ = false;
  if (error || is_master(role) || role.is(reply::kind::error)) co_return error;
  l.close();
  reason_ =
      fmt::format("{}: the Sentinels report {}:{} as the primary, but that server is not a primary",
                  where_.name(), master_.host, master_.port);
  co_return std::make_error_code(std::errc::permission_denied);
}

}  // namespace lockmark::redis
