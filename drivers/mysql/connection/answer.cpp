#include "drivers/mysql/connection/answer.hpp"

#include <fmt/core.h>

#include "harness/api/driver.hpp"

namespace lockmark::mysql {

bool answer::add(const char* const* cells, const unsigned long* lengths, std::size_t columns) {
  columns_ = columns;
  cells_.reserve(columns);
  for (std::size_t i = 0; i < columns; ++i) {
    const std::size_t length = cells[i] == nullptr ? 0 : lengths[i];
    const std::size_t cost = bytes_.size() + (cells_.size() + 1) * sizeof(cell);
    if (length > rows_limit || cost + length > rows_limit) return false;
    if (cells[i] == nullptr) {
      cells_.push_back({});
      continue;
    }
    cells_.push_back(
        {static_cast<std::uint32_t>(bytes_.size()), static_cast<std::uint32_t>(length)});
    bytes_.append(cells[i], length);
  }
  return true;
}

void answer::refuse(std::string_view what, std::string_view expected) const {
  throw no_server(fmt::format("{}: replied to '{}' with {}; expected {}", from->shown(),
                              quotable(asked), what, expected));
}

row answer::at(std::size_t index) const {
  if (index >= rows())
    refuse(fmt::format("{} rows", rows()), fmt::format("at least {}", index + 1));
  return {*this, index};
}

row answer::at(std::size_t index, std::size_t columns) const {
  const row found = at(index);
  if (columns_ != columns) {
    refuse(fmt::format("a column count of {}", columns_), fmt::format("{}", columns));
  }
  return found;
}

std::string_view answer::scalar() const {
  return done() && rows() > 0 ? at(0).cell(0).value_or("") : "";
}

std::optional<std::string_view> row::cell(std::size_t column) const {
  const answer::cell& c = of_->cells_[first_ + column];
  if (c.length == answer::cell::null) return std::nullopt;
  return std::string_view{of_->bytes_}.substr(c.begin, c.length);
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

}  // namespace lockmark::mysql
