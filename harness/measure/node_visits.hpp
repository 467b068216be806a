// Which member of a cluster each instance was connected to, and how long its calls took there.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace lockmark::run {

// Of counted attempts. An acquire includes its retries and its wait for the key.
struct call_totals {
  std::int64_t acquires = 0;
  std::int64_t acquire_ns = 0;
  std::int64_t releases = 0;
  std::int64_t silent_ns = 0;  // whole intervals in which it waited, and finished no cycle

  call_totals& operator+=(const call_totals& other) {
    acquires += other.acquires;
    acquire_ns += other.acquire_ns;
    releases += other.releases;
    silent_ns += other.silent_ns;
    return *this;
  }
};

// A period in which an instance used one server. Its ends are known to within one interval.
struct node_visit {
  std::uint32_t instance = 0;
  std::int64_t since_ns = 0;
  std::string server{};
  call_totals calls{};
};

// By instance and start.
using node_visits = std::map<std::pair<std::uint32_t, std::int64_t>, node_visit>;

inline void add_visit(node_visits& to, const node_visit& visit) {
  const auto [at, is_new] = to.try_emplace({visit.instance, visit.since_ns}, visit);
  if (!is_new) at->second.calls += visit.calls;
}

}  // namespace lockmark::run
