#include "harness/job/values/quantity.hpp"

#include <gtest/gtest.h>

#include <random>

namespace lockmark::config {
namespace {

using namespace std::chrono_literals;

struct bad_text {
  const char* text;
  const char* sentence;
};

// Every unit, whole and with decimals.
TEST(duration_text, is_read_with_its_unit) {
  const std::pair<const char*, duration> cases[] = {
      {"250ms", 250ms},
      {"1s", 1s},
      {"1.5s", 1500ms},
      {"10us", 10us},
      {"2m", 2min},
      {"1h", 1h},
      {"0s", 0s},
      {"0ms", 0s},
      {"7ns", 7ns},
      {"0.5us", 500ns},
      {"1.50s", 1500ms},
      {"0.25h", 15min},
      {"8760h", longest_duration},
      {"1.000000001s", 1s + 1ns},
      {"1m30s", 90s},
      {"1h 2min 3.5 sec", 1h + 2min + 3500ms},
      {"5 ms", 5ms},
      {"5\u00a0ms", 5ms},
      {"5MS", 5ms},
      {" 2 Minutes ", 2min},
      {"500\u00b5s", 500us},
      {"PT1M30S", 90s},
      {"2d", 48h},
      {".5s", 500ms},
      {"0", 0s},
  };
  for (const auto& [text, value] : cases) {
    const auto read = parse_duration(text);
    ASSERT_TRUE(read) << text << ": " << read.error().sentence;
    EXPECT_EQ(*read, value) << text;
  }
}

TEST(duration_text, says_what_it_expected) {
  const std::string what =
      "expected a duration such as 250ms, 1.5s or 2m (units ns, us, ms, s, m, h)";
  const bad_text cases[] = {
      {"", ", not ''"},
      {"1m30", ", not '1m30', which has no unit at its end"},
      {"30", ", not '30', which has no unit"},
      {"ms", ", not 'ms'"},
      {"-1s", ", not '-1s'"},
      {"1 500ms", ", not '1 500ms'"},
      {"5.s", ", not '5.s'"},
      {"1.2.3s", ", not '1.2.3s'"},
      {"1,5s", ", not '1,5s', which has a comma"},
      {"5 months", ", not '5 months', which has an unknown unit 'months'"},
      {"1s1m", ", not '1s1m', which must list its units from largest to smallest"},
      {"365d1ns", ", not '365d1ns', which is longer than a year"},
      {"0.5ns", ", not '0.5ns', which is finer than a nanosecond"},
      {"8761h", ", not '8761h', which is longer than a year"},
      {"999999999999999999h", ", not '999999999999999999h', which is longer than a year"},
      {"9999999999999999999s", ", not '9999999999999999999s'"},
      {"1\ns", ", not '1?s', which has an unknown unit '?s'"},
  };
  for (const auto& [text, sentence] : cases) {
    const auto read = parse_duration(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().sentence, what + sentence);
  }
}

TEST(duration_text, is_printed_as_short_as_exact) {
  const std::pair<duration, const char*> cases[] = {
      {0s, "0s"},
      {1500ms, "1.5s"},
      {60s, "1m"},
      {90s, "90s"},
      {500ms, "500ms"},
      {3600s, "1h"},
      {90min, "90m"},
      {7ns, "7ns"},
      {1234567ns, "1234567ns"},
      {1s + 1ns, "1.000000001s"},
      {30s, "30s"},
      {5400001ms, "5400.001s"},
  };
  for (const auto& [value, text] : cases) EXPECT_EQ(print_duration(value), text);
}

// A printed value reads back the same, over all magnitudes.
TEST(duration_text, survives_the_round_trip) {
  std::mt19937_64 random{1};
  for (int i = 0; i < 10'000; ++i) {
    const auto ns = static_cast<std::int64_t>(random() >> (12 + i % 50));
    const duration value{ns % longest_duration.count()};
    EXPECT_EQ(*parse_duration(print_duration(value)), value);
  }
}

TEST(duration_text, with_several_units_is_the_sum_of_its_parts) {
  std::mt19937_64 random{2};
  const std::pair<const char*, duration> units[] = {
      {"H", 1h}, {"m", 1min}, {"secs", 1s}, {"Ms", 1ms}, {"us", 1us}};
  const auto space = [&random] { return std::string(random() % 3, ' '); };
  for (int i = 0; i < 1'000; ++i) {
    std::string text = "1d";
    duration sum = 24h;
    for (const auto& [name, length] : units) {
      if (random() % 2 == 0) continue;
      const auto count = static_cast<int>(random() % 1'000);
      text += space() + std::to_string(count) + space() + name;
      sum += count * length;
    }
    ASSERT_EQ(*parse_duration(text), sum) << text;
  }
}

TEST(rate_text, is_exact_and_in_lowest_terms) {
  EXPECT_EQ(*parse_rate("200/s"), (rate{1, 5ms}));
  EXPECT_EQ(*parse_rate("1500/m"), (rate{1, 40ms}));
  EXPECT_EQ(*parse_rate("100/m"), (rate{1, 600ms}));
  EXPECT_EQ(*parse_rate("7/s"), (rate{7, 1s}));
  EXPECT_EQ(*parse_rate("0.5/h"), (rate{1, 2h}));
  EXPECT_EQ(*parse_rate("1000000000/s"), (rate{1, 1ns}));
  EXPECT_DOUBLE_EQ(parse_rate("1500/m")->per_second(), 25);
}

TEST(rate_text, accepts_common_spellings) {
  for (const char* text :
       {"1500", "1.5k", "1.5K/s", "1500 / sec", "90k per minute", "1500 RPS", "5.4M/h"}) {
    ASSERT_TRUE(parse_rate(text)) << text;
    EXPECT_EQ(print_rate(*parse_rate(text)), "1500/s") << text;
  }
}

TEST(rate_text, survives_the_round_trip) {
  const char* shortest[] = {"200/s", "25/s", "100/m", "7/s",
                            "0.5/h", "30/m", "1/h",   "12345.678901/s"};
  for (const char* text : shortest) EXPECT_EQ(print_rate(*parse_rate(text)), text);
}

// The form per second would be as short, but has seven decimals, which cannot be read back.
TEST(rate_text, is_never_finer_than_what_is_read) {
  EXPECT_EQ(print_rate(*parse_rate("1010000000.01111/m")), "1010000000.01111/m");
}

TEST(rate_text, says_what_it_expected) {
  const std::string what = "expected a rate such as 200/s, 1500/m or 0.5/h, not ";
  const bad_text cases[] = {
      {"200m", "'200m', which could mean millions (M/s) or per minute (/m)"},
      {"999999999999999999M/s", "'999999999999999999M/s', which is above 1000000000/s"},
      {"200/d", "'200/d'"},
      {"200s", "'200s'"},
      {"/s", "'/s'"},
      {"0/s", "'0/s', which is not above zero"},
      {"-5/s", "'-5/s'"},
      {"1.1234567/s", "'1.1234567/s', which has more than six decimals"},
      {"1000000001/s", "'1000000001/s', which is above 1000000000/s"},
  };
  for (const auto& [text, sentence] : cases) {
    const auto read = parse_rate(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().sentence, what + sentence);
  }
}

TEST(count_text, is_a_whole_number) {
  EXPECT_EQ(*parse_count("0"), 0u);
  EXPECT_EQ(*parse_count("10000"), 10'000u);
  EXPECT_EQ(*parse_count("10_000"), 10'000u);
  EXPECT_EQ(*parse_count("18446744073709551615"), ~std::uint64_t{0});
  EXPECT_EQ(*parse_count("10k"), 10'000u);
  EXPECT_EQ(*parse_count("1.5 M"), 1'500'000u);
  EXPECT_FALSE(parse_count("999999999999999999k"));
  const char* bad[] = {"",   "k",  "1.2345k", "1km", "-1",   "+1", "1.0",
                       "_1", "1_", "1__0",    "1 1", "0x10", "1e3"};
  for (const char* text : bad) {
    const auto read = parse_count(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().sentence,
              "expected a whole number such as 10000 or 10_000, not '" + std::string{text} + "'");
  }
  EXPECT_EQ(parse_count("18446744073709551616").error().sentence,
            "expected a whole number such as 10000 or 10_000, not '18446744073709551616', which is "
            "above 18446744073709551615");
}

TEST(number_and_bool_text, are_strict) {
  EXPECT_EQ(*parse_number("0.99"), 0.99);
  EXPECT_EQ(print_number(0.99), "0.99");
  for (const char* text : {"", "nan", "inf", "1x", "1e999"})
    EXPECT_FALSE(parse_number(text)) << text;
  for (const char* text : {"true", "TRUE", "True", "yes", "On", "Y"})
    EXPECT_TRUE(*parse_bool(text));
  for (const char* text : {"false", "FALSE", "No", "off", "n"}) EXPECT_FALSE(*parse_bool(text));
  EXPECT_EQ(parse_bool("maybe").error().sentence, "expected true or false, not 'maybe'");
}

// Long user text is shown in part.
TEST(quoted_text, is_cut) {
  EXPECT_EQ(in_quotes(std::string(100, 'x')), "'" + std::string(60, 'x') + "...'");
}

}  // namespace
}  // namespace lockmark::config
