#include "drivers/mysql/framing/mysql_values.hpp"

#include <fmt/format.h>

#include <bit>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

constexpr std::uint8_t mysql_unsigned = 0x80;
constexpr std::uint64_t max_mysql_parameters = 1024;

std::string_view mysql_string(byte_reader& in) {
  return in.take(mysql_integer(in));
}

std::string mysql_binary_value(byte_reader& in, std::uint8_t type, bool is_unsigned) {
  const auto integer = [&](std::size_t size) {
    const std::uint64_t value = in.little_endian(size);
    return is_unsigned ? std::to_string(value) : std::to_string(sign_extended(value, size));
  };
  switch (type) {
    case 1: return integer(1);   // TINY
    case 2:                      // SHORT
    case 13: return integer(2);  // YEAR
    case 3:                      // LONG
    case 9: return integer(4);   // INT24
    case 8: return integer(8);   // LONGLONG
    case 4:
      return fmt::to_string(std::bit_cast<float>(static_cast<std::uint32_t>(in.little_endian(4))));
    case 5: return fmt::to_string(std::bit_cast<double>(in.little_endian(8)));
    case 6: return "NULL";
    case 7:   // TIMESTAMP
    case 10:  // DATE
    case 11:  // TIME
    case 12:  // DATETIME
      mysql_string(in);
      return "(time)";
    default: return in_quotes(mysql_string(in));
  }
}

// The bit of the first value in `nulls` is `first_bit`.
std::string mysql_binary_values(byte_reader& in, std::string_view types, std::string_view nulls,
                                std::size_t first_bit) {
  std::string text;
  byte_reader next_type{types};
  for (std::size_t bit = first_bit; !next_type.empty() && bit / 8 < nulls.size(); ++bit) {
    const std::uint8_t type = next_type.byte();
    const bool is_unsigned = (next_type.byte() & mysql_unsigned) != 0;
    const bool is_null = (static_cast<unsigned char>(nulls[bit / 8]) >> bit % 8 & 1) != 0;
    const std::string value = is_null ? "NULL" : mysql_binary_value(in, type, is_unsigned);
    if (!in.ok()) break;
    append_value(text, value);
  }
  return text;
}

}  // namespace

std::uint64_t mysql_integer(byte_reader& in) {
  switch (const std::uint8_t first = in.byte()) {
    case 0xfc: return in.little_endian(2);
    case 0xfd: return in.little_endian(3);
    case 0xfe: return in.little_endian(8);
    default: return first;
  }
}

void add_mysql_column(std::string_view definition, mysql_types& types) {
  // The packet ends with the type, two bytes of flags, the decimals and two bytes of filler.
  constexpr std::size_t tail = 6;
  constexpr char unsigned_column = 0x20;
  if (definition.size() < tail || types.size() >= 2 * max_mysql_columns) return;
  definition.remove_prefix(definition.size() - tail);
  types += definition[0];
  types += static_cast<char>((definition[1] & unsigned_column) != 0 ? mysql_unsigned : 0);
}

std::string mysql_parameters(byte_reader& in, std::uint64_t count, bool named, mysql_types& types) {
  if (count == 0) return "";
  if (count > max_mysql_parameters) {
    in.take(in.rest().size());
    return "";
  }
  const std::string_view nulls = in.take((count + 7) / 8);
  if (in.byte() == 1) {
    types.clear();
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
      types += in.take(2);
      if (named) mysql_string(in);
    }
  }
  return mysql_binary_values(in, types, nulls, 0);
}

std::string mysql_text_row(std::string_view row) {
  std::string text;
  for (byte_reader in{row}; !in.empty() && text.size() <= max_text_size;) {
    const bool is_null = in.rest().starts_with('\xfb');
    if (is_null) in.byte();
    append_item(text, is_null ? "NULL" : in_quotes(mysql_string(in)), ", ");
  }
  return '(' + text + ')';
}

std::string mysql_binary_row(std::string_view row, std::uint64_t columns,
                             const mysql_types& types) {
  byte_reader in{row};
  in.byte();
  const std::string_view nulls = in.take((columns + 9) / 8);
  return '(' + mysql_binary_values(in, types, nulls, 2) + ')';
}

}  // namespace lockmark::framing
