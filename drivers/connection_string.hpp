// Translates the connection strings of other clients and frameworks into lockmark's target URLs
// (harness/job/target/target.hpp). The program does this once, so drivers, proxies, agents and
// external clients see only those URLs. Opens no connection.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/target/target.hpp"

namespace lockmark::connection_string {

struct translation {
  std::string url;                   // may contain a password
  config::target target;             // the same, parsed
  std::vector<std::string> notes{};  // what was ignored or assumed
};

// A target URL comes back unchanged. A problem continues the sentence "the target ...". Neither
// problems nor notes contain a password.
std::expected<translation, config::problem> translate(std::string_view text);

// Reads tcp://HOST:PORT as a connection string of the backend that usually has this port, as some
// clients write it. Nothing for any other text.
std::optional<translation> translate_by_port(std::string_view text);

// The URL of a network target for an external client. It has the passwords themselves instead of
// their sources, and nothing that only lockmark understands if the backend's libraries take a URL.
std::string library_url(const config::target& server);

}  // namespace lockmark::connection_string
