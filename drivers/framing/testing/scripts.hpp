// Sample conversations in each protocol, with the traces that they must produce.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/framing/byte_writer.hpp"

namespace lockmark::framing::testing {

// Every credential in the samples is this string.
inline const std::string password = "hunter2";

// One write by the client or the server.
struct turn {
  bool from_client = false;
  std::string bytes;
  // The messages other than background that it completes, separated by newlines:
  // "> 1 NAME | text" for a request, "< 1 text" for a reply and "! text" for a push.
  std::string trace;
};

inline turn client(std::string bytes, std::string trace = "") {
  return {true, std::move(bytes), std::move(trace)};
}

inline turn server(std::string bytes, std::string trace = "") {
  return {false, std::move(bytes), std::move(trace)};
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
