#include "drivers/postgres/connection/answer.hpp"

#include <libpq-fe.h>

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

std::optional<std::string_view> answer::cell(std::size_t index, std::size_t column) const {
  const int line = static_cast<int>(index);
  const int field = static_cast<int>(column);
  if (PQgetisnull(result_.get(), line, field) != 0) return std::nullopt;
  return std::string_view{PQgetvalue(result_.get(), line, field),
                          static_cast<std::size_t>(PQgetlength(result_.get(), line, field))};
}

}  // namespace lockmark::postgres
