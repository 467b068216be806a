#include "drivers/framing/sql.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

namespace lockmark::framing {
namespace {

std::string name_of(std::string_view sql, sql_dialect dialect = sql_dialect::postgres) {
  return summarize_sql(sql, dialect).name;
}

TEST(SqlSummary, NameIgnoresValuesCommentsAndDigitsInIdentifiers) {
  const std::string name = name_of("SELECT f('a', 1) FROM t1");
  EXPECT_EQ(name_of("/* c */ select f('it''s', -2.5)\n from t22 -- c"), name);
  EXPECT_EQ(name_of("SELECT f($x$ ' $x$, E'\\'') FROM t"), name);
  EXPECT_EQ(name_of("SELECT f('\\'', \"b\") FROM t # c", sql_dialect::mysql), name);
  EXPECT_NE(name_of("SELECT g('a', 1) FROM t1"), name);
}

TEST(SqlSummary, LongStatementKeepsItsKey) {
  const std::string start = "UPDATE t SET " + std::string(800, 'c') + " WHERE name = ";
  for (const std::string& text :
       {sql_text(summarize_sql(start + "'the-key'", sql_dialect::mysql)),
        sql_text(summarize_sql(start + "?", sql_dialect::mysql), "\"the-key\"")}) {
    EXPECT_LE(text.size(), 600U);
    EXPECT_NE(text.find("the-key"), std::string::npos) << text;
  }
}

TEST(SqlSummary, HashedKeyIsInTheTextButNotInTheName) {
  std::mt19937_64 random{1};
  for (const char* form :
       {"SELECT f('{}')", "LISTEN \"{}\"", "ROLLBACK TO SAVEPOINT \"s_{}\"", "DROP TABLE lock_{}",
        "LOCK \"{}_lock\"", "LOCK \"l-{}\"", "SELECT 1 /* key {} */"}) {
    const std::string name = name_of(fmt::format(fmt::runtime(form), 1));
    for (int i = 0; i < 100; ++i) {
      const std::uint64_t n = random();
      for (const std::string& hash : {fmt::format("{:016x}", n), std::to_string(n),
                                      std::to_string(static_cast<std::int64_t>(n))}) {
        const std::string sql = fmt::format(fmt::runtime(form), hash);
        ASSERT_EQ(name_of(sql), name) << sql;
        ASSERT_NE(sql_text(summarize_sql(sql, sql_dialect::postgres)).find(hash), sql.npos) << sql;
      }
    }
  }
  EXPECT_EQ(name_of("SELECT f((-1)::bigint)"), name_of("SELECT f(1::numeric)"));
}

TEST(SqlSummary, StatementOfAnyLengthKeepsItsWhereClauseAndParameters) {
  const std::string end = " WHERE name = ? AND until <= now()";
  for (std::string start = "UPDATE " + std::string(60, 't') + " SET n = 1"; start.size() < 3000;
       start += ", locked_by = ?") {
    const std::string text = sql_text(summarize_sql(start + end, sql_dialect::mysql), "7, \"k1\"");
    ASSERT_LE(text.size(), 600U);
    ASSERT_TRUE(text.starts_with("UPDATE ttt")) << text;
    ASSERT_NE(text.find(end + " [7, \"k1\"]"), text.npos) << text;
  }
}

TEST(SqlSummary, FindsHowAStatementCanConflict) {
  const auto conflict = [](const char* sql) {
    return summarize_sql(sql, sql_dialect::postgres).conflict;
  };
  for (const char* sql :
       {"BEGIN", "SET a = 1", "SELECT extract(epoch FROM now())", "SELECT pg_try_advisory_lock(1)",
        "SELECT pg_advisory_unlock(1)", "SAVEPOINT s; DELETE FROM t"}) {
    EXPECT_EQ(conflict(sql), sql_conflict::none) << sql;
  }
  EXPECT_EQ(conflict("SET lock_timeout = 1; SELECT pg_advisory_lock(1)"), sql_conflict::lock);
  EXPECT_EQ(conflict("begin; select 1 from \"t\" for update"), sql_conflict::rows);
}

TEST(SqlSummary, HidesCredentials) {
  for (const char* sql : {"alter role u password 'hunter2'", "SELECT f('pg://u:hunter2@h')"}) {
    EXPECT_TRUE(sql_text(summarize_sql(sql, sql_dialect::postgres), "x").ends_with(" (hidden)"));
  }
}

TEST(SqlSummary, HidesRowsWithCredentials) {
  EXPECT_TRUE(summarize_sql("SHOW CREATE USER CURRENT_USER()", sql_dialect::mysql).secret);
  EXPECT_EQ(sql_row_text("(\"GRANT ALL TO u IDENTIFIED BY PASSWORD '*B5'\")", false), "(hidden)");
  EXPECT_EQ(sql_row_text("(1)", true), "(hidden)");
  EXPECT_EQ(sql_row_text("(1)", false), "(1)");
}

}  // namespace
}  // namespace lockmark::framing
