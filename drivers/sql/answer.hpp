// Checked access to a server's answer. An answer whose shape does not fit its statement cannot come
// from a real server, so it throws no_server and ends the run.
//
// A backend's Answer derives from basic_answer, and adds done(), asked(), rows(), columns() and
// cell(row, column).
#pragma once

#include <fmt/core.h>

#include <optional>
#include <string>
#include <string_view>

#include "drivers/sql/text.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::sql {

// The answer must outlive its row.
template <class Answer>
class basic_row {
 public:
  basic_row(const Answer& of, std::size_t index) : of_(&of), index_(index) {}

  std::size_t cells() const { return of_->columns(); }
  // No value means NULL. REQUIRES: column < cells().
  std::optional<std::string_view> cell(std::size_t column) const {
    return of_->cell(index_, column);
  }

  // These throw no_server if the cell is NULL or has another type.
  std::string_view text(std::size_t column) const {
    const auto value = cell(column);
    if (!value) refuse(column, "a string");
    return *value;
  }
  std::uint64_t number(std::size_t column) const {
    const auto value = whole_number(cell(column).value_or(""));
    if (!value) refuse(column, "a whole number");
    return *value;
  }
  bool truth(std::size_t column) const {
    const auto value = cell(column);
    if (value != "t" && value != "f") refuse(column, "t or f");
    return value == "t";
  }

  [[noreturn]] void refuse(std::size_t column, std::string_view expected) const {
    const auto value = cell(column);
    const std::string shown = value ? "'" + quotable(*value) + "'" : "NULL";
    of_->refuse(fmt::format("{} in column {}", shown, column + 1), expected);
  }

 private:
  const Answer* of_;
  std::size_t index_;
};

// How a statement ended: done, refused by the server with an error, or unknown.
template <class Endpoint>
struct basic_answer {
  std::optional<doubt> unknown;  // if set, the connection is closed
  std::string text;              // the server's error message
  const Endpoint* from = nullptr;

  bool empty(this const auto& self) { return self.rows() == 0; }

  // Throws no_server if there is no such row.
  template <class Answer>
  basic_row<Answer> at(this const Answer& self, std::size_t index) {
    if (index >= self.rows()) {
      self.refuse(fmt::format("{} rows", self.rows()), fmt::format("at least {}", index + 1));
    }
    return {self, index};
  }
  // Also throws if the row does not have exactly `columns` cells.
  template <class Answer>
  basic_row<Answer> at(this const Answer& self, std::size_t index, std::size_t columns) {
    const basic_row<Answer> found = self.at(index);
    if (self.columns() != columns) {
      self.refuse(fmt::format("a column count of {}", self.columns()), std::to_string(columns));
    }
    return found;
  }

  // Throws no_server if the run's table lacks the row that was selected.
  void expect_row(this const auto& self) {
    if (!self.empty()) return;
    throw no_server(
        self.from->shown() +
        ": a key's row is missing from the run's table; another client may have deleted it");
  }

  [[noreturn]] void refuse(this const auto& self, std::string_view what,
                           std::string_view expected) {
    throw no_server(fmt::format("{}: replied to '{}' with {}; expected {}", self.from->shown(),
                                quotable(self.asked()), what, expected));
  }
  // For an answer that violates the protocol.
  [[noreturn]] void refuse_invalid(this const auto& self, std::string_view protocol,
                                   std::string_view what) {
    throw no_server(fmt::format("{}: sent an invalid {} reply to '{}': {}", self.from->shown(),
                                protocol, quotable(self.asked()), what));
  }
};

// The answer to a statement that was not sent, or whose reply was not awaited.
template <class Answer>
Answer unanswered(doubt why) {
  Answer none;
  none.unknown = why;
  return none;
}

// "<server>: cannot <doing>: <cause>", with the backend's cause_of(). REQUIRES: !failed.done().
std::string sentence(const auto& where, std::string_view doing, const auto& failed) {
  return fmt::format("{}: cannot {}: {}", where.shown(), doing, cause_of(failed));
}

// Runs a statement whose failure ends the run. Throws no_server.
template <class Connection>
auto must(Connection& c, std::string doing, std::string sql, time_point deadline)
    -> decltype(c.query(sql, deadline)) {
  auto reply = co_await c.query(std::move(sql), deadline);
  if (!reply.done()) throw no_server(sentence(c.where(), doing, reply));
  co_return reply;
}

// Logs in to one server, whether or not it is writable. Throws no_server.
template <class Connection, class Endpoint>
task<void> connect_or_throw(Connection& c, const Endpoint& where, time_point deadline) {
  const auto failure = co_await c.connect(where, deadline);
  if (failure.failed()) throw no_server(sentence(where, failure));
}

}  // namespace lockmark::sql
