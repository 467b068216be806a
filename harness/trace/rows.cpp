#include "harness/trace/rows.hpp"

#include <fmt/format.h>

#include <array>

namespace lockmark::trace {
namespace {

std::string_view describe(timestamp::origin since) {
  constexpr std::array<std::string_view, 4> names{"an absolute time", "a date without a time zone",
                                                  "a time without a date", "an offset"};
  return names.at(static_cast<std::size_t>(since));
}

}  // namespace

void row_parser::parse(const row_text& text, const columns& names, bool comma_may_group) {
  const auto format = [&](const std::optional<column>& c) {
    return number_format{.unit = c ? c->unit : std::nullopt, .comma_may_group = comma_may_group};
  };
  const auto time = parse_time(text.time, format(names.time));
  if (!time) lines_->fail(text.line, "time: " + time.error().sentence);
  if (!origin_) {
    origin_ = time->since;
    first_line_ = text.line;
  } else if (*origin_ != time->since) {
    lines_->fail(text.line,
                 fmt::format("time: {} is {}, but line {} has {}; use one form in all rows",
                             config::in_quotes(text.time), describe(time->since), first_line_,
                             describe(*origin_)));
  }
  if (text.key.empty())
    lines_->fail(text.line, "key: is empty; remove the rows that are not lock requests");
  row parsed{.line = text.line, .time_ns = time->ns, .key = text.key, .hold = {}};
  if (!text.hold.empty()) {
    const auto hold = parse_hold(text.hold, format(names.hold));
    if (!hold) lines_->fail(text.line, "hold: " + hold.error().sentence);
    parsed.hold = *hold;
  }
  (*sink_)(parsed);
}

void read_rows(line_reader& lines, const row_sink& sink) {
  row_parser parser(lines, sink);
  for (std::string line; lines.next(line);) {
    const std::size_t start = line.find_first_not_of(" \t");
    if (start == std::string::npos) continue;
    const std::size_t second = line.find_first_not_of(" \t", start + 1);
    if (line[start] == '[' && (second == std::string::npos || line[second] == '{')) {
      lines.fail(lines.number(),
                 "this is a JSON array; convert it to one object per line with jq -c '.[]'");
    }
    if (line[start] == '{') {
      read_json_rows(lines, std::move(line), parser);
    } else {
      read_csv_rows(lines, std::move(line), parser);
    }
    return;
  }
}

}  // namespace lockmark::trace
