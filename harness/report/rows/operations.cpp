#include "harness/report/rows/operations.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/report/text/formats.hpp"

namespace lockmark::report {
namespace {

// In the places where a run has its totals.
json as_totals(const json& operation) {
  return {{"success_rate", operation.at("success_rate")},
          {"tps", operation.at("tps")},
          {"samples", operation.at("samples")},
          {"counts", operation.at("counts")},
          {"quantiles", {{"response", operation.at("response")}}},
          {"run", {{"wait_ns", operation.at("wait_ns")}}}};
}

}  // namespace

bool is_kept_by_operation(const figure& f) {
  return f.path.starts_with("/quantiles/response/") || f.name == "success_rate" ||
         f.name == "tps" || f.name == "samples";
}

std::vector<operation_row> operation_rows(const nlohmann::ordered_json& content) {
  std::vector<operation_row> rows;
  for (const json& each : look(content, {"operations"})) {
    const json totals = as_totals(each);
    const auto read = [&totals](const char* name) {
      return read_figure(known_figure(name), totals);
    };
    rows.push_back({each.at("name"), read("samples"), read("success_rate"), read("tps"),
                    read("p50"), read("p99"), read("granted_p50")});
  }
  return rows;
}

recorded_run operation_of(const recorded_run& run, std::string_view name) {
  return from_content(run, [&](const json& content) {
    const json& all = look(content, {"operations"});
    const auto found = std::find_if(all.begin(), all.end(),
                                    [name](const json& each) { return each.at("name") == name; });
    if (found == all.end()) throw usage_error("run {} has no operation {}", run.name, name);
    recorded_run one = run;
    one.content.update(as_totals(*found), true);
    return one;
  });
}

}  // namespace lockmark::report
