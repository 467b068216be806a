// The parts of a run's wait and its cost to the servers, for the reports that compare runs.
#pragma once

#include <array>
#include <map>
#include <string>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::report {

struct wait_part {
  const char* name;    // in run.json
  const char* phrase;  // follows its share
  double stored::wait_shares::* share;
};
inline constexpr std::array wait_parts{
    wait_part{"queued", "queued for a client or connection", &stored::wait_shares::queued},
    wait_part{"held", "behind a holder", &stored::wait_shares::held},
    wait_part{"releasing", "behind a release", &stored::wait_shares::releasing},
    wait_part{"free", "with the key free", &stored::wait_shares::free}};

// The commands that the server counted, for each grant, by name.
std::map<std::string, double> commands_per_grant(const stored::run_record& run);

// The servers' CPU time for one cycle, or why it is unknown. May be empty.
std::string server_cpu_text(const stored::run_record& run);

}  // namespace lockmark::report
