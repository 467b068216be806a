#include "drivers/framing/sql.hpp"

#include <gtest/gtest.h>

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
