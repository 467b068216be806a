#include "studies/capacity/report/json_text.hpp"

#include <fmt/format.h>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/report/text/text.hpp"
#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {

std::string as_time(const json& s) {
  return s.is_number() ? seconds_text(real_of(s)) : "-";
}

std::string as_rate(const json& per_s) {
  return per_s.is_number() ? report::rate_text(real_of(per_s)) : "-";
}

std::string as_rate_with_unit(const json& per_s) {
  return per_s.is_number() ? per_second_text(real_of(per_s)) : "-";
}

std::string as_late_share(const json& share) {
  return share.is_number() ? percent_text(real_of(share)) : "-";
}

std::string as_error(const json& share) {
  return share.is_number() ? report::ratio_change_text(1 + real_of(share)) : "-";
}

std::string as_digits(const json& value, int digits) {
  return value.is_number() ? fmt::format("{:.{}g}", real_of(value), digits) : "-";
}

std::string as_quantile_time(const json& time) {
  if (is_true(look(time, {"refused"}))) {
    const json& of_grants = look(time, {"of_grants_s"});
    return of_grants.is_null() ? "refused"
                               : fmt::format("refused (grants: {})", as_time(of_grants));
  }
  return (is_true(look(time, {"at_least"})) ? "> " : "") + as_time(look(time, {"s"}));
}

std::string with_grouped_digits(std::string_view text) {
  const auto grouped = [](std::string_view word) {
    const std::string digits(word.substr(0, word.find_first_not_of("0123456789")));
    return with_separators(digits).append(word.substr(digits.size()));
  };
  return joined(split(text, ' '), grouped, " ");
}

std::string text_at(const json& object, const char* name) {
  return report::shown(look(object, {name}), "");
}

std::string low_to_high(const json& figure, number_format format) {
  return format(look(figure, {"low"})) + " to " + format(look(figure, {"high"}));
}

std::string with_interval(const json& figure, number_format format, const char* name) {
  const json& value = look(figure, {name});
  return value.is_null() ? "-" : fmt::format("{} ({})", format(value), low_to_high(figure, format));
}

std::string list_at(const json& object, const char* name, std::string_view between) {
  return joined(look(object, {name}), [](const json& one) { return report::shown(one); }, between);
}

const json& element_at(const json& list, std::size_t index) {
  static const json none;
  return list.is_array() && index < list.size() ? list[index] : none;
}

}  // namespace lockmark::capacity
