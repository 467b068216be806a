// Formats the results of `lockmark doctor`.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "harness/engine/doctor/diagnosis.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::cli {

struct doctor_report {
  std::string lock;
  std::string target;  // redacted
  std::vector<std::string> permissions;
  doctor::diagnosis found{};
};

// Details wrap at `width` columns. Permission commands do not, so that they can be pasted.
std::string doctor_text(const doctor_report& r, std::size_t width, const report::style& style);
std::string doctor_json(const doctor_report& r);

}  // namespace lockmark::cli
