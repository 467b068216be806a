#include "harness/trace/columns.hpp"

#include <fmt/format.h>

#include <array>
#include <cctype>
#include <string_view>

#include "harness/config/parsed.hpp"

namespace lockmark::trace {
namespace {

using namespace std::chrono_literals;

// The names of a role, from the most to the least specific. Each is surrounded by spaces.
using synonyms = std::array<std::string_view, 3>;

constexpr synonyms time_names{
    " time timestamp ts t at ",
    " datetime start starttime started startedat eventtime requestedat acquiredat arrival "
    "arrivaltime offset epoch unixtime timeutc timestamputc ",
    " date createdat "};
constexpr synonyms key_names{" key lockkey ", " lock lockname lockid keyname resource resourceid ",
                             " name "};
constexpr synonyms hold_names{" hold holdtime held heldfor holdduration ", " duration ",
                              " elapsed "};

constexpr std::array<std::pair<std::string_view, duration>, 14> unit_suffixes{
    {{"", 0s},
     {"ns", 1ns},
     {"nanos", 1ns},
     {"nanoseconds", 1ns},
     {"us", 1us},
     {"micros", 1us},
     {"microseconds", 1us},
     {"ms", 1ms},
     {"millis", 1ms},
     {"milliseconds", 1ms},
     {"s", 1s},
     {"sec", 1s},
     {"secs", 1s},
     {"seconds", 1s}}};

// Lower-case letters and digits only. The micro sign and the Greek mu become "u".
std::string simplified(std::string_view name) {
  std::string text;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const auto c = static_cast<unsigned char>(name[i]);
    if (name.substr(i).starts_with("\u00b5") || name.substr(i).starts_with("\u03bc")) text += 'u';
    if (c < 0x80 && std::isalnum(c) != 0) text += static_cast<char>(std::tolower(c));
  }
  return text;
}

std::optional<column> match_name(std::string_view name, std::string_view known, bool has_unit) {
  for (const auto& [suffix, unit] : unit_suffixes) {
    if (name.size() <= suffix.size() || !name.ends_with(suffix) || (!has_unit && !suffix.empty()))
      continue;
    const std::string_view stem = name.substr(0, name.size() - suffix.size());
    if (known.find(fmt::format(" {} ", stem)) == std::string_view::npos) continue;
    return column{.index = 0, .unit = suffix.empty() ? std::nullopt : std::optional{unit}};
  }
  return std::nullopt;
}

std::optional<column> match_role(const std::vector<std::string>& names, const synonyms& known,
                                 std::string_view role, std::string& ambiguity) {
  for (const std::string_view rank : known) {
    std::optional<column> found;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const auto match = match_name(simplified(names[i]), rank, role != "key");
      if (!match) continue;
      if (!found) {
        found = column{.index = i, .unit = match->unit};
      } else if (ambiguity.empty()) {
        ambiguity =
            fmt::format("both {} and {} could be the {} column; rename or remove one",
                        config::in_quotes(names[found->index]), config::in_quotes(names[i]), role);
      }
    }
    if (found) return found;
  }
  return std::nullopt;
}

}  // namespace

columns match_columns(const std::vector<std::string>& names) {
  columns found;
  found.time = match_role(names, time_names, "time", found.ambiguity);
  found.key = match_role(names, key_names, "key", found.ambiguity);
  found.hold = match_role(names, hold_names, "hold", found.ambiguity);
  return found;
}

}  // namespace lockmark::trace
