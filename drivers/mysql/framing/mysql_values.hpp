// Decodes the parameters and rows of the MySQL protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/base/byte_reader.hpp"

namespace lockmark::framing {

// Only the first columns of a row are shown.
inline constexpr std::size_t max_mysql_columns = 64;

// Lists of types have two bytes per value, as in COM_STMT_EXECUTE: the type and the unsigned flag.
using mysql_types = std::string;

// A length-encoded integer.
std::uint64_t mysql_integer(byte_reader& in);

// Appends the type in a column definition packet.
void add_mysql_column(std::string_view definition, mysql_types& types);

// Reads a null bitmap, optional new types, and `count` values. `types` keeps the types for the next
// execution. With query attributes (`named`), each type is followed by a name.
std::string mysql_parameters(byte_reader& in, std::uint64_t count, bool named, mysql_types& types);

std::string mysql_text_row(std::string_view row);
std::string mysql_binary_row(std::string_view row, std::uint64_t columns, const mysql_types& types);

}  // namespace lockmark::framing
