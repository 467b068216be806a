#include "runner/servers/any_server.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "drivers/connection_string.hpp"
#include "harness/base/errors.hpp"

namespace lockmark::cli {

std::string target_for(const std::string& given, bool is_own_client) {
  const auto known = is_own_client ? std::nullopt : connection_string::translate_by_port(given);
  if (!known) return given;
  for (const std::string& note : known->notes) fmt::print(stderr, "note: {}\n", note);
  return known->url;
}

bool is_own_client(std::string_view lock) {
  return lock.ends_with("exec/lock");
}

bool has_only_own_clients(const command_options& given) {
  return !(given.locks.empty() && given.clients.empty()) &&
         std::ranges::all_of(given.locks, is_own_client) &&
         std::ranges::all_of(read_clients(given.clients), &chosen_client::is_file);
}

void refuse_any_server(std::string_view lock) {
  throw usage_error(
      "--on: lockmark does not know the protocol of a tcp:// target, so {}; add your own adapter "
      "with --client FILE, or name the type of server, as in redis://HOST:PORT",
      lock.empty() ? "it needs a client that does" : fmt::format("{} cannot run there", lock));
}

}  // namespace lockmark::cli
