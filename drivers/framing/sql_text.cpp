// Fits an SQL statement and its values into one line of a trace.
#include <algorithm>
#include <utility>

#include "drivers/framing/sql_tokens.hpp"
#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

constexpr std::size_t max_sql_size = max_text_size - 10;  // leaves room for "PREPARE "

// An identifier that contains a hash stays whole, because it may stand for the key.
std::string compact_token(const sql_token& token) {
  constexpr std::size_t max_identifier_size = 27;
  const std::string text = short_value(token.text);
  const bool is_plain_name = token.kind == sql_kind::word && hashes_in(text).empty();
  return cut_middle(text, is_plain_name ? max_identifier_size : max_text_size);
}

}  // namespace

void describe_sql(sql_tokens tokens, sql_statement& statement) {
  std::string compact;
  std::string commented_hashes;
  bool after_blank = false;
  for (const sql_token& token : tokens) {
    const bool needs_space = std::exchange(after_blank, token.kind == sql_kind::blank);
    if (token.kind == sql_kind::blank) {
      append_item(commented_hashes, hashes_in(token.text));
      continue;
    }
    append_item(statement.text, token.text, needs_space ? " " : "");
    compact += (needs_space && !compact.empty() ? " " : "") + compact_token(token);
    if (token.kind == sql_kind::string || token.kind == sql_kind::number) {
      append_value(statement.literals, token.text);
    }
  }
  if (!commented_hashes.empty()) {
    const std::string comment = " /* " + short_value(commented_hashes) + " */";
    statement.text += comment;
    compact += comment;
  }
  // A text that is cut here is still too long for sql_text, which then adds the literals.
  statement.compact_text = shortened_sql(compact, 3 * max_text_size);
}

std::string shortened_sql(std::string_view text, std::size_t limit) {
  constexpr std::size_t shortest_head = 80;
  const std::size_t where = std::min(upper_case(text).find(" WHERE "), text.size());
  const std::string_view clause = text.substr(where);
  const std::size_t room = limit - std::min(clause.size(), limit - shortest_head);
  const std::string head = cut_middle(text.substr(0, where), room);
  return head + cut_middle(clause, limit - head.size());
}

std::string sql_text(const sql_statement& statement, std::string_view parameters) {
  if (statement.secret) return statement.text;
  std::string values = parameters.empty() ? "" : " [" + std::string{parameters} + ']';
  if (statement.text.size() + values.size() <= max_sql_size) return statement.text + values;
  const std::string& text = statement.compact_text;
  values = cut_middle(values, max_sql_size - std::min(text.size(), max_sql_size / 2));
  if (text.size() + values.size() > max_sql_size && !statement.literals.empty()) {
    // The key may be a literal in the part that is cut.
    const std::size_t room = parameters.empty() ? max_sql_size / 2 : max_sql_size / 8;
    values += " (" + cut_middle(statement.literals, room) + ')';
  }
  return shortened_sql(text, max_sql_size - values.size()) + values;
}

}  // namespace lockmark::framing
