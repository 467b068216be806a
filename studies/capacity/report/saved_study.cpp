#include "studies/capacity/report/saved_study.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"
#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

std::string with_grouped_digits(std::string_view text) {
  const auto grouped = [](std::string_view word) {
    const std::string digits(word.substr(0, word.find_first_not_of("0123456789")));
    return with_separators(digits).append(word.substr(digits.size()));
  };
  return joined(split(text, ' '), grouped, " ");
}

// The values of a plan are saved only as text, without separators.
void group_digits(std::vector<saved_plan_line>& plan) {
  for (saved_plan_line& line : plan) {
    line.shown_value = with_grouped_digits(line.value);
    line.shown_range = with_grouped_digits(line.range);
  }
}

// The job of an earlier release may have keys that parse_job() refuses.
std::string client_in_job(const std::string& job) {
  constexpr std::string_view option = "\n  client: ";
  const std::size_t at = job.find(option);
  if (at == std::string::npos) return "";
  const std::size_t first = at + option.size();
  std::string file = job.substr(first, job.find('\n', first) - first);
  std::erase(file, '"');
  return file;
}

}  // namespace

saved_study load_study(const json& content) {
  auto study = stored::decode<saved_study>(content);
  study.client_file = client_in_job(study.job);
  group_digits(study.plan);
  for (saved_growth& rate : study.growth) group_digits(rate.plan);
  study.answer_quotes_limit = study.answer.reason.contains(limit_range(study));
  return study;
}

// Before version 1.4, the interval started at the confirmed rate.
std::string limit_range(const saved_study& study) {
  return low_to_high(study.limit_per_s.value ? study.limit_per_s : study.highest_rate_per_s,
                     as_rate_with_unit);
}

saved_plan_line line_named(const std::vector<saved_plan_line>& plan, std::string_view name) {
  const auto line = std::ranges::find(plan, name, &saved_plan_line::name);
  return line == plan.end() ? saved_plan_line{} : *line;
}

std::string as_time(const number& s) {
  return s ? seconds_text(*s) : "-";
}

std::string as_rate(const number& per_s) {
  return per_s ? report::rate_text(*per_s) : "-";
}

std::string as_rate_with_unit(const number& per_s) {
  return per_s ? per_second_text(*per_s) : "-";
}

std::string as_late_share(const number& share) {
  return share ? percent_text(*share) : "-";
}

std::string as_whole_number(const number& value) {
  // Adding zero turns -0 into 0.
  return value ? with_separators(fmt::format("{:.0f}", std::round(*value) + 0.0)) : "-";
}

std::string as_error(const number& share) {
  return share ? report::ratio_change_text(1 + *share) : "-";
}

std::string as_digits(const number& value, int digits) {
  return value ? fmt::format("{:.{}g}", *value, digits) : "-";
}

std::string as_quantile_time(const saved_percentile::time& time) {
  if (!time.refused) return (time.at_least ? "> " : "") + as_time(time.s);
  return time.of_grants_s ? fmt::format("refused (grants: {})", as_time(time.of_grants_s))
                          : "refused";
}

std::string low_to_high(const saved_figure& figure, number_format format) {
  return format(figure.low) + " to " + format(figure.high);
}

std::string with_interval(const saved_figure& figure, number_format format) {
  if (!figure.value) return "-";
  return fmt::format("{} ({})", format(figure.value), low_to_high(figure, format));
}

}  // namespace lockmark::capacity
