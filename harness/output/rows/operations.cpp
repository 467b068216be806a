#include "harness/output/rows/operations.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"

namespace lockmark::report {
namespace {

void replace_totals(const stored::operation& by, stored::run_record& in) {
  in.success_rate = by.success_rate;
  in.tps = by.tps;
  in.samples = by.samples;
  in.counts = by.counts;
  in.quantiles.response = by.response;
  in.run.wait_ns = by.wait_ns;
}

}  // namespace

std::string acquire_label(std::string_view percentile, bool writes) {
  return (writes ? "acquire " : "") + std::string(percentile);
}

bool is_kept_by_operation(const figure& f) {
  return f.from == source::response || f.name == "success_rate" || f.name == "tps" ||
         f.name == "samples";
}

std::vector<operation_row> operation_rows(const stored::run_record& run) {
  std::vector<operation_row> rows;
  std::vector<stored::operation> all = run.operations;
  all.insert(all.end(), run.roles.begin(), run.roles.end());
  for (const stored::operation& each : all) {
    stored::run_record totals;
    replace_totals(each, totals);
    const auto read = [&](const char* name) { return read_figure(known_figure(name), totals); };
    rows.push_back({each.name, read("samples"), read("success_rate"), read("tps"), read("p50"),
                    read("p99"), read("granted_p50")});
  }
  return rows;
}

recorded_run operation_of(const recorded_run& run, std::string_view name) {
  const auto found = std::ranges::find(run.operations, name, &stored::operation::name);
  if (found == run.operations.end())
    throw usage_error("run {} has no operation {}", run.name, name);
  recorded_run one = run;
  replace_totals(*found, one);
  return one;
}

}  // namespace lockmark::report
