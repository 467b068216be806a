#include "harness/output/text/run_numbers.hpp"

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::report {

std::string with_grouped_numbers(std::string_view sentence) {
  const auto grouped = [](std::string_view word) {
    const std::string digits(word.substr(0, word.find_first_not_of("0123456789")));
    const std::string rest(word.substr(digits.size()));
    const bool is_number = trimmed(rest, ",;)").empty() || rest.starts_with("/s");
    return (is_number ? with_separators(digits) : digits) + rest;
  };
  return joined(split(sentence, ' '), grouped, " ");
}

std::string with_plain_numbers(std::string_view sentence) {
  const auto has_digit_at = [sentence](std::size_t i) {
    return i < sentence.size() && sentence[i] >= '0' && sentence[i] <= '9';
  };
  std::string plain;
  for (std::size_t i = 0; i < sentence.size(); ++i) {
    const bool is_separator =
        sentence[i] == ',' && i > 0 && has_digit_at(i - 1) && has_digit_at(i + 1);
    if (!is_separator) plain += sentence[i];
  }
  return plain;
}

std::optional<std::string> formatted_for_run(const std::string& format, const json& value,
                                             const templates::lookup& get) {
  std::optional<std::string> text = formatted(format, value, get);
  if (!text || !value.is_number()) return text;
  if (format == "count" || format == "value") return with_grouped_numbers(*text);
  if (text->starts_with('-') && trimmed(*text, "-0.").empty()) text->erase(0, 1);
  return text;
}

std::string limit_for_people(const std::string& text) {
  const std::size_t from = text.find(" was ");
  if (from == std::string::npos) return text;
  const std::size_t to = std::min(text.find(", ", from), text.size());
  return text.substr(0, from) + with_grouped_numbers(text.substr(from, to - from)) +
         text.substr(to);
}

}  // namespace lockmark::report
