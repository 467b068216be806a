#include "drivers/mysql/connection/errors.hpp"

#include <gmock/gmock.h>

namespace lockmark::mysql {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

const endpoint dummy{
    .host = "h", .port = 1, .user = "lm", .password = "secret", .database = "d", .tls = {}};

// The sentences of common failures name the place and the thing to check.
TEST(errors, login_failures_have_sentences) {
  EXPECT_THAT(sentence(dummy, {1045, "Access denied"}),
              AllOf(HasSubstr("mysql://h:1/d"), HasSubstr("'lm'"), Not(HasSubstr("secret"))));
  EXPECT_THAT(sentence(dummy, {1049, "Unknown database 'd'"}), HasSubstr("does not exist"));
  EXPECT_THAT(sentence(dummy, {1040, "Too many connections"}), HasSubstr("connection limit"));
  EXPECT_THAT(sentence(dummy, {2002, "refused"}), HasSubstr("cannot connect to the server"));
  EXPECT_THAT(sentence(dummy, {2059, "Authentication plugin 'x' cannot be loaded"}),
              AllOf(HasSubstr("is unavailable"), HasSubstr("'x'")));
  EXPECT_THAT(sentence(dummy, {connect_failure::timed_out, ""}), HasSubstr("timed out"));
}

// The sentence of a failed statement distinguishes silence, a broken connection and a refusal.
TEST(errors, statement_failures_have_sentences) {
  answer a;
  a.unknown = doubt::deadline;
  EXPECT_THAT(sentence(dummy, "drop it", a), HasSubstr("cannot drop it: timed out"));
  a.unknown = doubt::connection_lost;
  EXPECT_THAT(sentence(dummy, "drop it", a), HasSubstr("was lost"));
  a.unknown.reset();
  a.error = 1142;
  a.text = "DROP command denied";
  EXPECT_THAT(sentence(dummy, "drop it", a), HasSubstr("error 1142: DROP command denied"));
}

// The errors of a replica and of a Galera node without its cluster send clients to another server;
// a deadlock does not.
TEST(errors, knows_who_else_to_ask) {
  EXPECT_TRUE(is_for_another_server(1290));
  EXPECT_TRUE(is_for_another_server(1047));
  EXPECT_FALSE(is_for_another_server(error_number::deadlock));
}

TEST(errors, a_failed_commit_is_a_conflict_only_if_it_was_rolled_back) {
  const auto conflicts = [](unsigned error, const char* text) {
    answer a;
    a.error = error;
    a.text = text;
    return is_conflict(a);
  };
  EXPECT_TRUE(conflicts(error_number::deadlock, "Deadlock found when trying to get lock"));
  EXPECT_TRUE(conflicts(3101, "Plugin instructed the server to rollback the current transaction."));
  EXPECT_TRUE(conflicts(1180, "Got error 149 - 'Lock deadlock; Retry transaction' during COMMIT"));
  EXPECT_TRUE(conflicts(1180, "Got error 149 during COMMIT"));
  EXPECT_FALSE(conflicts(1180, "Got error 1 - 'Operation not permitted' during COMMIT"));
  EXPECT_FALSE(conflicts(3100, "Error on observer while running replication hook"));
}

// A refused lock wait leaves the connection usable; a killed connection does not.
TEST(errors, knows_what_ends_a_connection) {
  EXPECT_FALSE(ends_connection(error_number::lock_wait_timeout));
  EXPECT_FALSE(ends_connection(error_number::interrupted));
  EXPECT_TRUE(ends_connection(1927));
  EXPECT_TRUE(ends_connection(2013));
}

TEST(errors, tls_is_advised_for_a_refused_plugin_only_if_it_is_missing) {
  const connect_failure refused{5010, "Authentication plugin is not allowed"};
  const auto advice = [&](const char* url) {
    return sentence(read_servers(url).hosts[0], refused);
  };
  EXPECT_NE(advice("mysql://h/db").find("verify-full"), std::string::npos);
  EXPECT_NE(advice("mysql://h/db?sslmode=require").find("verify-full"), std::string::npos);
  EXPECT_EQ(advice("mysql://h/db?tls=yes").find("verify-full"), std::string::npos);
}

}  // namespace
}  // namespace lockmark::mysql
