// The table of `--preset topologies`: success rate, TPS and samples by lock and cluster mode.
#include "harness/base/messages/catalog_table.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/language.hpp"
#include "studies/table/rows/summary.hpp"

namespace lockmark::report {

void add_topologies(const comparison& c, layout_parts& to) {
  const auto t = [&to](std::string_view english) { return translated(english, to.in); };
  findings found(c.rows, to);
  sheet_table table{.title = "",
                    .columns = {{"", t("lock"), false},
                                {"", t("cluster mode"), false},
                                {"", t("implementation"), false},
                                {"", t("success rate")},
                                {"", "TPS"},
                                {"", t("samples")},
                                {"", "p99"},
                                {"", t("safety"), false}},
                    .key_columns = 3};
  sheet_chart chart{t("TPS versus latency"), {"TPS", unit::rate}, {t("p99 latency"), unit::time}};
  const row_refs all = refs_to(c.rows);
  for (const row& r : c.rows) {
    const std::string name = name_with_options(r);
    const std::size_t slash = r.lock.find('/');
    table.rows.push_back({{r.lock.substr(0, slash)},
                          {r.topology},
                          found.lock_cell({&r}, r.is_own_client() ? name : name.substr(slash + 1)),
                          found.metric_cell(&r, "success_rate"),
                          found.metric_cell(&r, "tps"),
                          found.metric_cell(&r, "samples"),
                          found.metric_cell(&r, r.headline("p99")),
                          found.exclusion_cell({&r})});
    chart.series.push_back(found.series(r));
    add_throughput_point(&r, &r, r.headline("p99"), chart.series.back());
  }
  to.title = t("Locks by cluster mode");
  to.tables.add_table(std::move(table));
  found.add_notes(to.notes);
  findings on_screen(c.rows, to);
  add_main_metrics(all, on_screen, to);
  to.charts = {std::move(chart)};
  found.add_best(all, "tps", msg<"table_throughput">(), to);
  found.add_best(all, latency_metric(all, "p99"), msg<"table_wait">(), to);
  found.add_verdicts(to);
}

}  // namespace lockmark::report
