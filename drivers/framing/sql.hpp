// Names and describes SQL statements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockmark::framing {

// Prepared statements beyond this number per connection are reported without their text.
inline constexpr std::size_t max_statements = 4096;

enum class sql_dialect : std::uint8_t { mysql, postgres };

// How the first statement of a query controls the transaction.
enum class sql_control : std::uint8_t { none, begin, commit, rollback };

// How a statement can conflict with another session, as far as its text shows.
enum class sql_conflict : std::uint8_t {
  none,
  lock,  // it waits for a table lock or for one of PostgreSQL's advisory locks
  rows,  // it reads or writes rows, for which it also waits for locks
};

// A summary of bounded size. The default stands for a statement whose text was not seen.
struct sql_statement {
  // The first keyword and a hash of the statement without literals and hashes: "SELECT 8c01d2".
  // Empty if there is nothing but comments and semicolons.
  std::string name = "EXECUTE";
  std::string text = "EXECUTE";  // on one line; comments are reduced to their hashes
  std::string compact_text{};    // the same with long identifiers and strings shortened
  std::string literals{};        // strings and numbers, for when `text` must be shortened
  // The statement may contain a credential. Its parameters, rows and errors must not be shown.
  bool secret = true;
  sql_control control = sql_control::none;
  sql_conflict conflict = sql_conflict::none;  // of the statement at which the query would fail
  bool has_more = false;                       // other statements follow the first
};

sql_statement summarize_sql(std::string_view sql, sql_dialect dialect);

// The statement followed by its comma-separated parameters. If that is too long, the statement is
// shortened in favour of the values, because the lock key is one of them.
std::string sql_text(const sql_statement& statement, std::string_view parameters = {});

// Cuts a text to at most `limit` characters. The part before WHERE loses its middle first.
// REQUIRES: limit >= 100.
std::string shortened_sql(std::string_view text, std::size_t limit);

// Returns `row`, or "(hidden)" if its statement is secret or the row itself mentions credentials.
std::string sql_row_text(std::string row, bool secret);

}  // namespace lockmark::framing
