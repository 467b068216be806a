// How a job's attempts and hold time divide among its keys. This is arithmetic on the job alone.
#pragma once

#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::config {

// Some keys that are about equally busy. The other members are of each key.
struct key_load {
  double keys = 1;
  double share = 0;   // of the job's attempts
  double held_s = 0;  // for each attempt of the job, so a rate times this is the key's utilization
  double wait_s = 0;  // the longest timeout of its attempts
};

// The keys that are held longest come first. Empty if no two clients share a key.
std::vector<key_load> key_loads_of(const job& loaded);

// The share of the draws that choose this key. `rank` counts from 0, which is the hottest.
double share_of_key(const key_choice& choice, std::uint64_t rank);

// Enough clients for random bursts of arrivals, if `busy` of them are busy on average.
std::uint64_t clients_with_headroom(double busy);

}  // namespace lockmark::config
