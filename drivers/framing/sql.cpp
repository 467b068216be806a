#include "drivers/framing/sql.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

enum class sql_kind : std::uint8_t { blank, literal, word, symbol };

struct sql_token {
  sql_kind kind;
  std::size_t size;
};

bool is_sql_digit(char c) {
  return c >= '0' && c <= '9';
}

// The size of the prefix that ends with the first `end` at or after `from`.
std::size_t size_through(std::string_view sql, std::string_view end, std::size_t from) {
  const std::size_t at = sql.find(end, from);
  return at == std::string_view::npos ? sql.size() : at + end.size();
}

std::size_t sql_string_size(std::string_view sql, bool backslash_escapes) {
  for (std::size_t at = 1; at < sql.size(); ++at) {
    if (backslash_escapes && sql[at] == '\\') {
      ++at;
    } else if (sql[at] == sql[0]) {
      ++at;
      if (at == sql.size() || sql[at] != sql[0]) return at;
    }
  }
  return sql.size();
}

sql_token next_sql_token(std::string_view sql, sql_dialect dialect) {
  const bool is_mysql = dialect == sql_dialect::mysql;
  const char c = sql[0];
  if (static_cast<unsigned char>(c) <= ' ') return {sql_kind::blank, 1};
  if (sql.starts_with("/*")) return {sql_kind::blank, size_through(sql, "*/", 2)};
  if (sql.starts_with(is_mysql ? "-- " : "--") || (is_mysql && c == '#')) {
    return {sql_kind::blank, size_through(sql, "\n", 1)};
  }
  if (c == '\'' || (is_mysql && c == '"')) {
    return {sql_kind::literal, sql_string_size(sql, is_mysql)};
  }
  if (!is_mysql && (sql.starts_with("E'") || sql.starts_with("e'"))) {
    return {sql_kind::literal, 1 + sql_string_size(sql.substr(1), true)};
  }
  std::size_t size = 1;
  const bool is_number = is_sql_digit(c) || (c == '-' && sql.size() > 1 && is_sql_digit(sql[1]));
  if (!is_number && !is_word_character(c) && c != '$') return {sql_kind::symbol, 1};
  while (size < sql.size() && (is_word_character(sql[size]) || (is_number && sql[size] == '.'))) {
    ++size;
  }
  if (!is_mysql && c == '$' && size < max_name_size && sql.substr(size).starts_with('$')) {
    return {sql_kind::literal, size_through(sql, sql.substr(0, size + 1), size + 1)};
  }
  return {is_number ? sql_kind::literal : sql_kind::word, size};
}

bool mentions_credentials(std::string_view sql) {
  const std::string upper = upper_case(sql);
  for (const std::string_view word :
       {"PASSWORD", "PASSWD", "IDENTIFIED", "SECRET", "CRYPT", "CREDENTIAL",
        "AUTHENTICATION_STRING", "DBLINK", "CREATE USER", "SHOW GRANTS", "MYSQL.USER",
        "GLOBAL_PRIV", "PG_AUTHID", "PG_SHADOW"}) {
    if (upper.find(word) != std::string::npos) return true;
  }
  // The user information of a URL, as in CREATE SUBSCRIPTION.
  return upper.find('@', upper.find("://")) != std::string::npos;
}

sql_control control_of(std::string_view keyword) {
  if (keyword == "BEGIN" || keyword == "START") return sql_control::begin;
  if (keyword == "COMMIT" || keyword == "END") return sql_control::commit;
  if (keyword == "ROLLBACK" || keyword == "ABORT") return sql_control::rollback;
  return sql_control::none;
}

}  // namespace

sql_statement summarize_sql(std::string_view sql, sql_dialect dialect) {
  sql_statement statement{.name = "", .text = "", .secret = mentions_credentials(sql)};
  std::string keyword;
  std::string shape;
  bool first_has_ended = false;
  for (bool after_blank = false; !sql.empty();) {
    const auto [kind, size] = next_sql_token(sql, dialect);
    const std::string_view token = sql.substr(0, size);
    sql.remove_prefix(size);
    const bool needs_space = std::exchange(after_blank, kind == sql_kind::blank);
    if (kind == sql_kind::blank) continue;
    append_item(statement.text, token, needs_space ? " " : "");
    if (kind == sql_kind::literal) {
      append_item(statement.literals, token, ", ");
      continue;
    }
    if (token == ";" && !keyword.empty()) first_has_ended = true;
    if (kind == sql_kind::word && first_has_ended) statement.has_more = true;
    if (kind == sql_kind::word && keyword.empty()) keyword = upper_case(token.substr(0, 20));
    std::remove_copy_if(token.begin(), token.end(), std::back_inserter(shape), is_sql_digit);
  }
  if (keyword.empty()) return {.name = "", .text = "", .secret = statement.secret};
  statement.control = control_of(keyword);
  statement.name = keyword + ' ' + short_hash(statement.secret ? keyword : upper_case(shape));
  if (statement.secret) {
    statement.text = keyword + " (hidden)";
    statement.literals.clear();
  }
  return statement;
}

std::string sql_row_text(std::string row, bool secret) {
  return secret || mentions_credentials(row) ? "(hidden)" : std::move(row);
}

std::string sql_text(const sql_statement& statement, std::string_view parameters) {
  if (statement.secret) return statement.text;
  std::string values = parameters.empty() ? "" : " [" + std::string{parameters} + ']';
  if (statement.text.size() + values.size() <= max_text_size) return statement.text + values;
  if (!statement.literals.empty()) values += " (" + statement.literals + ')';
  constexpr std::size_t shortest_statement = 40;
  const std::size_t room = max_text_size - std::min(values.size(), max_text_size);
  return printable(statement.text, std::max(room, shortest_statement)) + values;
}

}  // namespace lockmark::framing
