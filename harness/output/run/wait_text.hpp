// The wait profile of a run and the evidence around it, as data for the templates.
#pragma once

#include <array>
#include <map>
#include <string>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/output/text/formats.hpp"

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

// The sentences and rows about the wait, a hang, logged errors, requests, commands and resources.
// Each is null or empty if the run has no such data.
json wait_data(const stored::run_record& run);

}  // namespace lockmark::report
