// A MySQL server's answer to a statement; see drivers/sql/answer.hpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/mysql/connection/servers.hpp"
#include "drivers/sql/answer.hpp"

namespace lockmark::mysql {

// Memory limit for the rows of one answer, in bytes.
inline constexpr std::size_t rows_limit = std::size_t{4} << 20;

struct answer : sql::basic_answer<endpoint> {
  unsigned error = 0;          // the server's error number; 0: done
  std::uint64_t affected = 0;  // rows changed
  std::string statement;

  bool done() const { return !unknown && error == 0; }
  const std::string& asked() const { return statement; }

  std::size_t rows() const { return columns_ == 0 ? 0 : cells_.size() / columns_; }
  std::size_t columns() const { return columns_; }
  std::optional<std::string_view> cell(std::size_t index, std::size_t column) const;

  // The first cell. Empty if the statement failed, or the cell is missing or NULL.
  std::string_view scalar() const;

  // Adds a row; null cells are null pointers. False: it would exceed the limit.
  bool add(const char* const* cells, const unsigned long* lengths, std::size_t columns);

 private:
  struct extent {
    static constexpr std::uint32_t null = std::numeric_limits<std::uint32_t>::max();
    std::uint32_t begin = 0;
    std::uint32_t length = null;
  };
  std::size_t columns_ = 0;
  std::vector<extent> cells_;  // row by row
  std::string bytes_;
};

using row = sql::basic_row<answer>;
using sql::quotable;
using sql::whole_number;

}  // namespace lockmark::mysql
