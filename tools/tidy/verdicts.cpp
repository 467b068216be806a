// Keeps verdicts in one place: other code records obligations, and shows what was concluded.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "tools/tidy/rules.hpp"
#include "tools/tidy/text.hpp"

namespace lockmark::tidy {
namespace {

struct reserved_decision {
  std::vector<std::string_view> signs;
  std::vector<std::string_view> owners;  // beginnings of paths
  std::string_view instead;
};

const std::vector<reserved_decision>& reserved_decisions() {
  static const std::vector<reserved_decision> table = {
      // The last three color a progress bar, a checklist and the direction of a change.
      {{"tone::good"},
       {"harness/output/verdict_view.cpp", "harness/output/text/style.hpp",
        "runner/console/progress.cpp", "program/commands/command_doctor.cpp",
        "studies/table/comparison/changes.cpp"},
       "only a verdict is green: use report::tone_of()"},
      {{"outcome::passed", "outcome::failed", "outcome::error", "outcome::skipped"},
       {"harness/output/verdict_view.cpp", "harness/output/test_case.hpp",
        "harness/output/junit/junit.cpp", "harness/output/output.cpp"},
       "a JUnit case gets its outcome from report::set_result()"},
      {{"at(\"held\")", "\"verdict\", \"held\"", "/verdict/held"},
       {"harness/analysis/verdict/"},
       "ask the run's ledger whether the lock held: use row::lock_state()"},
      {{"return 1;", "return 3;", "? 1 : 3", "? 3 : 0"},
       // program.cpp handles exceptions, and the others return counts and numbers.
       {"harness/", "program/program.cpp", "studies/audit/stage/", "studies/audit/tally.cpp",
        "studies/capacity/search/", "studies/gate/decision/", "studies/gate/evidence/",
        "studies/table/table_lines.cpp"},
       "a command's exit status is that of its verdict: record an obligation instead"},
  };
  return table;
}

bool is_product_code(std::string_view path) {
  const auto is_in = [path](std::string_view folder) { return path.starts_with(folder); };
  return std::ranges::any_of(std::array{"harness/", "runner/", "studies/", "program/"}, is_in) &&
         !path.ends_with("_test.cpp") && path.find("/testing/") == std::string_view::npos;
}

}  // namespace

std::vector<violation> check_verdicts(std::string_view path, std::string_view text) {
  std::vector<violation> found;
  if (!is_product_code(path)) return found;
  const auto owns = [path](std::string_view owner) { return path.starts_with(owner); };
  for (const reserved_decision& decision : reserved_decisions()) {
    if (std::ranges::any_of(decision.owners, owns)) continue;
    int number = 0;
    for (const std::string_view line : lines_of(text)) {
      ++number;
      for (const std::string_view sign : decision.signs) {
        if (line.find(sign) == std::string_view::npos) continue;
        found.push_back(
            {std::string{path}, number, fmt::format("has {}; {}", sign, decision.instead)});
      }
    }
  }
  return found;
}

}  // namespace lockmark::tidy
