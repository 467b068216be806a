#include "drivers/mysql/connection/tables.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <random>

namespace lockmark::mysql {
namespace {

constexpr std::size_t longest_table_name = 64;  // of MySQL and MariaDB

// Of all locks with a table. The ShedLock adapter uses the same name as mysql/shedlock.
constexpr std::string_view table_suffixes[] = {
    "for_update", "unique_key",         "unique_key_reentrant",
    "shedlock",   "optimistic_version", "optimistic_update_time",
    "stock"};

}  // namespace

// The meaning of a backslash depends on the server's sql_mode; that of hexadecimal digits does not.
void make_literal(std::string_view text, std::string& out) {
  if (sql::is_plain(text)) {
    out.assign(1, '\'').append(text);
  } else {
    out = "X'" + sql::hex_digits(text);
  }
  out += '\'';
}

std::string literal(std::string_view text) {
  std::string out;
  out.reserve(text.size() + 2);
  make_literal(text, out);
  return out;
}

std::string identifier(std::string_view name) {
  std::string quoted = "`";
  for (const char c : name) quoted.append(c == '`' ? 2 : 1, c);
  return quoted + '`';
}

std::string run_of_table(std::string_view prefix, std::string_view name) {
  const auto parts = sql::parse_relation_name(name, prefix, table_suffixes);
  return parts ? parts->run : "";
}

std::string random_lock_name(std::string_view prefix) {
  std::random_device entropy;
  return literal(
      sql::run_stem(prefix, fmt::format("{:08x}{:08x}{:08x}", entropy(), entropy(), entropy())));
}

table::table(const names& run, layout how)
    : layout_(std::move(how)),
      prefix_(run.prefix),
      stem_(sql::run_stem(run.prefix, run.run)),
      bare_(shared() ? layout_.shared_table : fmt::format("{}_{}", stem_, layout_.suffix)),
      quoted_(identifier(bare_)),
      keys_(run.keys) {
  const std::size_t fixed = sql::run_stem("", run.run).size() + 1 + layout_.suffix.size();
  if (fixed > longest_table_name || !std::ranges::all_of(run.run, [](char c) {
        return c == '_' || std::isalnum(static_cast<unsigned char>(c)) != 0;
      })) {
    throw usage_error(
        "run name '{}': the table name '{}' must consist of at most {} letters, digits and "
        "underscores",
        run.run, bare_, longest_table_name);
  }
  if (fixed + prefix_.size() > longest_table_name) {
    throw usage_error(
        "prefix '{}' is too long: MySQL limits names to {} characters, which leaves {} for the "
        "prefix with mysql/{}",
        prefix_, longest_table_name, longest_table_name - fixed, layout_.suffix);
  }
  if (!layout_.exists) return;
  const std::string key = (shared() ? prefix_ : "") + keys_.longest_name();
  if (key.size() > layout_.longest_name) {
    throw usage_error("key '{}' is {} bytes long, but the lock table allows at most {}", key,
                      key.size(), layout_.longest_name);
  }
}

std::string table::key(std::uint32_t key) const {
  return literal(shared() ? prefix_ + keys_.name(key) : keys_.name(key));
}

std::vector<std::string> table::literals(std::uint32_t from, std::uint32_t until) const {
  std::vector<std::string> all;
  for (std::uint32_t k = from; k < until; ++k) all.push_back(key(k));
  return all;
}

std::vector<std::string> table::create() const {
  if (!layout_.exists) return {};
  const std::string_view number =
      layout_.numbered ? "id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY, " : "";
  std::vector<std::string> all = {
      fmt::format("CREATE TABLE IF NOT EXISTS {} ({}name {} NOT NULL{}, {} KEY (name)) "
                  "ENGINE=InnoDB",
                  quoted_, number, layout_.name_type, layout_.columns,
                  layout_.numbered ? "UNIQUE" : "PRIMARY")};
  if (!layout_.rows_first || keys_.is_large()) return all;
  std::ranges::move(insert_rows(0, static_cast<std::uint32_t>(keys_.size())),
                    std::back_inserter(all));
  return all;
}

std::vector<std::string> table::insert_rows(std::uint32_t from, std::uint32_t until) const {
  const std::string insert = fmt::format("INSERT IGNORE INTO {} (name) VALUES ", quoted_);
  return sql::in_batches(literals(from, until), insert, "");
}

// A large key space is selected by the common start of its names.
std::vector<std::string> table::select_keys() const {
  if (keys_.is_large()) {
    return {fmt::format("SELECT name FROM {} WHERE LEFT(name, {}) = {}", quoted_,
                        prefix_.size() + 1, literal(prefix_ + 'k'))};
  }
  return sql::in_batches(literals(0, static_cast<std::uint32_t>(keys_.size())),
                         fmt::format("SELECT name FROM {} WHERE name IN (", quoted_), ")");
}

// ShedLock writes a host name into locked_by, which never has the form of lockmark's owners.
std::vector<std::string> table::delete_keys(const std::vector<std::uint32_t>& keys,
                                            const std::set<std::string>& kept) const {
  std::vector<std::string> ours;
  for (const std::uint32_t k : keys) ours.push_back(key(k));
  std::erase_if(ours, [&](const std::string& key) { return kept.contains(key); });
  return sql::in_batches(ours, fmt::format("DELETE FROM {} WHERE name IN (", quoted_),
                         ") AND locked_by REGEXP '/[0-9]+$'");
}

}  // namespace lockmark::mysql
