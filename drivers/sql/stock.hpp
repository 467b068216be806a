// The columns and statements of harness/api/resource.hpp, which are the same on every SQL server.
#pragma once

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockmark::sql {

inline constexpr const char* stock_suffix = "stock";
inline constexpr const char* stock_columns =
    ", sold BIGINT NOT NULL DEFAULT 0, commits BIGINT NOT NULL DEFAULT 0, token NUMERIC(20) NOT "
    "NULL DEFAULT 0";

enum class stock_statement : std::uint8_t {
  commit,
  rollback,
  read,
  write,
  claim,
  sell,
  write_if_claimed,
  write_if_unchanged
};

// The gaps are the table, the row's name, and the value and the condition of a stock_step.
inline constexpr std::array<std::string_view, 8> stock_statements{
    "COMMIT",
    "ROLLBACK",
    "SELECT sold FROM {0} WHERE name={1}",
    "UPDATE {0} SET sold={2}, commits=commits+1 WHERE name={1}",
    "UPDATE {0} SET token={2} WHERE name={1} AND token<{2}",
    "UPDATE {0} SET sold=sold+1, commits=commits+1 WHERE name={1} AND sold<{2}",
    "UPDATE {0} SET sold={2}, commits=commits+1 WHERE name={1} AND token={3}",
    "UPDATE {0} SET sold={2}, commits=commits+1 WHERE name={1} AND sold={3}",
};

struct stock_step {
  stock_statement what{};
  std::uint64_t value = 0;
  std::uint64_t condition = 0;
  bool in_transaction = false;  // otherwise, the statement commits by itself
  bool begins = false;          // that transaction

  bool is_update() const { return what >= stock_statement::write; }
  int parameters() const {
    if (is_update()) return what >= stock_statement::write_if_claimed ? 3 : 2;
    return what == stock_statement::read ? 1 : 0;
  }
};

// The arguments are literals or placeholders.
inline std::string text_of(stock_statement what, std::string_view table, std::string_view name,
                           const auto& value, const auto& condition) {
  return fmt::format(fmt::runtime(stock_statements.at(static_cast<std::size_t>(what))), table, name,
                     value, condition);
}

inline std::uint64_t items_in(std::uint64_t stock) {
  return stock == 0 ? INT64_MAX : stock;
}

// Selects the members of stock_totals.
inline std::string stock_totals_query(std::string_view table, std::uint64_t stock) {
  return fmt::format(
      "SELECT COALESCE(SUM(commits), 0), COALESCE(SUM(sold), 0), COALESCE(SUM(GREATEST(commits - "
      "{}, 0)), 0) FROM {}",
      items_in(stock), table);
}

}  // namespace lockmark::sql
