#include "drivers/redis/inspection/delete_keys.hpp"

#include <algorithm>

#include "drivers/redis/protocol/replies.hpp"
#include "drivers/redis/protocol/slot.hpp"

namespace lockmark::redis {
namespace {

constexpr std::size_t delete_batch = 1000;

// Returns the first error, or the last reply.
task<reply> delete_in_batches(connection& c, std::span<const std::string> keys, bool by_slot,
                              std::size_t batch, time_point deadline) {
  std::vector<std::vector<std::string_view>> groups(by_slot ? slot_count : 1);
  for (const std::string& key : keys) groups[by_slot ? slot_of(key) : 0].emplace_back(key);
  reply r;
  for (const auto& group : groups) {
    for (std::size_t from = 0; from < group.size(); from += batch) {
      const std::size_t until = std::min(group.size(), from + batch);
      std::vector<argument> command{"DEL"};
      for (std::size_t i = from; i < until; ++i) command.emplace_back(group[i]);
      r = co_await c.demand(deadline, command);
      if (r.is(reply::kind::error)) co_return r;
    }
  }
  co_return r;
}

}  // namespace

task<void> delete_keys(connection& c, const target& where, std::span<const std::string> keys,
                       time_point deadline) {
  const bool is_cluster = where.how == target::form::cluster;
  // A migrating slot rejects commands with several keys, so they are only used if they save much.
  const std::size_t batch = is_cluster && keys.size() < slot_count ? 1 : delete_batch;
  reply r = co_await delete_in_batches(c, keys, is_cluster, batch, deadline);
  // A proxy in front of a Cluster looks like a single server.
  if (r.is_error("CROSSSLOT")) r = co_await delete_in_batches(c, keys, true, batch, deadline);
  if (r.is(reply::kind::error)) throw no_server(answered_with_error(where.name(), "DEL", r));
}

}  // namespace lockmark::redis
