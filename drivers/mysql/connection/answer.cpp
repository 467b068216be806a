#include "drivers/mysql/connection/answer.hpp"

namespace lockmark::mysql {

bool answer::add(const char* const* cells, const unsigned long* lengths, std::size_t columns) {
  columns_ = columns;
  cells_.reserve(columns);
  for (std::size_t i = 0; i < columns; ++i) {
    const std::size_t length = cells[i] == nullptr ? 0 : lengths[i];
    const std::size_t cost = bytes_.size() + (cells_.size() + 1) * sizeof(extent);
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

std::string_view answer::scalar() const {
  return done() && rows() > 0 ? cell(0, 0).value_or("") : "";
}

std::optional<std::string_view> answer::cell(std::size_t index, std::size_t column) const {
  const extent& c = cells_[index * columns_ + column];
  if (c.length == extent::null) return std::nullopt;
  return std::string_view{bytes_}.substr(c.begin, c.length);
}

}  // namespace lockmark::mysql
