// The SQL text of one run's table: names, quoting, creation; and the run's advisory ids.
// Knows no connection.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/sql/tables.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::postgres {

// A string as an SQL literal with the same meaning under all settings of the server.
std::string literal(std::string_view text);

// The same for ASCII text where SQL requires a constant rather than an expression.
std::string string_constant(std::string_view text);

std::string quoted_identifier(std::string_view name);
// Adds quotes only if they are needed. REQUIRES: `name` is not an SQL keyword.
std::string identifier(std::string_view name);

// The first schema in a search_path other than "$user"; "public" if there is none.
std::string first_schema(std::string_view search_path);

// Names the sequence that can mark a run as in progress.
inline constexpr std::string_view heartbeat_suffix = "heartbeat";

// Accepts only the suffix of a lock's table or of the heartbeat.
std::optional<sql::relation_parts> parse_relation_name(std::string_view name,
                                                       std::string_view prefix);

// The form of a lock's table.
struct layout {
  std::string_view suffix;  // names the lock: "for_update"
  std::string columns;      // besides `name`: ", taken_at timestamptz NOT NULL"
  // Whether each key's row exists from the start; otherwise the locks insert them.
  bool rows_first = true;
  // Whether a sequence grows with each grant, for a column `token`.
  bool has_tokens = false;
  // False: the lock has no table.
  bool exists = true;
};

// The table of one lock in one run.
class table {
 public:
  // Throws usage_error for names too long to store.
  table(const names& run, layout how);

  // Both are SQL identifiers.
  const std::string& name() const { return name_; }
  const std::string& sequence() const { return sequence_; }
  bool exists() const { return layout_.exists; }

  // Statements that together create the table. If the layout needs rows and the key space is small,
  // they also insert a row per key. Existing rows stay unchanged.
  std::vector<std::string> create() const;
  // Statements that insert the rows of the keys from `from` up to `until`.
  std::vector<std::string> insert_rows(std::uint32_t from, std::uint32_t until) const;

  // By request::key: the row's name.
  std::string key(std::uint32_t key) const { return run_.keys.name(key); }
  const names& run() const { return run_; }

 private:
  layout layout_;
  std::string name_;
  std::string sequence_;
  names run_;
};

// The number of a key's advisory lock: FNV-1a of "<prefix>lockmark_<run>_<key>", 64 bits, finished
// by the mixer of MurmurHash3. The numbers belong to the whole database, and two names that share
// one exclude each other: of a million names in one database, two do with a probability of 3e-8.
std::int64_t advisory_id(std::string_view run, std::string_view key, std::string_view prefix = {});

// The advisory id of one of the run's keys, as text.
std::string advisory_value(const names& run, std::uint32_t key);

}  // namespace lockmark::postgres
