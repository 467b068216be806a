#include "studies/capacity/report/report_growth.hpp"

#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {

report::sheet_table growth_table(const saved_study& study, bool with_reasons) {
  const bool is_cluster = line_named(study.plan, servers_line_name).data.unit == "cluster";
  report::sheet_table table{"",
                            {{"", "wanted rate"},
                             {"", "answer", false},
                             {"", "shards"},
                             {"", is_cluster ? "clusters" : "servers"},
                             {"", "connections"}}};
  if (with_reasons) table.columns.push_back({"", "explanation", false, true});
  for (const saved_growth& rate : study.growth) {
    std::vector<report::sheet_cell>& cells = table.rows.emplace_back();
    cells = {{as_rate_with_unit(rate.wanted_per_s)}, {rate.answer.verdict}};
    for (const char* name : {shards_line_name, servers_line_name, "connections"})
      cells.push_back({plan_value(line_named(rate.plan, name))});
    if (with_reasons) cells.push_back({followed_by(rate.answer.reason, rate.answer.fix)});
  }
  return table;
}

report::sheet_table growth_comparison(const study_list& studies,
                                      const std::vector<std::string>& labels) {
  report::sheet_table table{"", {{"", "lock", false}}};
  for (const saved_growth& rate : studies.front().growth)
    table.columns.push_back({"", as_rate_with_unit(rate.wanted_per_s), false});
  for (std::size_t i = 0; i < labels.size() && table.columns.size() > 1; ++i) {
    std::vector<report::sheet_cell>& cells = table.rows.emplace_back();
    cells.push_back({labels[i]});
    for (const saved_growth& rate : studies[i].growth) cells.push_back({rate.answer.verdict});
    cells.resize(table.columns.size());
  }
  return table;
}

}  // namespace lockmark::capacity
