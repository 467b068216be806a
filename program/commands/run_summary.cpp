#include "program/commands/run_summary.hpp"

#include <fmt/format.h>

#include "harness/output/html/page.hpp"
#include "harness/output/run/run_sheet.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/row_labels.hpp"
#include "runner/next_step.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::cli {

std::string run_report(const context& c, const report::recorded_run& run,
                       const std::filesystem::path& path, const std::string& format, bool verbose) {
  if (format == "json") return run.content().dump(2) + "\n";
  if (format == "html") return report::html::page({path});
  if (format == "csv") {
    const std::vector rows{with_backend_labels(report::row_of(run))};
    return rendered(report::output_of_runs(rows, language::english, false), format, verbose);
  }
  const std::filesystem::path folder = is_directory(path) ? path : path.parent_path();
  const std::string details =
      fmt::format("{} report --verbose {}", own_name(c), shell_word(path.string()));
  const bool has_timings = !report::lost_its_server(run) && !report::has_failed_probe(run);
  return report::render(report::run_output(run, folder, details), format,
                        {width_of(stdout), style_of(screen_of(stdout)),
                         is_brief(stdout, verbose) || (!verbose && !has_timings)});
}

}  // namespace lockmark::cli
