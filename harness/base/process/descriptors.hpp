// Whether the limit of open files is enough for a run's connections.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockmark {

// For result files, event loops and pipes.
inline constexpr std::uint64_t descriptors_besides_connections = 64;

// Returns the error, or nothing if `limit` is enough. It starts with `who_needs`, such as
// "the run needs".
inline std::optional<std::string> descriptor_shortage(std::string_view who_needs,
                                                      std::uint64_t connections,
                                                      std::uint64_t limit) {
  const std::uint64_t needed = connections + descriptors_besides_connections;
  if (needed <= limit) return std::nullopt;
  return fmt::format(
      "{} {} connections and {} other files, but this process can open only {} files: raise the "
      "limit with ulimit -n {} or use fewer clients",
      who_needs, connections, descriptors_besides_connections, limit, needed);
}

}  // namespace lockmark
