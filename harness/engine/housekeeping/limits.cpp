#include "harness/engine/housekeeping/limits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace lockmark::housekeeping {
namespace {

task<std::vector<finding>> fatal_findings(loop& l, driver& lock, demand load) {
  std::vector<finding> found = co_await lock.preflight(l, load, l.now() + contact_timeout);
  std::erase_if(found, [](const finding& f) { return !f.fatal; });
  co_return found;
}

// A finding that also applies to a single client is about the stand-in's own needs, such as its
// permissions. An external client needs at least one connection for each instance; whether it
// needs one for each client depends on its library.
task<std::optional<finding>> judge_by_stand_in(loop& l, driver& stand_in, demand load) {
  load.connections = {};
  const std::vector<finding> at_most = co_await fatal_findings(l, stand_in, load);
  if (at_most.empty()) co_return std::nullopt;
  load.clients = 1;
  const std::vector<finding> at_least = co_await fatal_findings(l, stand_in, load);
  load.instances = 1;
  const std::vector<finding> always = co_await fatal_findings(l, stand_in, load);
  const auto is_new = [&always](const finding& f) {
    return std::ranges::count(always, f.sentence, &finding::sentence) == 0;
  };
  if (at_least.size() > always.size()) co_return *std::ranges::find_if(at_least, is_new);
  if (at_most.size() <= always.size()) co_return std::nullopt;
  finding possible;
  possible.sentence = "if the library opens a connection for each client: " +
                      std::ranges::find_if(at_most, is_new)->sentence;
  co_return possible;
}

// The client may have rights and settings that lockmark lacks, so an error does not refuse it.
task<std::optional<finding>> ask_stand_in(loop& l, driver& stand_in, demand load) {
  std::optional<finding> found;
  try {
    co_await stand_in.prepare(l, l.now() + contact_timeout);
    found = co_await judge_by_stand_in(l, stand_in, load);
  } catch (const std::runtime_error& e) {
    found = finding{false, fmt::format("could not check the server's limits: {}", e.what()), true};
  }
  try {
    co_await stand_in.wipe(l, l.now() + contact_timeout);
  } catch (const std::runtime_error& e) {
    if (!found) found = finding{false, fmt::format("could not remove test data: {}", e.what())};
  }
  co_return found;
}

}  // namespace

task<std::vector<finding>> check_limits(loop& l, driver& lock, stand_in_maker stand_in, demand load,
                                        duration timeout) {
  std::vector<finding> found = co_await lock.preflight(l, load, l.now() + timeout);
  if (!stand_in) co_return found;
  const std::unique_ptr<driver> other = stand_in();
  std::optional<finding> limit = co_await ask_stand_in(l, *other, load);
  if (limit) found.push_back(std::move(*limit));
  co_return found;
}

duration time_to_check_limits(const stand_in_maker& stand_in) {
  constexpr int calls_with_stand_in = 6;
  return stand_in ? calls_with_stand_in * contact_timeout + creating_within : contact_timeout;
}

}  // namespace lockmark::housekeeping
