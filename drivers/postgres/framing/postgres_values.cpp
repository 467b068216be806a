#include "drivers/postgres/framing/postgres_values.hpp"

#include <fmt/format.h>

#include <optional>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

// Drivers send an unsigned 64-bit integer as a NUMERIC, whose digits are in base 10000.
std::optional<std::string> pg_whole_numeric(std::string_view value) {
  constexpr std::uint64_t negative = 0x4000;
  constexpr std::uint64_t max_weight = 9;
  byte_reader in{value};
  const std::uint64_t digits = in.big_endian(2);
  const std::uint64_t weight = in.big_endian(2);
  const std::uint64_t sign = in.big_endian(2);
  const std::uint64_t scale = in.big_endian(2);
  if (digits == 0 || value.size() != 8 + 2 * digits) return std::nullopt;
  if (weight > max_weight || scale != 0 || (sign & ~negative) != 0) return std::nullopt;
  std::string text = fmt::format("{}{}", sign == negative ? "-" : "", in.big_endian(2));
  for (std::uint64_t i = 1; i <= weight; ++i) {
    text += fmt::format("{:04}", i < digits ? in.big_endian(2) : 0);
  }
  return text;
}

std::string pg_value(std::string_view value, bool is_binary) {
  const std::size_t size = value.size();
  if (size != 1 && size != 2 && size != 4 && size != 8) {
    return pg_whole_numeric(value).value_or(in_quotes(value));
  }
  std::string integer = std::to_string(sign_extended(byte_reader{value}.big_endian(size), size));
  if (!is_printable(value)) return integer;
  // All bytes of a hash can be printable, and some drivers also send strings as binary.
  return is_binary && size >= 4 ? in_quotes(value) + " or " + integer : in_quotes(value);
}

}  // namespace

std::string pg_values(byte_reader& in, std::string_view formats) {
  std::string text;
  byte_reader next_format{formats};
  bool is_binary = false;  // a single format code applies to all values
  for (std::uint64_t count = in.big_endian(2); count > 0 && in.ok(); --count) {
    if (!next_format.empty()) is_binary = next_format.big_endian(2) == 1;
    const std::int32_t length = in.int32();
    append_value(text, length < 0
                           ? "NULL"
                           : pg_value(in.take(static_cast<std::uint64_t>(length)), is_binary));
  }
  return text;
}

}  // namespace lockmark::framing
