#include "studies/claims/summary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::claims {
namespace {

constexpr std::array worst_first{answer::refuted, answer::inconclusive, answer::depends,
                                 answer::confirmed};

template <class Predicate>
std::vector<std::string> ids_where(const std::vector<tested>& all, Predicate wanted) {
  std::vector<std::string> ids;
  for (const tested& t : all) {
    if (wanted(t.verdict)) ids.push_back(t.what.id);
  }
  return ids;
}

}  // namespace

std::vector<std::string> tally(const std::vector<tested>& all) {
  std::vector<std::string> lines;
  for (const answer a : worst_first) {
    const auto ids = ids_where(all, [a](const judgement& j) { return j.is == a; });
    if (!ids.empty())
      lines.push_back(fmt::format("{} {}: {}", ids.size(), name_of(a), joined(ids)));
  }
  for (const answer a : worst_first) {
    const auto ids = ids_where(
        all, [a](const judgement& j) { return !j.explanation.empty() && j.explained == a; });
    if (ids.empty() || a == answer::confirmed) continue;
    lines.push_back(fmt::format("Explanation {}: {}", name_of(a), joined(ids)));
  }
  return lines;
}

report::sheet_section first_statements(const std::vector<tested>& all, std::size_t width) {
  constexpr std::size_t most_lines = 10;
  constexpr std::size_t margin = std::string_view("claim  inconclusive  ").size();
  report::sheet_table table{
      "", {{"", "claim", false}, {"", "verdict", false}, {"", "statement", false, true}}};
  std::size_t lines = 0;
  for (const answer a : worst_first) {
    const auto shade = a == answer::inconclusive ? report::tone::doubtful : report::tone::plain;
    for (const tested& t : all) {
      if (t.verdict.is != a) continue;
      lines += report::terminal_lines(t.what.says, std::max(width, 2 * margin) - margin).size();
      if (lines > most_lines) break;
      table.rows.push_back({{t.what.id}, {std::string(name_of(a)), shade}, {t.what.says}});
    }
  }
  const std::size_t omitted = all.size() - table.rows.size();
  report::sheet_section section;
  section.add_table(std::move(table));
  const std::string rest = omitted == 0 ? "" : " and " + counted(omitted, "more claim");
  section.add({fmt::format("See --verbose for the evidence{}.", rest), report::text_role::note});
  return section;
}

}  // namespace lockmark::claims
