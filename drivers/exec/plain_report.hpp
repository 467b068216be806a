// Reads the common form of a report without building a JSON document, which would cost more than
// everything else that lockmark does for a cycle.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace lockmark::exec {

struct plain_report {
  std::uint64_t id = 0;
  std::uint64_t until = 0;
  std::vector<std::uint64_t> values;
};

// Accepts only {"id":N,"until":N,"events":[N,...]} with non-negative integers and no white space.
// Any other line is left to the JSON parser.
std::optional<plain_report> read_plain_report(std::string_view line);

}  // namespace lockmark::exec
