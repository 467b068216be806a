#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/output.hpp"
#include "harness/output/text/markdown.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {
namespace {

std::string title(const std::vector<row>& rows, const verdicts::verdict& v) {
  const auto failed = std::ranges::count_if(rows, &row::has_violations);
  if (failed > 0) return fmt::format("{} of {} NOT HELD", failed, counted(rows.size(), "run"));
  const auto stuck = std::ranges::count_if(rows, &row::stuck);
  if (stuck > 0) return fmt::format("{} of {} STUCK", stuck, counted(rows.size(), "run"));
  return fmt::format("{}, {}", counted(rows.size(), "run"), v.is_green() ? "all held" : v.word());
}

// "2 INVALID: do not use the results", for each count above 0.
sheet_section row_counts(const std::vector<row>& rows) {
  sheet_section list;
  const auto tell = [&](const char* what, auto matches) {
    const auto n = std::ranges::count_if(rows, matches);
    if (n == 0) return;
    list.add({.text = fmt::format("{} {}", n, what),
              .role = text_role::item,
              .emphasis = std::to_string(n)});
  };
  tell("not held: two clients held the same key at once, or an update was lost",
       [](const row& r) { return r.has_violations() && !r.only_stale_tokens; });
  tell("not held: a fencing token did not increase", &row::only_stale_tokens);
  tell("STUCK: a key could not be acquired although no client held it", &row::stuck);
  tell("with errors without a fault to explain them", &row::unexpected_errors);
  tell("INVALID: do not use the results", [](const row& r) { return r.complete && !r.valid; });
  tell("incomplete: only partial results are available", [](const row& r) { return !r.complete; });
  tell("limited by the load generator: actual performance is at least as good as shown",
       &row::bound);
  tell("valid",
       [](const row& r) { return r.valid && !r.bound && !r.stuck() && !r.unexpected_errors; });
  return list;
}

// The first `shown` rows as a table, and the number of rows left out.
sheet_section first_rows(const std::vector<row>& rows, std::size_t shown, language in) {
  const std::vector<row> part(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(shown));
  sheet_section section = metrics_section(part, in, false);
  if (shown < rows.size()) {
    section.add({.text = fmt::format("{} of {} rows are omitted to keep this report short. To see "
                                     "all rows, use",
                                     rows.size() - shown, rows.size()),
                 .command = "lockmark report --format csv"});
  }
  return section;
}

// The largest number up to `most` that fits, or 0.
std::size_t most_that_fit(std::size_t most, const std::function<bool(std::size_t)>& is_short) {
  if (is_short(most)) return most;
  std::size_t fits = 0;
  while (fits < most) {
    const std::size_t middle = fits + (most - fits + 1) / 2;
    if (is_short(middle)) {
      fits = middle;
    } else {
      most = middle - 1;
    }
  }
  return fits;
}

}  // namespace

void add_comment(const std::vector<row>& rows, sheet& to) {
  const auto odd = [](const row& r) {
    return r.verdict().exit_status() != 0 || r.unexpected_errors;
  };
  std::vector<row> to_look_at = filtered(rows, odd);  // the most serious first
  std::ranges::stable_partition(to_look_at, &row::failed);
  to.markdown_title = "lockmark: " + title(rows, to.verdict);
  to.is_comment = true;
  to.conclusion.append(row_counts(rows), medium::markdown);

  // The draft is no comment, because that would truncate the text that is measured here.
  sheet draft{.in = to.in,
              .markdown_title = to.markdown_title,
              .conclusion = row_counts(rows),
              .verdict = to.verdict,
              .method = to.method};
  add_verdict(draft);
  const auto fits = [&](std::size_t looked_at, std::size_t shown) {
    draft.sections.clear();
    draft.add_section("Runs that need attention", false, medium::markdown)
        .append(first_rows(to_look_at, looked_at, to.in));
    draft.add_section("Full table: " + counted(rows.size(), "run"), true, medium::markdown)
        .append(first_rows(rows, shown, to.in));
    constexpr std::size_t longer_headings = 3;
    return sheet_markdown(draft).size() + longer_headings <= most_markdown_bytes;
  };
  const std::size_t looked_at =
      most_that_fit(to_look_at.size(), [&](std::size_t n) { return fits(n, 0); });
  fits(looked_at, most_that_fit(rows.size(), [&](std::size_t n) { return fits(looked_at, n); }));
  to.sections.append_range(draft.sections);
}

}  // namespace lockmark::report
