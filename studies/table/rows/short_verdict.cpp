#include "studies/table/rows/short_verdict.hpp"

#include <algorithm>
#include <tuple>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/output.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/rows/findings.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_short_findings = 2;
constexpr std::size_t widest_short_finding = 190;

bool is_about_bound(const verdicts::obligation& o) {
  return o.of == verdicts::kind::full_speed ||
         (o.of == verdicts::kind::advisory && o.why.is(finding_type::low_peak));
}

auto sort_of_finding(const verdicts::obligation& o) {
  const std::string cause = o.of == verdicts::kind::progress ? o.cause : "";
  return std::tuple(o.of, o.is, cause, o.of == verdicts::kind::advisory ? o.why.id : "");
}

struct finding_group {
  std::string text;                     // of the first finding
  std::size_t more = 0;                 // findings of the same sort
  std::vector<std::string> subjects{};  // of those

  sheet_text line(language in) const {
    const auto counted = [&](const std::string& first) {
      return more == 0 ? first : text_of(msg<"verdict_more">(first, more), in);
    };
    const std::string start(leading_columns(text, widest_short_finding));
    return {.text = counted(text),
            .role = text_role::line,
            .brief = counted(start == text ? text : start + "...")};
  }
};

// One group for each sort of finding, the worst first. The last may count the other findings.
std::vector<finding_group> finding_groups(const verdicts::verdict& v, language in) {
  const auto text = [in](const verdicts::obligation& o) { return headline_of(sentence_of(o, in)); };
  std::vector<verdicts::obligation> left = v.findings();
  std::erase_if(left, is_about_bound);
  // A failed probe is also a violation or a stuck key.
  std::erase_if(left, [has_failed = v.is() == verdicts::grade::fail](const auto& o) {
    return has_failed && o.of == verdicts::kind::lock_probe && o.is == verdicts::state::refuted;
  });
  std::vector<finding_group> groups;
  while (!left.empty() && groups.size() < most_short_findings) {
    const verdicts::obligation first = left.front();
    const auto is_alike = [&first](const auto& o) {
      return sort_of_finding(o) == sort_of_finding(first);
    };
    finding_group& group = groups.emplace_back(text(first));
    for (const verdicts::obligation& o : left) {
      if (is_alike(o) && o.subject != first.subject) group.subjects.push_back(o.subject);
    }
    group.more = std::erase_if(left, is_alike) - 1;
    std::erase_if(left, [&](const auto& o) { return text(o) == group.text; });
  }
  if (!left.empty()) groups.push_back({sentence_of(msg<"short_findings">(left.size()), in)});
  return groups;
}

message bounds_caveat(const std::vector<row>& rows) {
  std::size_t limited = 0, disturbed = 0;
  for (const row& r : rows) {
    if (!r.obligations.has(verdicts::kind::full_speed, verdicts::state::refuted)) continue;
    const bool has_own_limit = std::ranges::any_of(r.reasons, is_generator_limit, &message::type);
    if (!has_own_limit && std::ranges::none_of(r.reasons, is_host_noise, &message::type)) continue;
    const bool is_own = r.bound ? r.affected.is_own_limit : has_own_limit;
    ++(is_own ? limited : disturbed);
  }
  if (disturbed > limited) return msg<"short_busy">();
  return limited > 0 ? msg<"short_generator">() : msg<"short_low_peak">();
}

// The headline of a table that passed. `finding` is its worst reservation about a lock, if any.
std::string passed_headline(const std::vector<row>& rows, message reason,
                            const std::string& finding, const sheet& to) {
  if (!to.verdict.main_fact()) return to.verdict.after_word(sentence_of(reason, to.in), to.in);
  if (!finding.empty()) {
    reason = msg<"short_fact_then">(finding, reason);
  } else if (std::ranges::none_of(rows, &row::is_control)) {
    reason = msg<"short_no_contention">(reason);
  }
  return sentence_of(msg<"verdict_fact_first">(reason, to.verdict.word(to.in)), to.in);
}

sheet_section headline_blocks(const std::vector<row>& rows, const message& if_passed,
                              const sheet_text& finding, const sheet& to) {
  const bool has_passed = to.verdict.exit_status() == 0;
  const auto whole = [&](const std::string& text) {
    return has_passed ? passed_headline(rows, if_passed, text, to)
                      : to.verdict.after_word(text, to.in);
  };
  const std::string word = to.verdict.word(to.in);
  sheet_section blocks;
  blocks.add({.text = whole(finding.text),
              .role = text_role::headline,
              .shade = tone_of(to.verdict),
              .emphasis = word,
              .brief = whole(finding.brief.value_or(""))},
             {has_passed ? medium::all : medium::summary | medium::markdown, headline_id});
  if (has_passed) return blocks;
  blocks.add({word, text_role::headline}, {medium::html, headline_id});
  blocks.add({finding.text}, {medium::html});
  return blocks;
}

}  // namespace

void add_short_verdict(const std::vector<row>& rows, const message& if_passed,
                       const sheet_section& answers, medium shown, sheet& to) {
  const verdicts::verdict& v = to.verdict;
  const auto add = [&](sheet_text text, medium in = medium::all) {
    text.role = text_role::line;
    to.conclusion.add(std::move(text), {in & shown});
  };
  const std::vector<finding_group> groups = finding_groups(v, to.in);
  const bool leads_with_finding = !groups.empty() && (v.exit_status() != 0 || v.main_fact());
  const sheet_text lead = leads_with_finding ? groups.front().line(to.in) : sheet_text{""};
  to.conclusion.append(answers, medium::summary & shown);
  to.conclusion.append(headline_blocks(rows, if_passed, lead, to), shown);
  to.conclusion.append(answers, medium::pages & shown);
  // Markdown has more detail, because its reader has no --verbose and no folded sections.
  for (const finding_group& group : groups) {
    to.conclusion.cover({group.text}, shown);
    if (!leads_with_finding || &group != &groups.front()) add(group.line(to.in));
    if (group.subjects.empty()) continue;
    const message similar = msg<"table_same_kind">(joined(distinct(group.subjects), {}, "; "));
    add({sentence_of(similar, to.in)}, medium::markdown);
  }
  const auto is_intact = [](const row_refs& lock) {
    return std::ranges::none_of(lock, &row::failed);
  };
  if (v.exit_status() != 0 && std::ranges::any_of(rows_by_lock(rows), is_intact))
    add({sentence_of(if_passed, to.in)}, medium::markdown);
  if (const auto bound = std::ranges::find_if(v.findings(), is_about_bound);
      bound != v.findings().end()) {
    const std::string caveat = sentence_of(bounds_caveat(rows), to.in);
    add({.text = caveat, .brief = sentence_of(msg<"short_see_verbose">(caveat), to.in)},
        medium::summary | medium::html);
    add({caveat + " (" + text_of(bound->why, to.in) + ")"}, medium::markdown);
  }
  // The findings cover the unmet limits. add_verdict() would list every limit of every row.
  for (const verdicts::obligation& o : v.obligations().only({verdicts::kind::limit}).all())
    to.conclusion.cover({id_of(o)}, medium::summary & shown);
}

}  // namespace lockmark::report
