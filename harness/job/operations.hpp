// The kinds of attempt that a job mixes, and the keys of each.
//
//   operations:
//     checkout: {weight: 99, hold: 5ms}
//     batch: {weight: 1, hold: 200ms, keys_per_attempt: 5}
//
// An operation takes from the job whatever it does not set. Operations with the same `key_set`
// number their keys from the same start, so they share them. The sets follow each other in the
// run's key space.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::config {

struct operation {
  std::string name;  // empty for the only operation of a job that lists none
  double weight = 0;
  key_choice keys;
  std::string key_set;
  std::uint64_t keys_per_attempt = 1;
  key_ordering key_order{};
  distribution hold;
  duration wait{};

  // Derived from all operations.
  double share = 1;  // of the attempts
  std::uint64_t first_key = 0;
  std::uint64_t key_count = 1;
};

// In the order of their names, and at least one. REQUIRES: the job has no misfit.
std::vector<operation> operations_of(const job& mixed);

// The mean and the maximum of keys_per_attempt.
double mean_keys_per_attempt(const job& mixed);
std::uint32_t most_keys_per_attempt(const job& mixed);

// Checks the operations, and the job keys that attempts with several steps depend on.
std::optional<misfit> find_attempt_misfit(const job& checked);

// Returns the job's operation of this name. Throws usage_error, which begins with `where`.
operation check_operation(const job& mixed, const std::string& name, const std::string& where);

// Whether every operation sets this job key itself, so that the job's value has no effect.
bool all_operations_set(const job& mixed, const std::string& key);

}  // namespace lockmark::config
