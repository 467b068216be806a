// Checks of both SQL drivers against a fake server that sends invalid replies.
#pragma once

#include <gmock/gmock.h>

#include <fstream>

#include "drivers/sql/testing/drivers.hpp"
#include "drivers/sql/text.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::sql {

// The process's peak memory since the last call, in bytes.
inline std::size_t peak_memory() {
  std::ifstream status{"/proc/self/status"};
  std::string word;
  std::size_t kilobytes = 0;
  while (status >> word) {
    if (word == "VmHWM:") status >> kilobytes;
  }
  std::ofstream{"/proc/self/clear_refs"} << "5";
  return kilobytes << 10;
}

// The message of the no_server that `call` throws, or an empty string.
template <class Call>
std::string refusal_of(Call call) {
  try {
    call();
  } catch (const no_server& refused) {
    return refused.what();
  }
  return "";
}

// `a` has the rows ("12", NULL) and ("x", "").
template <class Answer>
void expect_honest_rows(const Answer& a) {
  ASSERT_EQ(a.rows(), 2U);
  EXPECT_EQ(a.at(0, 2).number(0), 12U);
  EXPECT_FALSE(a.at(0, 2).cell(1).has_value());
  EXPECT_EQ(a.at(1, 2).text(0), "x");
  EXPECT_EQ(a.at(1, 2).text(1), "");
}

// `a` answers "SELECT 1" with the rows ("1 "), (NULL) and ("a\nb\x80").
template <class Answer>
void expect_refused_shapes(const Answer& a) {
  using testing::HasSubstr;
  EXPECT_THAT(refusal_of([&] { a.at(3, 1); }), HasSubstr("replied to 'SELECT 1' with 3 rows"));
  EXPECT_THAT(refusal_of([&] { a.at(0, 2); }), HasSubstr("column count of 1; expected 2"));
  EXPECT_THAT(refusal_of([&] { a.at(0, 1).number(0); }),
              HasSubstr("'1 ' in column 1; expected a whole"));
  EXPECT_THAT(refusal_of([&] { a.at(1, 1).number(0); }),
              HasSubstr("NULL in column 1; expected a whole"));
  EXPECT_THAT(refusal_of([&] { a.at(1, 1).text(0); }),
              HasSubstr("NULL in column 1; expected a string"));
  EXPECT_THAT(refusal_of([&] { a.at(2, 1).number(0); }), HasSubstr("'a.b.'"));
  EXPECT_FALSE(whole_number("18446744073709551616"));
  EXPECT_FALSE(whole_number("-1"));
  EXPECT_FALSE(whole_number(""));
}

inline task<void> prepare(loop& l, driver& d) {
  co_await d.prepare(l, l.now() + enough);
}

inline task<void> look_ahead(loop& l, driver& d) {
  co_await d.preflight(l, {}, l.now() + enough);
}

inline task<void> count(loop& l, driver& d) {
  co_await d.counters(l, l.now() + enough);
}

}  // namespace lockmark::sql
