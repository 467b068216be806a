// Decides what limits a workload, and how many key shards and servers the wanted rate needs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "studies/capacity/model/findings.hpp"
#include "studies/capacity/model/key_limit.hpp"

namespace lockmark::capacity {

enum class limit_cause : std::uint8_t {
  unknown,  // no limit was found
  key,
  server,
  connections,  // the server refused more
  clients,
  pool,
  external_client,  // its processes; or the server, unless a process_test has ruled that out
  load_generator,
};

std::string name_of(limit_cause cause);

lock_overhead overhead_of(const findings& f);
// The rate at which the hottest key is never free. It can be infinite.
double key_ceiling_per_s(const findings& f);

// Whether requests meet busy keys often enough at this rate to break an objective.
bool keys_matter_at(const findings& f, double rate_per_s);
// Whether requests met busy keys often enough to explain the limit of the first search.
bool keys_may_limit(const findings& f);
// `search` is one of the two in `f`.
limit_cause cause_of(const findings& f, const search_findings& search);

// Whether the limit is so close to the full load that a process_test applies to it too.
bool has_cause_of_full_load(const search_findings& search, double limit_per_s);

// The time for which a request occupies a client if it does not wait for its key.
double cycle_s(const findings& f);

struct deployment {
  double wanted_per_s = 0;
  // Each of the `split_keys` busiest keys becomes this many keys.
  std::uint64_t shards = 1;
  std::uint64_t split_keys = 0;
  // The demand that decided the split, and the rate of its hottest key before the split.
  const key_demand* keys = nullptr;
  double hottest_key_per_s = 0;
  double fitting_hold_s = 0;         // instead of a split; 0 if no hold time is short enough
  bool shards_are_measured = false;  // otherwise they come from the queue model
  // The rate that one server has confirmed, or 0, and the search that confirmed it.
  double server_per_s = 0;
  const search_findings* server_search = nullptr;
  // Waiters that poll send more commands than the clients in a search without contention.
  double polling_cost = 1;
  // Nothing if no rate was confirmed, or if one key alone needs more than was confirmed.
  std::optional<std::uint64_t> servers;
  bool is_upper_bound = false;  // the server's own limit was not measured, so fewer may do
  limit_cause server_cause = limit_cause::unknown;
  bool split_missed = false;       // in its test, so `servers` is unknown
  bool one_server_passed = false;  // a test of the advice at the whole rate
};

// The wanted rate, or else the highest rate that needs no change. Nothing if neither is known.
std::optional<double> rate_to_plan(const findings& f);
// The result refers to `f`.
deployment size_deployment(const findings& f, double wanted_per_s);
double polling_cost_of(const findings& f);

}  // namespace lockmark::capacity
