#include "harness/base/url_text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

namespace lockmark {
namespace {

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

}  // namespace

bool all_of(std::string_view text, std::string_view also_allowed) {
  return std::all_of(text.begin(), text.end(), [also_allowed](char c) {
    return is_letter_or_digit(c) || also_allowed.find(c) != std::string_view::npos;
  });
}

std::optional<std::string_view> cut_at(std::string_view& text, char mark) {
  const auto at = text.find(mark);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view behind = text.substr(at + 1);
  text = text.substr(0, at);
  return behind;
}

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      plain += text[i];
      continue;
    }
    unsigned code = 0;
    const std::string_view digits = text.substr(i + 1, 2);
    const auto [stop, status] = std::from_chars(digits.begin(), digits.end(), code, 16);
    if (digits.size() != 2 || status != std::errc{} || stop != digits.end() || code == 0)
      return std::nullopt;
    plain += static_cast<char>(code);
    i += 2;
  }
  return plain;
}

std::string percent_encoded(std::string_view plain, std::string_view also_allowed) {
  std::string text;
  for (const char c : plain) {
    const bool kept = is_letter_or_digit(c) || also_allowed.find(c) != std::string_view::npos;
    text += kept ? std::string{c} : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return text;
}

std::string without_parameter(std::string_view url, std::string_view name) {
  std::optional<std::string_view> rest = cut_at(url, '?');
  std::string result(url);
  while (rest) {
    std::string_view pair = *rest;
    rest = cut_at(pair, '&');
    if (pair.empty() || pair.substr(0, pair.find('=')) == name) continue;
    result.append(result.size() == url.size() ? "?" : "&").append(pair);
  }
  return result;
}

std::string with_parameter(std::string_view url, std::string_view name, std::string_view value) {
  std::string rest = without_parameter(url, name);
  if (value.empty()) return rest;
  rest += rest.contains('?') ? '&' : '?';
  return rest.append(name).append("=").append(percent_encoded(value));
}

}  // namespace lockmark
