#include "harness/job/trace/mapping.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "harness/base/strings.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

using config::problem;

constexpr std::array<std::pair<std::string_view, duration>, 6> mapping_units{
    {{"ns", std::chrono::nanoseconds{1}},
     {"us", std::chrono::microseconds{1}},
     {"ms", std::chrono::milliseconds{1}},
     {"s", std::chrono::seconds{1}},
     {"min", std::chrono::minutes{1}},
     {"d", std::chrono::days{1}}}};

// Splits at the separators that are not in double quotes, and trims the pieces.
std::vector<std::string_view> split_outside_quotes(std::string_view text, char separator,
                                                   std::size_t max_pieces = SIZE_MAX) {
  std::vector<std::string_view> pieces;
  bool is_quoted = false;
  std::size_t start = 0;
  for (std::size_t i = 0; i < text.size() && pieces.size() + 1 < max_pieces; ++i) {
    if (text[i] == '"') is_quoted = !is_quoted;
    if (is_quoted || text[i] != separator) continue;
    pieces.push_back(trimmed(text.substr(start, i - start)));
    start = i + 1;
  }
  pieces.push_back(trimmed(text.substr(start)));
  return pieces;
}

std::string without_quotes(std::string_view text) {
  std::string plain;
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '"') {
      plain += text[i];
    } else if (is_quoted && text.substr(i + 1).starts_with('"')) {
      plain += text[++i];
    } else {
      is_quoted = !is_quoted;
    }
  }
  return plain;
}

std::string quoted_if_any(std::string_view text, std::string_view special) {
  if (text.find_first_of(special) == std::string_view::npos && text == trimmed(text) &&
      text != "none" && !text.empty())
    return std::string{text};
  std::string result = "\"";
  for (const char c : text) result.append(c == '"' ? 2 : 1, c);
  return result + '"';
}

value_list parse_value_list(std::string_view text) {
  value_list values;
  for (const std::string_view value : split_outside_quotes(text, '|'))
    values.push_back(without_quotes(value));
  return values;
}

std::string print_value_list(value_list values) {
  for (std::string& value : values) value = quoted_if_any(value, ",|\"");
  return fmt::format("{}", fmt::join(values, "|"));
}

std::optional<problem> read_column_item(mapping& to, role r, std::string_view text) {
  const auto parts = split_outside_quotes(text, ':', 2);
  column_choice& choice = to.columns[r].emplace();
  if (text == "none" && r != role::key && r != role::time) return std::nullopt;
  choice.name = {.plain = without_quotes(parts[0]), .spelled = std::string{parts[0]}};
  if (choice.name.plain.empty() || parts[0] == "none")
    return config::expected("the name or number of a column", text);
  if (r == role::where) {
    if (parts.size() == 1) return config::expected("COLUMN:VALUE", text);
    to.wanted = parse_value_list(parts[1]);
  } else if (parts.size() == 2) {
    if (r != role::time && r != role::start && r != role::end && r != role::hold)
      return problem{"takes no unit; put a name that contains a colon in double quotes"};
    for (const auto& [name, unit] : mapping_units) {
      if (name == lower_case(parts[1])) choice.unit = unit;
    }
    if (!choice.unit) return config::expected("the unit ns, us, ms, s, min or d", parts[1]);
  }
  return std::nullopt;
}

std::optional<problem> read_mapping_item(mapping& to, std::string_view name,
                                         std::string_view text) {
  if (name == "acquire" || name == "release") {
    if (text.empty()) return problem{"needs a value of the event column"};
    (name == "acquire" ? to.acquire : to.release) = parse_value_list(text);
    return std::nullopt;
  }
  if (name == "decimal") {
    if (text != "point" && text != "comma") return config::expected("point or comma", text);
    to.decimal_mark = text == "point" ? '.' : ',';
    return std::nullopt;
  }
  if (name == "spread") {
    const auto unit = config::parse_duration(text == "none" ? "0s" : text);
    if (!unit || *unit > std::chrono::hours{24})
      return config::expected("none or a duration of at most 24h", text);
    to.spread = *unit;
    return std::nullopt;
  }
  for (const role r : all_roles) {
    if (role_name(r) == name) return read_column_item(to, r, text);
  }
  return problem{
      "is unknown; use time, date, start, end, key, hold, event, acquire, release, owner, outcome, "
      "where, decimal or spread"};
}

std::optional<problem> find_contradiction(const mapping& m) {
  const bool has_values = !m.acquire.empty() || !m.release.empty();
  if (has_values && (!m.names(role::event) || m.acquire.empty() || m.release.empty()))
    return problem{"event, acquire and release must be given together"};
  if (m.names(role::event) && (m.names(role::hold) || m.names(role::end))) {
    return problem{
        "events determine the hold times, so event cannot be combined with hold or end; to select "
        "rows, use where=COLUMN:VALUE"};
  }
  if (m.names(role::hold) && m.names(role::end) && (m.names(role::time) || m.names(role::start)))
    return problem{"give only two of the start, the end and the hold"};
  return std::nullopt;
}

}  // namespace

std::string_view role_name(role r) {
  constexpr std::array<std::string_view, all_roles.size()> names{
      "time", "date", "start", "end", "key", "hold", "event", "owner", "outcome", "where"};
  return names.at(static_cast<std::size_t>(r));
}

std::string_view unit_name(duration unit) {
  return std::ranges::find_if(mapping_units, [&](const auto& u) { return u.second == unit; })
      ->first;
}

void append_spelled(std::string& spelled, std::string_view part) {
  if (!spelled.empty()) spelled += '.';
  spelled += quoted_if_any(part, ".,:\"");
}

bool is_listed(std::string_view value, const value_list& list) {
  const std::string lower = lower_case(value);
  return std::ranges::any_of(list, [&](std::string_view item) {
    if (item.size() > 2 && item.starts_with('*') && item.ends_with('*'))
      return lower.find(lower_case(item.substr(1, item.size() - 2))) != std::string::npos;
    return lower == lower_case(item);
  });
}

std::expected<mapping, problem> parse_mapping(std::string_view text) {
  if (std::ranges::count(text, '"') % 2 != 0) return problem{"a double quote is never closed"};
  mapping result;
  std::set<std::string> seen;
  for (const std::string_view item : split_outside_quotes(text, ',')) {
    if (item.empty()) continue;
    const auto sides = split_outside_quotes(item, '=', 2);
    if (sides.size() == 1)
      return config::expected("ROLE=COLUMN, as in time=ts,key=order_id,hold=elapsed:ms", item);
    const std::string name = lower_case(sides[0]);
    if (!seen.insert(name).second) return problem{config::in_quotes(name) + " is given twice"};
    if (const auto wrong = read_mapping_item(result, name, sides[1]))
      return problem{fmt::format("{}: {}", config::in_quotes(name), wrong->sentence)};
  }
  if (auto wrong = find_contradiction(result)) return std::move(*wrong);
  return result;
}

std::string print_mapping(const mapping& columns) {
  std::vector<std::string> items;
  for (const role r : all_roles) {
    const auto& choice = columns.columns[r];
    if (!choice) continue;
    std::string& item = items.emplace_back(
        fmt::format("{}={}", role_name(r), columns.ignores(r) ? "none" : choice->name.spelled));
    if (choice->unit) item += fmt::format(":{}", unit_name(*choice->unit));
    if (r == role::where && columns.names(r)) item += ":" + print_value_list(columns.wanted);
    if (r == role::event && !columns.acquire.empty()) {
      item += fmt::format(",acquire={},release={}", print_value_list(columns.acquire),
                          print_value_list(columns.release));
    }
  }
  if (columns.decimal_mark)
    items.emplace_back(*columns.decimal_mark == '.' ? "decimal=point" : "decimal=comma");
  if (columns.spread) {
    const bool is_off = *columns.spread == duration{};
    items.push_back("spread=" + (is_off ? "none" : config::print_duration(*columns.spread)));
  }
  return fmt::format("{}", fmt::join(items, ","));
}

}  // namespace lockmark::trace
