#include "drivers/etcd/connection/required_call.hpp"

#include <utility>

namespace lockmark::etcd {
namespace {

constexpr duration between_tries = std::chrono::milliseconds{100};  // an election takes a second

bool may_come_yet(const answer& said) {
  return said.ended != answer::ending::silent && said.what != trouble::lease_gone;
}

}  // namespace

task<std::string> optional_call(channel& to, std::string_view path, std::string request,
                                time_point deadline) {
  try {
    const answer said = co_await to.call(path, std::move(request), deadline);
    co_return said.body;
  } catch (const no_server&) {
    co_return "";
  }
}

task<std::string> required_call(loop& l, channel& to, std::string_view path, std::string request,
                                time_point deadline) {
  answer said = co_await to.call(path, request, deadline);
  while (!said.ok() && may_come_yet(said) && l.now() + 2 * between_tries < deadline) {
    co_await l.sleep_for(between_tries);
    said = co_await to.call(path, request, deadline);
  }
  if (!said.ok()) throw to.unreachable();
  co_return said.body;
}

task<found> required_range(loop& l, channel& to, std::string request, time_point deadline) {
  const std::string reply = co_await required_call(l, to, range_path, std::move(request), deadline);
  co_return to.believed(read_found(reply), range_path);
}

// A run has only one key for each holder and waiter, so the keys need no batches.
task<void> delete_prefix(loop& l, channel& to, std::string prefix, time_point deadline) {
  const found keys = co_await required_range(l, to, count_request(prefix), deadline);
  if (keys.count == 0) co_return;
  const std::string reply =
      co_await required_call(l, to, delete_path, delete_all_request(prefix), deadline);
  to.believed(read_deleted(reply), delete_path);
}

}  // namespace lockmark::etcd
