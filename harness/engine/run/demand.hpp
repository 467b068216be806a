// Summarizes a job as the load that drivers compare with their servers' limits, and
// estimates how many clients an open loop keeps busy.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "harness/api/driver.hpp"
#include "harness/job/job.hpp"
#include "harness/job/key_load.hpp"

namespace lockmark::run {

demand demand_of(const config::job& job);
// The same for the database that has the job's rows. If both URLs, which may be redacted, have a
// server in common, this includes the lock's connections.
demand demand_on_resource(const config::job& job, std::string_view lock_url,
                          std::string_view rows_url);

// Each driver checks only its own connections against the limit of open files. This checks those
// of the lock and of the guarded rows together.
std::optional<finding> judge_shared_descriptors(const config::job& job, const driver& lock);

struct arrival_load {
  double attempts_per_s = 0;
  double hold_s = 0;   // the mean
  double think_s = 0;  // the mean for each attempt, in a partly open loop
  // The most holds that the keys allow at a time. More clients would only wait.
  double most_holds = 0;
};

// At the job's highest rate. `holders` may hold one key at a time; 0 means any number.
arrival_load arrival_load_of(const config::job& job, std::uint32_t holders);

// The mean number of busy clients, if an acquire and a release together take `latency`.
double busy_clients(const arrival_load& load, duration latency);

using config::clients_with_headroom;

// The further clients that wait for busy keys. Without them, arrivals would queue for a client,
// where no timeout runs and those for free keys wait too.
std::uint64_t clients_for_waiters(const config::job& job, std::uint32_t holders);

// The load of a mix during its longest holds, for which all other arrivals may have to wait.
arrival_load load_behind_long_holds(const config::job& job);

}  // namespace lockmark::run
