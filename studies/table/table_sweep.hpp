// `table --sweep KEY=A,B,C`.
#pragma once

#include <string>
#include <vector>

#include "runner/jobs/job_template.hpp"

namespace lockmark::cli {

struct sweep_point {
  std::string value;                  // for display: redacted, and unique within the sweep
  std::vector<std::string> settings;  // KEY=VALUE for the job
};

struct table_sweep {
  std::string key;
  std::vector<sweep_point> points;  // empty without --sweep
};

// KEY is a job key, `clients` for the total number of clients, or `rate`. Commas in parentheses
// belong to a value. Each point must fit the job with the other options. Throws usage_error and
// config_error.
table_sweep read_sweep(const std::string& text, const job_template& job,
                       const command_options& given);

}  // namespace lockmark::cli
