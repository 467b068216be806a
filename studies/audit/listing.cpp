#include "studies/audit/listing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "runner/console/terminal.hpp"
#include "studies/audit/case_list.hpp"

namespace lockmark::cli {
namespace {

std::string group_of_case(const audit::case_result& c) {
  return c.id.substr(0, c.id.find('.'));
}

std::vector<std::string> group_lines(std::vector<audit::case_result> cases) {
  const std::size_t skipped =
      std::erase_if(cases, [](const auto& c) { return !c.shown.finding.empty(); });
  constexpr std::size_t groups_per_line = 4;
  const std::vector<std::string> groups = distinct(cases, group_of_case);
  std::vector lines{
      fmt::format("{} in {}:", counted(cases.size(), "case"), counted(groups.size(), "group"))};
  for (std::size_t i = 0; i < groups.size(); ++i) {
    (i % groups_per_line == 0 ? lines.emplace_back("  ") : lines.back().append("     ")) +=
        fmt::format("{:<11}{:>3}", groups[i], std::ranges::count(cases, groups[i], group_of_case));
  }
  if (skipped > 0)
    lines.push_back(fmt::format("Skipped for this lock: {}.", counted(skipped, "case")));
  lines.emplace_back();
  lines.emplace_back(
      "Add --case 'GROUP.*' to list the cases of a group, or --verbose to list all.");
  return lines;
}

std::string case_lines(const std::vector<audit::case_result>& cases) {
  std::string lines;
  for (const audit::case_result& c : cases) {
    const std::string& reason = c.shown.finding;
    lines +=
        fmt::format("{:<29} {}\n", c.id, reason.empty() ? c.title : "(skipped: " + reason + ")");
  }
  return lines;
}

std::string each_case_json(const std::vector<audit::case_result>& cases) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const audit::case_result& c : cases) {
    all.push_back({{"id", c.id}, {"title", c.title}, {"skip_reason", c.shown.finding}});
  }
  return all.dump(2) + "\n";
}

}  // namespace

void list_cases(const std::vector<audit::case_result>& cases, const audit_options& given) {
  if (given.output.format == "json") return print_result(each_case_json(cases));
  report::sheet summary;
  summary.conclusion.add_all(group_lines(cases), report::text_role::paragraph);
  print_listing(summary, case_lines(cases), given.output.verbose || !given.plan.only.empty());
}

std::vector<audit::case_result> cases_without_server(const audit_options& given) {
  std::vector<audit::case_result> cases;
  for (const audit::audit_case& c : audit::all_cases({})) {
    if (audit::selects_case(given.plan.only, c.id)) cases.push_back({c.id, c.title});
  }
  if (cases.empty()) {
    fmt::print(stderr, "No case matches --case. Add --on for the cases that depend on a lock.\n");
  }
  return cases;
}

}  // namespace lockmark::cli
