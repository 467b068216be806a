#include "drivers/postgres/connection/answer.hpp"

#include <fmt/core.h>
#include <libpq-fe.h>

#include "harness/api/driver.hpp"

namespace lockmark::postgres {

void clear_result::operator()(pg_result* r) const {
  PQclear(r);
}

std::uint64_t answer::affected() const {
  const std::string_view said = result_ ? PQcmdTuples(result_.get()) : "";
  const auto count = whole_number(said);
  if (!count) refuse("no row count", "the number of affected rows");
  return *count;
}

std::size_t answer::rows() const {
  return result_ ? static_cast<std::size_t>(PQntuples(result_.get())) : 0;
}

std::size_t answer::columns() const {
  return result_ ? static_cast<std::size_t>(PQnfields(result_.get())) : 0;
}

void answer::refuse(std::string_view what, std::string_view expected) const {
  throw no_server(fmt::format("{}: replied to '{}' with {}; expected {}", from->shown(),
                              quotable(asked()), what, expected));
}

row answer::at(std::size_t index, std::size_t columns) const {
  if (index >= rows())
    refuse(fmt::format("{} rows", rows()), fmt::format("at least {}", index + 1));
  const auto got = static_cast<std::size_t>(PQnfields(result_.get()));
  if (got != columns) {
    refuse(fmt::format("a column count of {}", got), fmt::format("{}", columns));
  }
  return {*this, index};
}

std::optional<std::string_view> row::cell(std::size_t column) const {
  const pg_result* const r = of_->result_.get();
  const int at = static_cast<int>(column);
  if (PQgetisnull(r, index_, at) != 0) return std::nullopt;
  return std::string_view{PQgetvalue(r, index_, at),
                          static_cast<std::size_t>(PQgetlength(r, index_, at))};
}

void row::refuse(std::size_t column, std::string_view expected) const {
  const auto said = cell(column);
  of_->refuse(fmt::format("{} in column {}", said ? fmt::format("'{}'", quotable(*said)) : "NULL",
                          column + 1),
              expected);
}

std::string_view row::text(std::size_t column) const {
  const auto said = cell(column);
  if (!said) refuse(column, "a string");
  return *said;
}

std::uint64_t row::number(std::size_t column) const {
  const auto said = cell(column);
  const auto number = said ? whole_number(*said) : std::nullopt;
  if (!number) refuse(column, "a whole number");
  return *number;
}

bool row::truth(std::size_t column) const {
  const auto said = cell(column);
  if (said != "t" && said != "f") refuse(column, "t or f");
  return *said == "t";
}

}  // namespace lockmark::postgres
