#include "harness/job/trace/description.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/job/trace/display.hpp"

namespace lockmark::trace {
namespace {

std::string rounded_duration(duration d) {
  const double ms = std::chrono::duration<double, std::milli>(d).count();
  if (ms < 1000) return fmt::format("{:.4g} ms", ms);
  return ms < 1e6 ? fmt::format("{:.4g} s", ms / 1000) : fmt::format("{:.0f} s", ms / 1000);
}

std::string hottest_keys_text(const summary& trace) {
  constexpr std::size_t most_keys = 3;
  std::size_t rank = 0;
  return joined(trace.hottest | std::views::take(most_keys),
                [&rank](const hot_key& key) { return fmt::format("#{} {}", ++rank, key.name); });
}

}  // namespace

std::string describe_skipped(const interpretation& read_as) {
  std::uint64_t total = 0;
  std::vector<std::string> reasons;
  reasons.reserve(read_as.skipped.size());
  for (const skipped_rows& s : read_as.skipped) {
    total += s.count;
    reasons.push_back(fmt::format("{} ({}line {})", s.reason,
                                  s.count == 1 ? "" : fmt::format("{}, first in ", s.count),
                                  s.first_line));
  }
  if (total == 0) return "";
  return fmt::format("skipped {}: {}", counted(total, "row"), fmt::join(reasons, ", "));
}

summary with_ranks_for_keys(summary trace) {
  std::size_t rank = 0;
  for (hot_key& key : trace.hottest) key.name = fmt::format("#{}", ++rank);
  return trace;
}

std::string describe_trace(std::string_view file, const summary& trace, std::string_view job_hold) {
  const interpretation& read_as = trace.read_as;
  const std::string skipped = describe_skipped(read_as);
  std::string text = fmt::format("trace {}: {}\n", displayable(file), read_as.format);
  const auto add = [&text](std::string_view label, const std::string& line) {
    text += fmt::format("  {:<8}{}\n", label, line);
  };
  add("rows",
      fmt::format("{} over {}; {}", counted(trace.rows, "request"), rounded_duration(trace.span),
                  skipped.empty() ? "none skipped" : skipped));
  add("time", read_as.time);
  add("key", fmt::format("{}; {}{}", read_as.key, trace.keys ? "" : "about ",
                         counted(trace.estimated_keys, "distinct key")));
  add("hottest", hottest_keys_text(trace));
  add("hold", trace.median_hold
                  ? fmt::format("{}; median {}", read_as.hold, rounded_duration(*trace.median_hold))
                  : fmt::format("none from the file, so the job's hold of {} is used", job_hold));
  for (const std::string& warning : read_as.warnings) add("warning", warning);
  for (const std::string& note : read_as.notes) add("note", note);
  return text;
}

std::string describe_losses(std::string_view file, const summary& trace) {
  std::string text;
  const auto add = [&](const std::string& line) {
    if (!line.empty()) text += fmt::format("trace {}: {}\n", displayable(file), line);
  };
  add(describe_skipped(trace.read_as));
  for (const std::string& warning : trace.read_as.warnings) add(warning);
  return text;
}

}  // namespace lockmark::trace
