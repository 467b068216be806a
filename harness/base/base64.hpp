// Base64 as in RFC 4648.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockmark {

inline constexpr std::string_view base64_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// With padding and without line breaks.
inline std::string to_base64(std::string_view bytes) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    const std::size_t present = std::min<std::size_t>(3, bytes.size() - i);
    std::uint32_t group = 0;
    for (std::size_t k = 0; k < 3; ++k) {
      group = group << 8 | (k < present ? static_cast<unsigned char>(bytes[i + k]) : 0u);
    }
    for (std::size_t k = 0; k < 4; ++k) {
      text.push_back(k <= present ? base64_digits[group >> (18 - 6 * k) & 63] : '=');
    }
  }
  return text;
}

// Also accepts the URL-safe digits. Skips all other characters, such as padding and JSON escapes.
inline std::string from_base64(std::string_view text) {
  std::string bytes;
  std::size_t bits = 0;
  int count = 0;
  for (const char c : text) {
    const std::size_t digit = c == '-' ? 62 : c == '_' ? 63 : base64_digits.find(c);
    if (digit == std::string_view::npos) continue;
    bits = bits << 6 | digit;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count);
  }
  return bytes;
}

}  // namespace lockmark
