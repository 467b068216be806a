#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>

#include "harness/output/output.hpp"
#include "harness/output/text/markdown.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {
namespace {

bool not_held(const row& r) {
  return r["violations"].value.value_or(0) > 0;
}

// "1 run", "3 runs".
std::string runs(std::size_t n) {
  return fmt::format("{} run{}", n, n == 1 ? "" : "s");
}

std::string title(const std::vector<row>& rows, const verdicts::verdict& v) {
  const auto failed = static_cast<std::size_t>(std::count_if(rows.begin(), rows.end(), not_held));
  if (failed > 0) return fmt::format("{} of {} NOT HELD", failed, runs(rows.size()));
  const auto stuck = std::ranges::count_if(rows, &row::stuck);
  if (stuck > 0) return fmt::format("{} of {} STUCK", stuck, runs(rows.size()));
  return fmt::format("{}, {}", runs(rows.size()), v.is_green() ? "all held" : v.word());
}

// "2 INVALID: do not use the results", for each count above 0.
sheet_section row_counts(const std::vector<row>& rows) {
  sheet_section list;
  const auto tell = [&](const char* what, auto matches) {
    const auto n = std::count_if(rows.begin(), rows.end(), matches);
    if (n == 0) return;
    list.add({.text = fmt::format("{} {}", n, what),
              .role = text_role::item,
              .emphasis = std::to_string(n)});
  };
  tell("not held: two clients held the same key at once, or an update was lost",
       [](const row& r) { return not_held(r) && !r.only_stale_tokens; });
  tell("not held: a fencing token did not increase",
       [](const row& r) { return r.only_stale_tokens; });
  tell("STUCK: a key could not be acquired although no client held it",
       [](const row& r) { return r.stuck(); });
  tell("with errors without a fault to explain them",
       [](const row& r) { return r.unexpected_errors; });
  tell("INVALID: do not use the results", [](const row& r) { return r.complete && !r.valid; });
  tell("incomplete: only partial results are available", [](const row& r) { return !r.complete; });
  tell("limited by the load generator: actual performance is at least as good as shown",
       [](const row& r) { return r.bound; });
  tell("valid",
       [](const row& r) { return r.valid && !r.bound && !r.stuck() && !r.unexpected_errors; });
  return list;
}

// The first `shown` rows as a table, and the number of rows left out.
sheet_section first_rows(const std::vector<row>& rows, std::size_t shown, language in) {
  const std::vector<row> part(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(shown));
  sheet_section section = metrics_section(part, medium::markdown, in, false);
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

void fill_comment(const std::vector<row>& rows, sheet& to) {
  std::vector<row> to_look_at;  // the most serious first
  const auto odd = [](const row& r) {
    return r.verdict().exit_status() != 0 || r.unexpected_errors;
  };
  std::ranges::copy_if(rows, std::back_inserter(to_look_at), odd);
  std::ranges::stable_partition(to_look_at, &row::failed);
  to.markdown_title = "lockmark: " + title(rows, to.verdict);
  to.conclusion = row_counts(rows);
  to.starts_with_conclusion = true;
  add_verdict(to);
  // `is_comment` is set last, because it would truncate the text that is measured here.
  const auto fill = [&](std::size_t looked_at, std::size_t shown) {
    to.sections = {first_rows(to_look_at, looked_at, to.in), first_rows(rows, shown, to.in)};
    to.sections[0].title = "Runs that need attention";
    to.sections[1].title = "Full table: " + runs(rows.size());
    to.sections[1].is_folded = true;
    constexpr std::size_t longer_headings = 3;
    return sheet_markdown(to).size() + longer_headings <= most_markdown_bytes;
  };
  const std::size_t looked_at =
      most_that_fit(to_look_at.size(), [&](std::size_t n) { return fill(n, 0); });
  fill(looked_at, most_that_fit(rows.size(), [&](std::size_t n) { return fill(looked_at, n); }));
  to.is_comment = true;
}

}  // namespace lockmark::report
