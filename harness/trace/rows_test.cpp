#include "harness/trace/rows.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "harness/base/errors.hpp"
#include "harness/trace/testing/text_input.hpp"

namespace lockmark::trace {
namespace {

// Each row as "MILLISECONDS_SINCE_THE_FIRST KEY HOLD_US;", or the error.
std::string rows_in(const std::string& text, std::size_t chunk = 4096) {
  std::string all;
  std::optional<std::int64_t> first_ns;
  try {
    line_reader lines = lines_of(text, chunk);
    read_rows(lines, [&](const row& r) {
      first_ns = first_ns.value_or(r.time_ns);
      all += fmt::format("{} {} {};", (r.time_ns - *first_ns) / 1'000'000, r.key,
                         r.hold ? r.hold->count() / 1000 : -1);
    });
  } catch (const usage_error& error) {
    return error.what();
  }
  return all;
}

TEST(trace_rows, accepts_the_usual_exports) {
  const std::string json_lines = R"({"@timestamp":1772357400000000000,"lock":"a","hold_ms":5,"t":{}}

{"hold_ms":1.5,"lock":"b","tags":{"key":1},"@timestamp":1772357400250000000})";
  const std::string expected = "0 a 5000;250 b 1500;";
  EXPECT_EQ(rows_in(json_lines), expected);
  EXPECT_EQ(rows_in("time,key,hold_ms\n0,a,5\n0.25,b,1.5\n"), expected);
  EXPECT_EQ(rows_in("\xEF\xBB\xBFTime;Key;Hold (ms)\r\n0;a;5\r\n0,25;b;1,5\r\n;;\r\n"), expected);
  EXPECT_EQ(rows_in("Lock report\nExported 2026-03-01\n\n"
                    "LOCK_NAME\tDuration_us\tTIMESTAMP\n"
                    "a\t5000\t1772357400000\nb\t1500\t1772357400250"),
            expected);
  EXPECT_EQ(rows_in("sep=|\nts|resource|hold|host\n2026-03-01T09:30:00Z|a|5ms|x\n"
                    "2026-03-01 10:30:00.250+01:00|\"b\"|1.5ms|y\n"),
            expected);
  EXPECT_EQ(rows_in("1772357400.5,a,5ms\r1772357400.75,b,1500us\r"), expected);
  EXPECT_EQ(rows_in("time,key,hold_s\n01/Mar/2026:09:30:00 +0000,a,0.005\n"
                    "time,key,hold_s\n2026-03-01T09:30:00.25Z,b,1.5e-3\n"),
            expected);
}

TEST(trace_rows, reads_utf16) {
  std::string text = "\xFF\xFE";
  for (const char c : std::string_view{"time\tkey\r\n1\ta\r\n"}) text += {c, '\0'};
  EXPECT_EQ(rows_in(text, 3), "0 a -1;");
}

TEST(trace_rows, names_the_line_and_the_cause) {
  const std::vector<std::pair<std::string, std::string>> wrong{
      {"time,key,hold\n0,a,5\n", "t:2: hold: .* has no unit"},
      {"time,key\n03/04/2026 10:00:00,a\n", "t:2: .*the month or the day"},
      {"time,key\n1.77236E+12,a\n", "t:2: .*rounded by a spreadsheet"},
      {"time,key,hold_ms\n0,a,\"1,250\"\n", "t:2: .*thousands separator"},
      {"time,ts,key\n0,0,a\n", "t:1: both .* could be the time column"},
      {"time,key\n0,a\n1,\n", "t:3: key"},
      {"time,key\n0,a\n1,b,c\n", "t:3: has 3 fields instead of 2"},
      {"time,key\n0,\"a\n1,b\n", "t:2: .*never closed"},
      {"time,key\n2026-03-01T09:30:00Z,a\n2026-03-01T09:30:01,a\n", "t:3: time"},
      {"when,what\n0,a\n", "t:1: found no header"},
      {"{\"time\":0,\"key\":\"a\"}\n{\"time\":1\n", "t:2: expected one JSON object"}};
  for (const auto& [text, error] : wrong) EXPECT_THAT(rows_in(text), testing::ContainsRegex(error));
}

// A CSV file with random separators, line endings and awkward keys, and its expected rows.
std::pair<std::string, std::string> random_csv(std::mt19937& random) {
  const char separator = std::string_view{",;\t|"}[random() % 4];
  const char* const end = std::array{"\n", "\r\n", "\r"}.at(random() % 3);
  std::string text = fmt::format("time_ms{0}key{0}hold_us{1}", separator, end);
  std::string expected;
  for (int n = 0; n < 5; ++n) {
    std::string key = "k";
    std::string quoted = "k";
    for (int i = 0; i < 4; ++i) {
      const char c = std::string_view{"ab,;|\"{ =#"}[random() % 10];
      key += c;
      quoted.append(c == '"' ? 2 : 1, c);
    }
    const auto hold = random() % 100'000;
    text += fmt::format("{0}{1}\"{2}z\"{1}{3}{4}", n * 7, separator, quoted, hold, end);
    expected += fmt::format("{} {}z {};", n * 7, key, hold);
  }
  return {text, expected};
}

TEST(trace_rows, reads_back_random_files_in_any_chunks) {
  std::mt19937 random(1);
  for (int i = 0; i < 300; ++i) {
    const auto [text, expected] = random_csv(random);
    ASSERT_EQ(rows_in(text, 1 + (random() % 40)), expected) << text;
  }
}

TEST(trace_rows, damaged_files_yield_rows_or_an_error_with_a_line) {
  std::mt19937 random(2);
  for (int i = 0; i < 500; ++i) {
    std::string text = random_csv(random).first;
    text[random() % text.size()] = static_cast<char>(random());
    const std::string result = rows_in(text);
    ASSERT_TRUE(result.ends_with(';') || result.starts_with("trace t:")) << text << result;
  }
}

}  // namespace
}  // namespace lockmark::trace
