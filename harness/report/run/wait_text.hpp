// The wait profile of a run and the evidence around it, as data for the templates.
#pragma once

#include <array>
#include <map>
#include <string>

#include "harness/report/text/formats.hpp"

namespace lockmark::report {

struct wait_part {
  const char* name;    // in run.json
  const char* phrase;  // follows its share
};
inline constexpr std::array wait_parts{
    wait_part{"queued", "queued for a client or connection"}, wait_part{"held", "behind a holder"},
    wait_part{"releasing", "behind a release"}, wait_part{"free", "with the key free"}};

// The commands that the server counted, for each grant, by name. `content`: run.json.
std::map<std::string, double> commands_per_grant(const json& content);

// The sentences and rows about the wait, a hang, logged errors, requests, commands and resources.
// Each is null or empty if the run has no such data.
json wait_data(const json& content);

}  // namespace lockmark::report
