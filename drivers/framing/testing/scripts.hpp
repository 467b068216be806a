// Sample conversations in each protocol, with the traces that they must produce.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/byte_writer.hpp"

namespace lockmark::framing::testing {

// Every credential in the samples is this string.
inline const std::string password = "hunter2";

// One write by the client or the server, or one call of framer::fail.
struct turn {
  bool from_client = false;
  std::string bytes;
  // The messages other than background that it completes, separated by newlines:
  // "> 1 NAME | text" for a request, "< 1 text" for a reply and "! text" for a push.
  // A granted session adds "session 4000 ms".
  std::string trace;
  // The bytes that the framer passes on, if they differ, or the substitute. Empty if the request
  // cannot fail.
  std::optional<std::string> passed{};
  std::uint64_t failed_exchange = 0;
  std::size_t error = 0;
};

inline turn client(std::string bytes, std::string trace = "") {
  return {true, std::move(bytes), std::move(trace)};
}

inline turn server(std::string bytes, std::string trace = "") {
  return {false, std::move(bytes), std::move(trace)};
}

inline turn failure(std::uint64_t exchange, std::string substitute, std::size_t error = 0) {
  return {true, "", "", std::move(substitute), exchange, error};
}

inline turn impossible_failure(std::uint64_t exchange, std::size_t error = 0) {
  return failure(exchange, "", error);
}

inline turn passed_as(std::string bytes, turn original) {
  original.passed = std::move(bytes);
  return original;
}

struct script {
  std::string name;
  std::string scheme;
  std::vector<turn> turns;
};

std::vector<script> redis_scripts();
std::vector<script> zookeeper_scripts();
std::vector<script> mysql_scripts();
std::vector<script> postgres_scripts();
std::vector<script> etcd_scripts();

}  // namespace lockmark::framing::testing
