// ZooKeeper's four-letter words: a server's report on itself, over a new connection. They need
// TLS if the port does, but no SASL login.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/zookeeper/connection/servers.hpp"
#include "harness/base/async/loop.hpp"

namespace lockmark::zookeeper {

// The server's text, or the reason why there is none.
struct word_answer {
  std::string text;
  std::string failure;    // "Connection refused"; empty when the server answered
  bool accepted = false;  // the connection was established
  bool timed_out = false;
};

// Sends `word` to all hosts concurrently, and reads from each until it closes the connection or the
// deadline passes. The answers are in the order of the hosts.
task<std::vector<word_answer>> ask_all(loop& l, std::vector<server_address> hosts, std::string word,
                                       time_point deadline);

// Parses "name<separator>value" lines. A server that does not allow the word answers with a
// sentence, which has no such lines; `numbers_in` skips values that are not numbers.
std::map<std::string, std::string, std::less<>> fields_in(std::string_view text,
                                                          std::string_view separator);
std::map<std::string, std::uint64_t> numbers_in(std::string_view text, std::string_view separator);

}  // namespace lockmark::zookeeper
