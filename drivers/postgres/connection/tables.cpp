#include "drivers/postgres/connection/tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace lockmark::postgres {
namespace {

constexpr std::size_t longest_identifier = 63;  // longer ones are cut without an error
constexpr std::size_t longest_key = 1000;       // a third of an index's page holds 2,704 bytes

bool is_lowercase_word(std::string_view text) {
  return text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == text.npos;
}

std::string with_doubled(std::string_view text, std::string_view special) {
  std::string result;
  for (const char c : text) result.append(special.find(c) == special.npos ? 1 : 2, c);
  return result;
}

}  // namespace

// The meaning of a backslash depends on standard_conforming_strings; that of hexadecimal digits
// does not.
std::string literal(std::string_view text) {
  if (sql::is_plain(text)) return fmt::format("'{}'", text);
  return fmt::format("convert_from(decode('{}', 'hex'), 'UTF8')", sql::hex_digits(text));
}

std::string string_constant(std::string_view text) {
  const bool has_backslash = text.find('\\') != text.npos;
  return fmt::format("{}'{}'", has_backslash ? "E" : "", with_doubled(text, "'\\"));
}

std::string quoted_identifier(std::string_view name) {
  return fmt::format("\"{}\"", with_doubled(name, "\""));
}

std::string identifier(std::string_view name) {
  const bool plain = is_lowercase_word(name) && name.find_first_not_of("0123456789") == 0;
  return plain ? std::string{name} : quoted_identifier(name);
}

std::string first_schema(std::string_view search_path) {
  std::string schema;
  bool quoted = false;
  char previous = 0;
  for (const char c : search_path) {
    if (c == '"') {
      if (!quoted && previous == '"') schema += c;
      quoted = !quoted;
    } else if (quoted) {
      schema += c;
    } else if (c == ',') {
      if (schema != "$user") break;
      schema.clear();
    } else if (c != ' ') {
      schema += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    previous = c;
  }
  return schema.empty() || schema == "$user" ? "public" : schema;
}

// The ShedLock adapter uses the name of lease_row's table.
std::optional<sql::relation_parts> parse_relation_name(std::string_view name,
                                                       std::string_view prefix) {
  constexpr std::array<std::string_view, 5> suffixes{"stock", "for_update", "unique_key",
                                                     "lease_row", heartbeat_suffix};
  return sql::parse_relation_name(name, prefix, suffixes);
}

table::table(const names& run, layout how) : layout_(std::move(how)), run_(run) {
  const std::string base = sql::relation_name("", run.run, layout_.suffix);
  const std::string longest = layout_.has_tokens ? base + "_token" : base;
  name_ = identifier(run.prefix + base);
  sequence_ = identifier(run.prefix + base + "_token");
  if (longest.size() > longest_identifier || !is_lowercase_word(base)) {
    throw usage_error(
        "run name '{}': the table name '{}' must consist of at most {} lowercase letters, digits "
        "and underscores",
        run.run, longest, longest_identifier);
  }
  if (!layout_.exists) return;
  if (run.prefix.size() + longest.size() > longest_identifier) {
    throw usage_error(
        "prefix: '{}' has {} bytes, but PostgreSQL limits names to {}, which leaves {} for the "
        "prefix with this lock",
        run.prefix, run.prefix.size(), longest_identifier, longest_identifier - longest.size());
  }
  const std::string key = run_.keys.longest_name();
  if (key.size() > longest_key) {
    throw usage_error("key '{}' is {} bytes long, but the lock table allows at most {}",
                      key.substr(0, 40), key.size(), longest_key);
  }
}

// Keys that differ in anything are different keys: compared byte by byte.
std::vector<std::string> table::create() const {
  if (!layout_.exists) return {};
  std::vector<std::string> all = {
      fmt::format("CREATE TABLE IF NOT EXISTS {} (name text COLLATE \"C\" PRIMARY KEY{})", name_,
                  layout_.columns)};
  if (layout_.has_tokens) {
    all.push_back(
        fmt::format("CREATE SEQUENCE IF NOT EXISTS {} OWNED BY {}.token", sequence(), name_));
  }
  if (!layout_.rows_first || run_.keys.is_large()) return all;
  std::ranges::move(insert_rows(0, static_cast<std::uint32_t>(run_.keys.size())),
                    std::back_inserter(all));
  return all;
}

std::vector<std::string> table::insert_rows(std::uint32_t from, std::uint32_t until) const {
  std::vector<std::string> keys;
  for (std::uint32_t k = from; k < until; ++k) keys.push_back(literal(key(k)));
  return sql::in_batches(keys, fmt::format("INSERT INTO {} (name) VALUES ", name_),
                         " ON CONFLICT DO NOTHING");
}

std::int64_t advisory_id(std::string_view run, std::string_view key, std::string_view prefix) {
  std::uint64_t hash = 0xcbf29ce484222325;
  const auto add = [&hash](std::string_view text) {
    for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  };
  add(prefix);
  add("lockmark_");
  add(run);
  add("_");
  add(key);
  hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
  hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
  return static_cast<std::int64_t>(hash ^ (hash >> 33));
}

std::string advisory_value(const names& run, std::uint32_t key) {
  return fmt::format_int(advisory_id(run.run, run.keys.name(key), run.prefix)).str();
}

}  // namespace lockmark::postgres
