// The names of a run's tables, and the parts of SQL text that are the same on every server.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::sql {

// "<prefix>lockmark_<run>", the start of all names of a run.
std::string run_stem(std::string_view prefix, std::string_view run);

// "<prefix>lockmark_<run>_<suffix>"
std::string relation_name(std::string_view prefix, std::string_view run, std::string_view suffix);

struct relation_parts {
  std::string run;
  std::string suffix;
};
// The inverse, only for a valid run id and one of these suffixes.
std::optional<relation_parts> parse_relation_name(std::string_view name, std::string_view prefix,
                                                  std::span<const std::string_view> suffixes);

// Whether the text has the same meaning between single quotes under all server settings. A
// backslash does not, so other text is sent as hexadecimal digits.
inline bool is_plain(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') ||
           std::string_view{"_-.:/{}"}.contains(c);
  });
}
std::string hex_digits(std::string_view text);

// Statements of the form "<head>(a),(b)<tail>" that together list all the literals.
std::vector<std::string> in_batches(std::span<const std::string> literals, std::string_view head,
                                    std::string_view tail);

}  // namespace lockmark::sql
