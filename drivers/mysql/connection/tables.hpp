// The SQL text of one run's table: names, quoting, creation, removal. Knows no connection.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/sql/tables.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::mysql {

// A string as an SQL literal with the same meaning in every sql_mode.
std::string literal(std::string_view text);
// The same in the memory of `out`.
void make_literal(std::string_view text, std::string& out);

// A name as a quoted SQL identifier.
std::string identifier(std::string_view name);

// The id of the run that created this table. Empty unless the name has exactly lockmark's form.
std::string run_of_table(std::string_view prefix, std::string_view name);

// A user lock name that no other client uses, as a literal. It is shorter than a table's name.
std::string random_lock_name(std::string_view prefix);

// The statements that a lock runs on its table, besides SELECT and INSERT.
struct row_access {
  bool locks = false;  // SELECT ... FOR UPDATE
  bool updates = false;
  bool deletes = false;
};

// The form of a lock's table.
struct layout {
  std::string_view suffix;  // names the lock: "for_update"
  std::string columns;      // besides `name`: ", version BIGINT UNSIGNED NOT NULL DEFAULT 0"
  // Whether each key's row exists from the start; otherwise the locks insert them.
  bool rows_first = true;
  // Rows have a number as their primary key, and a unique key of their names beside it.
  bool numbered = false;
  // Binary: keys that differ only in case or trailing spaces are different keys, and a hexadecimal
  // literal finds its row by the index (without it, FOR UPDATE would lock every row).
  std::string name_type = "VARBINARY(191)";
  std::size_t longest_name = 191;
  // False: the lock has no table, and the table's name is only a prefix of its own names.
  bool exists = true;
  // Not empty: the name of a table shared with other programs, which may exist already and is kept.
  // Only the run's keys are removed from it. Their names start with the run's prefix.
  std::string shared_table{};
  row_access uses{};
  std::string isolation{};  // "read committed"; empty: the server's default
};

// The table of one lock in one run.
class table {
 public:
  // Throws usage_error for names too long to store.
  table(const names& run, layout how);

  // "`<prefix>lockmark_<run>_<suffix>`"
  const std::string& name() const { return quoted_; }
  const std::string& bare_name() const { return bare_; }
  const std::string& prefix() const { return prefix_; }
  const std::string& stem() const { return stem_; }
  row_access uses() const { return layout_.uses; }
  const std::string& isolation() const { return layout_.isolation; }

  // Statements that together create the table. If the layout needs rows and the key space is small,
  // they also insert a row per key. Existing rows stay unchanged.
  std::vector<std::string> create() const;
  // Statements that insert the rows of the keys from `from` up to `until`.
  std::vector<std::string> insert_rows(std::uint32_t from, std::uint32_t until) const;

  // For a shared table: statements that find the rows of the run's keys, and that delete those of
  // `keys` which lockmark locked last, except for the literals in `kept`.
  std::vector<std::string> select_keys() const;
  std::vector<std::string> delete_keys(const std::vector<std::uint32_t>& keys,
                                       const std::set<std::string>& kept) const;

  bool exists() const { return layout_.exists; }
  bool rows_first() const { return layout_.rows_first; }
  bool shared() const { return !layout_.shared_table.empty(); }

  // By request::key: " WHERE name='...'", and the literal alone.
  std::string where(std::uint32_t key) const { return " WHERE name=" + this->key(key); }
  std::string key(std::uint32_t key) const;
  const key_space& keys() const { return keys_; }

 private:
  std::vector<std::string> literals(std::uint32_t from, std::uint32_t until) const;

  layout layout_;
  std::string prefix_;
  std::string stem_;
  std::string bare_;
  std::string quoted_;
  key_space keys_;
};

}  // namespace lockmark::mysql
