// A PostgreSQL server's answer to a statement; see drivers/sql/answer.hpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "drivers/postgres/connection/servers.hpp"
#include "drivers/sql/answer.hpp"

struct pg_result;  // the library's PGresult

namespace lockmark::postgres {

struct clear_result {
  void operator()(pg_result* r) const;
};
using result_handle = std::unique_ptr<pg_result, clear_result>;

struct answer : sql::basic_answer<endpoint> {
  std::string sqlstate;  // the server's five characters for an error; empty: done

  bool done() const { return !unknown && sqlstate.empty(); }

  // The statement. Valid as long as the answer and the lock's statements.
  std::string_view asked() const { return own_text_.empty() ? statement_ : own_text_; }
  void set_asked(std::string_view lasting) { statement_ = lasting; }
  void own_asked(std::string text_of_it) { own_text_ = std::move(text_of_it); }

  void hold(result_handle r) { result_ = std::move(r); }
  bool has_result() const { return result_ != nullptr; }

  // Rows changed. Throws no_server if the answer does not say.
  std::uint64_t affected() const;

  std::size_t rows() const;
  std::size_t columns() const;
  std::optional<std::string_view> cell(std::size_t index, std::size_t column) const;

 private:
  result_handle result_;
  std::string_view statement_;
  std::string own_text_;
};

using row = sql::basic_row<answer>;
using sql::quotable;
using sql::whole_number;

}  // namespace lockmark::postgres
