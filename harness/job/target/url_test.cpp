#include "harness/job/target/url.hpp"

#include <gmock/gmock.h>

#include <random>
#include <tuple>

#include "harness/job/target/target_reader.hpp"

namespace lockmark::config {
namespace {

std::string reformatted(std::string_view text, url_syntax syntax) {
  const auto parts = split_url(text, syntax);
  return parts ? format_url(*parts, true) : "error: " + parts.error().sentence;
}

std::string random_url_part(std::mt19937& random) {
  constexpr std::string_view alphabet = "ab1 :/@?&=;,%#[]+\xff";
  std::string text(1 + random() % 6, ' ');
  for (char& c : text) c = alphabet[random() % alphabet.size()];
  return text;
}

TEST(url, is_split_and_decoded_without_the_rules_of_a_scheme) {
  const auto parts = split_url("JDBC:x://a%40:@h,[::1]:2,%2Fs/p%20/q?b=%26&a=&b=2");
  ASSERT_TRUE(parts);
  EXPECT_EQ(parts->scheme, "jdbc:x");
  EXPECT_EQ(parts->user, "a@");
  EXPECT_TRUE(parts->login_has_colon);
  EXPECT_EQ(parts->hosts, (std::vector<host_port>{{"h", 0}, {"::1", 2}, {"/s", 0}}));
  EXPECT_EQ(parts->path, "p /q");
  EXPECT_EQ(parts->query, (url_query{{"b", "&"}, {"a", ""}, {"b", "2"}}));
}

TEST(url, accepts_the_habits_of_other_clients_only_on_request) {
  const std::pair<const char*, const char*> cases[] = {
      {"etcd://a, b", "etcd://a,b"},
      {"etcd://a,", "etcd://a"},
      {"etcd://a:", "etcd://a"},
      {"etcd://[a]:1", "etcd://a:1"},
      {"etcd://a?&tls=yes&amp;ca=c", "etcd://a?tls=yes&ca=c"},
      {"etcd://a?ca", "etcd://a?ca=true"},
      {"etcd://a?sentinel-user=u@x", "etcd://a?sentinel-user=u%40x"}};
  for (const auto& [text, normalized] : cases) {
    EXPECT_EQ(reformatted(text, {.lenient = true}), normalized);
    EXPECT_FALSE(parse_target(text)) << text;
  }
  EXPECT_THAT(reformatted("x://u:1?a=b@h", {.lenient = true}), testing::HasSubstr("has an '@'"));
}

TEST(url, decodes_query_values_in_three_ways) {
  const auto value = [](value_encoding encoding) {
    return split_query("a=+%41", {.query_values = encoding})->at(0).second;
  };
  EXPECT_EQ(value(value_encoding::percent), "+A");
  EXPECT_EQ(value(value_encoding::form), " A");
  EXPECT_EQ(value(value_encoding::none), "+%41");
}

TEST(url, is_formatted_without_secrets_on_request) {
  EXPECT_EQ(format_url(*split_url("x://u:p@h?sslpassword=q&ca=c"), false),
            "x://u:***@h?sslpassword=***&ca=c");
}

TEST(url, is_a_target_only_with_a_network_scheme) {
  EXPECT_EQ(read_target({.scheme = "etcd", .hosts = {{"h", 0}}})->hosts.at(0).port, 2379);
  EXPECT_FALSE(read_target({.scheme = "exec", .hosts = {{"h", 1}}}));
  EXPECT_FALSE(read_target({.scheme = "other", .hosts = {{"h", 1}}}));
}

TEST(url, any_parts_survive_formatting_and_splitting) {
  std::mt19937 random(1);
  for (int i = 0; i < 2000; ++i) {
    const url parts{.scheme = "x",
                    .user = random_url_part(random),
                    .password = random_url_part(random),
                    .hosts = {{"/" + random_url_part(random), 0}, {"::1", 7}},
                    .path = random_url_part(random),
                    .query = {{random_url_part(random), random_url_part(random)}}};
    const std::string text = format_url(parts, true);
    const auto again = split_url(text, {.lenient = i % 2 == 0});
    ASSERT_TRUE(again) << text;
    ASSERT_EQ(std::tie(again->user, again->password, again->hosts, again->path, again->query),
              std::tie(parts.user, parts.password, parts.hosts, parts.path, parts.query));
  }
}

}  // namespace
}  // namespace lockmark::config
