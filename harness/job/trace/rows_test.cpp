// Splitting files into rows.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "harness/job/trace/testing/read_text.hpp"

namespace lockmark::trace {
namespace {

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
  EXPECT_EQ(rows_in(text, "", 3), "0 a -1;");
}

TEST(trace_rows, reads_utf16_pairs_across_chunks_and_refuses_half_a_pair) {
  const auto big_endian = [](std::u16string_view units) {
    std::string bytes = "\xFE\xFF";
    for (const char16_t c : units) bytes += {static_cast<char>(c >> 8U), static_cast<char>(c)};
    return bytes;
  };
  EXPECT_EQ(rows_in(big_endian(u"time,key\n1,\U0001f512\n"), "", 1), "0 \U0001f512 -1;");
  EXPECT_THAT(rows_in(big_endian(u"time,key\n1,\xd83dz\n")),
              testing::HasSubstr("t:2: is not valid UTF-16"));
}

TEST(trace_rows, names_the_line_and_the_cause) {
  const std::vector<std::pair<std::string, std::string>> wrong{
      {"time,key,hold\n0,a,5\n", "t:1: 'hold' has no unit"},
      {"time,key\n03/04/2026 10:00:00,a\n", "t:2: .*the month or the day"},
      {"time,key\n1.77236E+12,a\n", "t:2: .*rounded by a spreadsheet"},
      {"time,key,hold_ms\n0,a,\"1,250\"\n", "t:1: .*thousands separator"},
      {"time,ts,key\n0,0,a\n", "t:1: both .* could be the time column"},
      {"time,key,hold_ms\n0,a,1\n1,b,long\n", "t:3: hold"},
      {"time,key,note\n0,a,\"x\n1,b,y\n2,c,z\"\n", "t:2: .*never closed before the row in line 3"},
      {"time,key,note\n0,\"a\"b,\"c\n", "t:2: the quotes do not match"},
      {"time,key\n0,a\n1,b,c\n", "t:3: has 3 fields instead of 2"},
      {"time,key\n0,\"a\n1,b\n", "t:2: .*never closed"},
      {"time,key\n2026-03-01T09:30:00Z,a\n2026-03-01T09:30:01,a\n", "t:3: time"},
      {"just some text\n", "t:1: found no header"},
      {"[{\"time\":0,\"key\":\"a\"},\n{\"time\":1\n", "t:2: the JSON is incomplete"}};
  for (const auto& [text, error] : wrong) EXPECT_THAT(rows_in(text), testing::ContainsRegex(error));
}

TEST(trace_rows, reads_every_kind_of_quoting) {
  const std::string expected = "0 a -1;100 b -1;200 c -1;300 d -1;";
  for (const std::string note : {R"("say \"hi\"")", R"("5\" wide, \"x")", R"("C:\")", "5\" disk",
                                 "\"two\nlines, \"\"quoted\"\"\"", R"("a "b" c")"}) {
    EXPECT_EQ(rows_in("time,key,note\n0.1,a," + note + "\n0.2,b,x\n0.3,c,\"y\"\n0.4,d,x\n"),
              expected)
        << note;
  }
}

TEST(trace_rows, counts_every_row_that_it_skips) {
  const std::string csv =
      "Lock report\ntime,key,hold_ms\n0,a,5\n1,,5\n2,NULL,5\n3,b,-1\n# restart\n,c,5\n4,d,6\n5,e";
  EXPECT_EQ(rows_in(csv), "0 a 5000;4000 d 6000;");
  EXPECT_THAT(description_of(csv),
              testing::AllOf(testing::HasSubstr("skipped 7 rows"),
                             testing::HasSubstr("no key (2, first in line 4)"),
                             testing::HasSubstr("a negative hold time (line 6)"),
                             testing::HasSubstr("the last line is incomplete (line 10)")));
}

TEST(trace_rows, skips_and_counts_the_other_lines_of_a_log) {
  const std::string log = R"(Starting shop 1.2
{"level":"info","ts":1772357399.0,"msg":"server started"}
{"level":"info","ts":1772357400.0,"msg":"lock released","key":"a","hold_ms":30}
    at Shop.main(Shop.java:3)
{"level":"info","ts":17723
{"level":"info","ts":1772357400.05,"msg":"lock released","key":"b","hold_ms":30}
{"level":"info","ts":1772357400.1,"ms)";
  EXPECT_EQ(rows_in(log), "0 a 30000;50 b 30000;");
  EXPECT_THAT(description_of(log), testing::AllOf(testing::HasSubstr("skipped 5 rows"),
                                                  testing::HasSubstr("no key (line 2)"),
                                                  testing::HasSubstr("invalid JSON (line 5)"),
                                                  testing::HasSubstr("incomplete (line 7)")));
}

TEST(trace_rows, prints_no_control_characters) {
  for (const std::string text : {"time,key,\x1b[2J_ms\n0,a,1\n", "time,key\n\x1b[2J\xc2\x9b,a\n",
                                 "\x9b\x1b[2J", R"({"time":0,"\u001b[2J":{"lock.key":"a"}})"}) {
    EXPECT_EQ(description_of(text).find_first_of("\x1b\x9b"), std::string::npos) << text;
  }
}

TEST(trace_rows, reads_back_random_json_in_any_layout) {
  std::mt19937 random(3);
  for (int i = 0; i < 200; ++i) {
    const int indent = i % 3 == 0 ? 2 : -1;
    nlohmann::json all;
    std::string lines;
    std::string expected;
    for (int n = 0; n < 4; ++n) {
      const std::string key = fmt::format("k{}{}", std::string_view{"\"\\{],"}[random() % 5], n);
      const auto hold = random() % 100'000;
      nlohmann::json object{{"time_ms", n * 7}, {"hold_us", hold}, {"z", {{{"x", {1, 2}}}}}};
      object["tags"] = random() % 2 == 0
                           ? nlohmann::json{{"lock", {{"key", key}}}}
                           : nlohmann::json::array({{{"key", "lock.key"}, {"value", key}}});
      lines += object.dump(indent) + "\n";
      all.push_back(std::move(object));
      expected += fmt::format("{} {} {};", n * 7, key, hold);
    }
    const nlohmann::json wrapped{{"results", all}};
    for (const std::string& text : {lines, all.dump(indent), wrapped.dump(indent)})
      ASSERT_EQ(rows_in(text, "", 1 + (random() % 40)), expected) << text;
  }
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
    ASSERT_EQ(rows_in(text, "", 1 + (random() % 40)), expected) << text;
  }
}

TEST(trace_rows, reads_back_random_grouped_numbers) {
  std::mt19937 random(4);
  for (int i = 0; i < 200; ++i) {
    const std::string separator = std::array{",", ".", " ", "'", "\u202f"}.at(random() % 5);
    std::string text = "time;key;hold_us\n";
    std::string expected;
    int second = 0;
    for (const auto hold : {random() % 1000, random() % 1'000'000, 1'000'000 + (random() >> 4U)}) {
      std::string digits = std::to_string(hold);
      for (std::size_t at = digits.size(); at > 3; at -= 3) digits.insert(at - 3, separator);
      text += fmt::format("{};a;{}\n", second, digits);
      expected += fmt::format("{} a {};", 1000 * second++, hold);
    }
    ASSERT_EQ(rows_in(text), expected) << text;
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
