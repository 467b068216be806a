#include "drivers/postgres/connection/tables.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "drivers/postgres/connection/settings.hpp"

namespace lockmark::postgres {
namespace {

// Plain names stay readable; anything else becomes digits that no setting interprets.
TEST(tables, quotes_literals) {
  EXPECT_EQ(literal("k-1_a.b:c"), "'k-1_a.b:c'");
  EXPECT_EQ(literal("a'b\\"), "convert_from(decode('6127625c', 'hex'), 'UTF8')");
  EXPECT_EQ(literal("\xc3\xa9"), "convert_from(decode('c3a9', 'hex'), 'UTF8')");
  EXPECT_EQ(literal(""), "''");
}

// The statements that a run of two keys needs.
TEST(tables, writes_its_statements) {
  const table t{{.run = "r1", .keys = {"k0", "k'1"}},
                {.suffix = "for_update", .columns = ", v integer"}};
  EXPECT_EQ(t.name(), "lockmark_r1_for_update");
  EXPECT_EQ(t.create(),
            (std::vector<std::string>{
                "CREATE TABLE IF NOT EXISTS lockmark_r1_for_update "
                "(name text COLLATE \"C\" PRIMARY KEY, v integer)",
                "INSERT INTO lockmark_r1_for_update (name) VALUES ('k0'),"
                "(convert_from(decode('6b2731', 'hex'), 'UTF8')) ON CONFLICT DO NOTHING"}));
  EXPECT_EQ(t.key(1), "k'1");
}

// The sequence of a table's tokens belongs to it, and goes with it.
TEST(tables, has_a_sequence_for_tokens) {
  const table t{{.run = "r", .keys = {"k"}},
                {.suffix = "x", .columns = "", .rows_first = false, .has_tokens = true}};
  ASSERT_EQ(t.create().size(), 2U);
  EXPECT_EQ(t.create()[1],
            "CREATE SEQUENCE IF NOT EXISTS lockmark_r_x_token OWNED BY lockmark_r_x.token");
}

// Many keys are inserted a thousand at a time, none left out.
TEST(tables, fills_in_batches) {
  names run{.run = "r", .keys = key_space::numbered(2500)};
  const auto statements = table{run, {.suffix = "x", .columns = ""}}.create();
  ASSERT_EQ(statements.size(), 4U);
  std::size_t rows = 0;
  for (const auto& s : statements) {
    rows += static_cast<std::size_t>(std::ranges::count(s, '(')) - 1U;
    EXPECT_EQ(s.starts_with("INSERT"), s.ends_with(" ON CONFLICT DO NOTHING"));
  }
  EXPECT_EQ(rows, 2500U);
}

// Names that the server would truncate or fold are refused before anything is sent.
TEST(tables, refuses_names_that_do_not_fit) {
  const layout any{.suffix = "for_update", .columns = ""};
  EXPECT_THROW(table({.run = std::string(60, 'r'), .keys = {}}, any), usage_error);
  EXPECT_THROW(table({.run = "r\"", .keys = {}}, any), usage_error);
  EXPECT_THROW(table({.run = "Run", .keys = {}}, any), usage_error);
  EXPECT_THROW(table({.run = "r", .keys = {std::string(1001, 'k')}}, any), usage_error);
}

TEST(tables, quotes_the_prefix_and_limits_its_length) {
  const layout how{.suffix = "lease_row", .columns = "", .has_tokens = true};
  const auto with = [&how](const std::string& prefix) {
    return table{{.run = "20260101000000ab12", .keys = {}, .prefix = prefix}, how};
  };
  EXPECT_EQ(with("a\"b:").name(), R"("a""b:lockmark_20260101000000ab12_lease_row")");
  EXPECT_EQ(with(std::string(20, 'p')).sequence().size(), 63U);
  EXPECT_THROW(with(std::string(21, 'p')), usage_error);
  EXPECT_NE(advisory_id("r", "k", "app:"), advisory_id("r", "k"));
}

TEST(tables, random_names_read_back) {
  std::mt19937 random{1};
  for (int n = 0; n < 2000; ++n) {
    std::string text(1 + random() % 8, ' ');
    for (char& c : text) c = static_cast<char>('!' + random() % 94);
    EXPECT_EQ(first_schema("\"$user\", " + quoted_identifier(text) + ",public"), text);
    const std::string name = sql::relation_name(text, "20260101000000ab12", "for_update");
    EXPECT_EQ(parse_relation_name(name, text).value_or(sql::relation_parts{}).run,
              "20260101000000ab12");
    EXPECT_FALSE(parse_relation_name(name, ""));
    EXPECT_FALSE(parse_relation_name(name + text, text));
  }
}

TEST(settings, timeouts_have_units) {
  using namespace std::chrono_literals;
  EXPECT_EQ(parse_timeout("0"), 0ms);
  EXPECT_EQ(parse_timeout("250ms"), 250ms);
  EXPECT_EQ(parse_timeout("5min"), 5min);
  EXPECT_EQ(parse_timeout("1d"), 24h);
  for (const char* text : {"", "s", "-1", "1x", "99999999999d"}) EXPECT_FALSE(parse_timeout(text));
}

// Keys and runs that differ in anything get other numbers, spread over all 64 bits.
TEST(advisory_ids, tell_keys_apart) {
  std::set<std::int64_t> seen;
  std::uint64_t ones = 0, all = ~std::uint64_t{0};
  for (int n = 0; n < 10'000; ++n) {
    const std::int64_t id = advisory_id("run", "k" + std::to_string(n));
    EXPECT_TRUE(seen.insert(id).second);
    ones |= static_cast<std::uint64_t>(id);
    all &= static_cast<std::uint64_t>(id);
  }
  EXPECT_EQ(ones, ~std::uint64_t{0});
  EXPECT_EQ(all, 0U);
  EXPECT_NE(advisory_id("run", "k0"), advisory_id("run2", "k0"));
  EXPECT_EQ(advisory_value({.run = "run", .keys = {"k0"}}, 0),
            std::to_string(advisory_id("run", "k0")));
}

}  // namespace
}  // namespace lockmark::postgres
