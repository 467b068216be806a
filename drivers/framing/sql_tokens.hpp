// The tokens of a query, which sql.cpp finds and sql_text.cpp prints.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "drivers/framing/sql.hpp"

namespace lockmark::framing {

// A comment is a blank, and a quoted identifier is a word.
enum class sql_kind : std::uint8_t { blank, string, number, word, symbol };

struct sql_token {
  sql_kind kind;
  std::string_view text;
};
using sql_tokens = std::span<const sql_token>;

// Sets `text`, `compact_text` and `literals`.
void describe_sql(sql_tokens tokens, sql_statement& statement);

}  // namespace lockmark::framing
