// Describes and classifies Redis commands. A verb is a command's name in upper case.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::framing {

using redis_arguments = std::span<const std::string_view>;

// See wire_message.
struct redis_command {
  std::string name;
  std::string text;
};

redis_command describe_redis_command(const std::string& verb, redis_arguments arguments);

// A server that rejects the commands of one level also rejects those of the later levels.
enum class redis_access : std::uint8_t {
  connection,  // runs even while the server is busy with a script
  server,      // runs even while the server loads its data
  read,
  write,
};

// A script counts as a write if its source has a write command or is not part of the request.
redis_access redis_access_of(std::string_view verb, redis_arguments arguments);

// The arguments that are keys. For an unknown command, that is the first one.
std::vector<std::string_view> redis_keys(std::string_view verb, redis_arguments arguments);

bool runs_redis_script(std::string_view verb);

}  // namespace lockmark::framing
