// Keeps decisions on types, and keeps evidence flowing one way.
#include <algorithm>
#include <regex>

#include "tools/tidy/graph.hpp"
#include "tools/tidy/rules.hpp"
#include "tools/tidy/text.hpp"

namespace lockmark::tidy {
namespace {

struct finding_rule {
  std::string_view hint;  // a line without this is not searched, because std::regex is slow
  std::regex sign;
  std::vector<std::string_view> applies_to;  // beginnings of paths
  std::vector<std::string_view> except;
  const char* instead;
};

std::vector<finding_rule> finding_rules() {
  const std::vector<std::string_view> product{"harness/", "runner/", "studies/", "program/"};
  // The cases of an audit have ids that users select them by.
  const std::vector<std::string_view> with_other_ids{"studies/audit/"};
  const std::vector<std::string_view> with_other_texts{
      // These read the text of users, of their programs and of the kernel.
      "harness/job/trace/", "harness/job/faults/plan_reader.cpp",
      "studies/audit/model/exceptions.cpp", "harness/measure/host/host.cpp",
      // This reads a stored format.
      "studies/gate/report/history.cpp",
      // These only lay a text out.
      "program/commands/help/help_page.cpp", "runner/console/terminal.cpp"};
  return {
      {"id",
       std::regex(R"re((\b|_)id("\)|"\]|"\}\))?( [=!]= "|\.(starts_with|ends_with|find)\("))re"
                  R"re(|&message::id)re"),
       product, with_other_ids, "matches a message's id; give the message a type in its catalog"},
      {"(\"",
       std::regex(R"re((\.find|\.contains|starts_with|ends_with)\("[^"]*)re"
                  R"re(([a-z]{2} | [a-z(]{2}|INVALID|PASS|FAILED)|what\(\)\)?\.(find|contains))re"),
       product, with_other_texts, "searches a sentence; pass the fact as a field or a type"},
      {"bottleneck",
       std::regex(R"re([.>"/]bottleneck\b)re"),
       {"harness/output/limits/", "harness/measure/", "harness/analysis/", "runner/", "studies/"},
       // These make the bottleneck, or show it.
       {"harness/analysis/bottleneck.", "harness/analysis/result.hpp",
        "harness/analysis/saving/verdict_sections.cpp", "studies/audit/slow_requests.cpp",
        "studies/capacity/report/study_record.cpp", "studies/capacity/report/report_summary.cpp"},
       "reads the bottleneck, which is advice; decide by the evidence instead"},
  };
}

}  // namespace

std::vector<violation> check_findings(std::string_view path, std::string_view text) {
  static const std::vector<finding_rule> rules = finding_rules();
  std::vector<violation> found;
  if (is_for_tests(path) || path == "harness/analysis/stored/run_record.cpp") return found;
  const auto is_in = [path](std::string_view start) { return path.starts_with(start); };
  for (const finding_rule& rule : rules) {
    if (std::ranges::none_of(rule.applies_to, is_in) || std::ranges::any_of(rule.except, is_in))
      continue;
    int number = 0;
    for (const std::string_view line : lines_of(text)) {
      ++number;
      if (line.find(rule.hint) == std::string_view::npos) continue;
      if (std::regex_search(line.begin(), line.end(), rule.sign))
        found.push_back({std::string{path}, number, rule.instead});
    }
  }
  return found;
}

}  // namespace lockmark::tidy
