// `table --sweep KEY=A,B,C`.
#pragma once

#include <string>
#include <vector>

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
// belong to a value. `settings` are the other overrides of the job, which a point must fit. Throws
// usage_error and config_error.
table_sweep read_sweep(const std::string& text, const std::string& job,
                       const std::vector<std::string>& settings);

}  // namespace lockmark::cli
