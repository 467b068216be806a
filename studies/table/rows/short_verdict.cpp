#include "studies/table/rows/short_verdict.hpp"

#include <algorithm>
#include <tuple>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/strings.hpp"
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

auto finding_type(const verdicts::obligation& o) {
  const std::string cause = o.of == verdicts::kind::progress ? o.cause : "";
  return std::tuple(o.of, o.is, cause, o.of == verdicts::kind::advisory ? o.why.id : "");
}

std::string finding_text(const verdicts::obligation& o, const sheet& to) {
  std::string text = headline_of(verdicts::sentence_of(o, to.in));
  if (!to.is_brief || display_width(text) <= widest_short_finding) return text;
  return std::string(leading_columns(text, widest_short_finding)) + "...";
}

// One line for each type of finding, the worst first.
std::vector<std::string> finding_lines(const sheet& to) {
  std::vector<verdicts::obligation> left = to.verdict.findings();
  std::erase_if(left, is_about_bound);
  // A failed probe is also a violation or a stuck key.
  std::erase_if(left, [has_failed = to.verdict.is() == verdicts::grade::fail](const auto& o) {
    return has_failed && o.of == verdicts::kind::lock_probe && o.is == verdicts::state::refuted;
  });
  std::vector<std::string> lines;
  while (!left.empty() && lines.size() < most_short_findings) {
    const std::string text = finding_text(left.front(), to);
    const auto type = finding_type(left.front());
    std::vector<std::string> others;
    for (const verdicts::obligation& o : left) {
      if (finding_type(o) == type && o.subject != left.front().subject) others.push_back(o.subject);
    }
    const std::size_t alike =
        std::erase_if(left, [&type](const auto& o) { return finding_type(o) == type; });
    std::erase_if(left, [&](const auto& o) { return finding_text(o, to) == text; });
    if (to.made_for == medium::markdown && !others.empty()) {
      lines.push_back(
          text_of(msg<"table_same_kind">(text, joined(distinct(others), {}, "; ")), to.in));
      continue;
    }
    lines.push_back(alike == 1 ? text : text_of(msg<"verdict_more">(text, alike - 1), to.in));
  }
  if (!left.empty()) {
    lines.push_back(sentence_of(msg<"short_findings">(left.size()), to.in));
  }
  return lines;
}

std::string bounds_caveat(const std::vector<row>& rows, const sheet& to) {
  std::size_t limited = 0, disturbed = 0;
  for (const row& r : rows) {
    if (!r.obligations.has(verdicts::kind::full_speed, verdicts::state::refuted)) continue;
    const bool has_own_limit = std::ranges::any_of(r.reasons, is_generator_limit, &message::type);
    if (!has_own_limit && std::ranges::none_of(r.reasons, is_host_noise, &message::type)) continue;
    const bool is_own = r.bound ? r.affected.is_own_limit : has_own_limit;
    ++(is_own ? limited : disturbed);
  }
  const auto caveat = disturbed > limited ? msg<"short_busy">
                      : limited > 0       ? msg<"short_generator">
                                          : msg<"short_low_peak">;
  const std::string text = sentence_of(caveat(), to.in);
  return to.is_brief ? sentence_of(msg<"short_see_verbose">(text), to.in) : text;
}

void add_short_headline(const std::string& reason, sheet& to) {
  const std::string word = to.verdict.word(to.in);
  const std::string start = text_of(msg<"closing_in">(word, ""), to.in);
  std::string whole = reason.find(start) == std::string::npos ? start + reason : reason;
  if (to.verdict.main_fact()) whole = sentence_of(msg<"verdict_fact_first">(reason, word), to.in);
  if (to.made_for == medium::markdown) {
    to.conclusion.add({.text = whole, .emphasis = word});
  } else if (to.is_brief || to.verdict.exit_status() == 0) {
    to.conclusion.add({whole, text_role::headline, tone_of(to.verdict)});
  } else {
    to.conclusion.add({word, text_role::headline});
    to.conclusion.add({reason});
  }
  to.has_headline = true;
}

}  // namespace

void add_short_verdict(const std::vector<row>& rows, const message& if_passed,
                       const std::vector<std::string>& answers, sheet& to) {
  std::vector<std::string> caveats = finding_lines(to);
  std::string reason = sentence_of(if_passed, to.in);
  if (to.verdict.exit_status() != 0) {
    reason = caveats.at(0);
    caveats.erase(caveats.begin());
    const auto is_intact = [](const row_refs& lock) {
      return std::ranges::none_of(lock, &row::failed);
    };
    if (to.made_for == medium::markdown && std::ranges::any_of(rows_by_lock(rows), is_intact))
      caveats.push_back(sentence_of(if_passed, to.in));
  } else if (to.verdict.main_fact()) {
    reason = text_of(if_passed, to.in);
    if (!caveats.empty()) {
      reason = text_of(msg<"short_fact_then">(caveats.front(), reason), to.in);
      caveats.erase(caveats.begin());
    } else if (std::ranges::none_of(rows, &row::is_control)) {
      reason = text_of(msg<"short_no_contention">(reason), to.in);
    }
  }
  if (std::ranges::any_of(to.verdict.findings(), is_about_bound)) {
    caveats.push_back(bounds_caveat(rows, to));
    // A review has no --verbose to turn to.
    const std::string why =
        text_of(std::ranges::find_if(to.verdict.findings(), is_about_bound)->why, to.in);
    if (to.made_for == medium::markdown) caveats.back() += " (" + why + ")";
  }
  if (to.is_brief) to.conclusion.add_all(answers, text_role::line);
  add_short_headline(reason, to);
  if (!to.is_brief) to.conclusion.add_all(answers, text_role::line);
  to.conclusion.add_all(caveats, text_role::line);
  if (!to.is_brief) return;
  // The findings cover the unmet limits. add_verdict() would list every limit of every row.
  to.verdict = verdicts::conclude(
      to.verdict.obligations().where([](const auto& o) { return o.of != verdicts::kind::limit; }));
}

}  // namespace lockmark::report
