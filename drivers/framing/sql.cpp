#include "drivers/framing/sql.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {
namespace {

// A comment is a blank, and a quoted identifier is a word.
enum class sql_kind : std::uint8_t { blank, string, number, word, symbol };

struct sql_token {
  sql_kind kind;
  std::string_view text;
};
using sql_tokens = std::span<const sql_token>;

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

struct sql_extent {
  sql_kind kind;
  std::size_t size;
};

sql_extent next_sql_token(std::string_view sql, sql_dialect dialect) {
  const bool is_mysql = dialect == sql_dialect::mysql;
  const char c = sql[0];
  if (static_cast<unsigned char>(c) <= ' ') return {sql_kind::blank, 1};
  if (sql.starts_with("/*")) return {sql_kind::blank, size_through(sql, "*/", 2)};
  if (sql.starts_with(is_mysql ? "-- " : "--") || (is_mysql && c == '#')) {
    return {sql_kind::blank, size_through(sql, "\n", 1)};
  }
  if (c == '\'' || (is_mysql && c == '"')) {
    return {sql_kind::string, sql_string_size(sql, is_mysql)};
  }
  if (c == (is_mysql ? '`' : '"')) return {sql_kind::word, sql_string_size(sql, false)};
  if (!is_mysql && (sql.starts_with("E'") || sql.starts_with("e'"))) {
    return {sql_kind::string, 1 + sql_string_size(sql.substr(1), true)};
  }
  std::size_t size = 1;
  const bool is_number = is_sql_digit(c) || (c == '-' && sql.size() > 1 && is_sql_digit(sql[1]));
  if (!is_number && !is_word_character(c) && c != '$') return {sql_kind::symbol, 1};
  while (size < sql.size() && (is_word_character(sql[size]) || (is_number && sql[size] == '.'))) {
    ++size;
  }
  if (!is_mysql && c == '$' && size < max_name_size && sql.substr(size).starts_with('$')) {
    return {sql_kind::string, size_through(sql, sql.substr(0, size + 1), size + 1)};
  }
  return {is_number ? sql_kind::number : sql_kind::word, size};
}

std::vector<sql_token> split_sql(std::string_view sql, sql_dialect dialect) {
  std::vector<sql_token> tokens;
  while (!sql.empty()) {
    const auto [kind, size] = next_sql_token(sql, dialect);
    tokens.push_back({kind, sql.substr(0, size)});
    sql.remove_prefix(size);
  }
  return tokens;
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

// The query without anything that can vary with the key. Drivers add parentheses, quotes and casts
// depending on the value, so those are left out too.
std::string shape_of(sql_tokens tokens) {
  std::string shape;
  std::string previous;
  for (const auto& [kind, text] : tokens) {
    if (kind == sql_kind::blank) continue;
    std::string upper = upper_case(text);
    const bool is_chosen_name = is_among(previous, {"LISTEN", "UNLISTEN", "NOTIFY", "SAVEPOINT",
                                                    "RELEASE", "TO", "DEALLOCATE", ":"});
    if (kind != sql_kind::string && !is_chosen_name) shape += without_hashes(upper);
    previous = std::move(upper);
  }
  std::erase_if(
      shape, [](char c) { return std::string_view{"()\"`:"}.find(c) != std::string_view::npos; });
  return shape;
}

// The words of one statement, in upper case. Never empty.
using sql_words = std::vector<std::string>;

std::vector<sql_words> statements_of(sql_tokens tokens) {
  std::vector<sql_words> statements;
  bool has_ended = true;
  for (const auto& [kind, text] : tokens) {
    if (text == ";") has_ended = true;
    if (kind != sql_kind::word) continue;
    if (std::exchange(has_ended, false)) statements.emplace_back();
    statements.back().push_back(upper_case(text));
  }
  return statements;
}

bool reads_table(const sql_words& words) {
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    if (words[i] != "FROM" || (i >= 2 && words[i - 2] == "EXTRACT")) continue;
    const std::string& source = words[i + 1];
    const bool is_virtual =
        source.starts_with("PG_") ||
        is_among(source, {"DUAL", "SELECT", "UNNEST", "INFORMATION_SCHEMA", "PERFORMANCE_SCHEMA"});
    if (!is_virtual) return true;
  }
  return false;
}

sql_conflict conflict_of(const sql_words& words) {
  const auto writes = [](const std::string& word) {
    return is_among(word, {"INSERT", "UPDATE", "DELETE", "MERGE"});
  };
  const auto waits = [](const std::string& word) {
    return word.starts_with("PG_ADVISORY_LOCK") || word.starts_with("PG_ADVISORY_XACT_LOCK");
  };
  const std::string& keyword = words.front();
  if (writes(keyword) || is_among(keyword, {"REPLACE", "CALL"})) return sql_conflict::rows;
  if (is_among(keyword, {"LOCK", "CREATE", "ALTER", "DROP", "TRUNCATE"})) return sql_conflict::lock;
  if (!is_among(keyword, {"SELECT", "WITH"})) return sql_conflict::none;
  if (reads_table(words) || std::ranges::any_of(words, writes)) return sql_conflict::rows;
  return std::ranges::any_of(words, waits) ? sql_conflict::lock : sql_conflict::none;
}

// An injected error replaces the whole query, so no statement before the failing one may have a
// lasting effect. PostgreSQL undoes SET at an error, and its substitute repeats a leading BEGIN.
sql_conflict first_conflict(std::span<const sql_words> statements, sql_dialect dialect) {
  if (dialect == sql_dialect::mysql) return conflict_of(statements.front());
  if (control_of(statements.front().front()) == sql_control::begin)
    statements = statements.subspan(1);
  for (const sql_words& words : statements) {
    if (words.front() != "SET") return conflict_of(words);
  }
  return sql_conflict::none;
}

constexpr std::size_t max_sql_size = max_text_size - 10;  // leaves room for "PREPARE "

// An identifier that contains a hash stays whole, because it may stand for the key.
std::string compact_token(const sql_token& token) {
  constexpr std::size_t max_identifier_size = 27;
  const std::string text = short_value(token.text);
  const bool is_plain_name = token.kind == sql_kind::word && hashes_in(text).empty();
  return cut_middle(text, is_plain_name ? max_identifier_size : max_text_size);
}

// Sets `text`, `compact_text` and `literals`, which fit a statement into one line of a trace.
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

}  // namespace

sql_statement summarize_sql(std::string_view sql, sql_dialect dialect) {
  sql_statement statement{.name = "", .text = "", .secret = mentions_credentials(sql)};
  const std::vector<sql_token> tokens = split_sql(sql, dialect);
  const std::vector<sql_words> statements = statements_of(tokens);
  if (statements.empty()) return statement;
  const std::string keyword = statements.front().front().substr(0, 20);
  statement.control = control_of(keyword);
  statement.conflict = first_conflict(statements, dialect);
  statement.has_more = statements.size() > 1;
  statement.name = keyword + ' ' + short_hash(statement.secret ? keyword : shape_of(tokens));
  if (statement.secret) {
    statement.text = keyword + " (hidden)";
  } else {
    describe_sql(tokens, statement);
  }
  return statement;
}

std::string sql_row_text(std::string row, bool secret) {
  return secret || mentions_credentials(row) ? "(hidden)" : std::move(row);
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
