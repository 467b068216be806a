// Seeded properties of the translator. Nothing connects.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <random>

#include "drivers/connection_string.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::connection_string {
namespace {

std::string random_text(std::mt19937& random, std::size_t longest) {
  constexpr std::string_view alphabet = "ab1 :/@?&=;,'\"\\%#()[]+";
  std::string text(1 + random() % longest, ' ');
  for (char& c : text) c = alphabet[random() % alphabet.size()];
  return text;
}

std::string escaped(std::string_view text, std::string_view special, char escape) {
  std::string result;
  for (const char c : text) {
    if (special.find(c) != special.npos) result += escape;
    result += c;
  }
  return result;
}

constexpr const char* password_forms[] = {"valkey://u:{}@h:1/0",
                                          "redis://{}@h",
                                          "https://u:{}@a,https://b",
                                          "postgres://u:{}@h/d?connect_timeout=1",
                                          "jdbc:mysql://h:1/d?password={}&user=u",
                                          "u:{}@tcp(h:1)/d",
                                          "host=h password={} user=u",
                                          "Server=h;Pwd={};Uid=u",
                                          "h:1,password={},ssl=true",
                                          "mysql:host=h;password={}"};

TEST(connection_string_properties, a_correctly_quoted_password_survives) {
  std::mt19937 random(1);
  for (int i = 0; i < 300; ++i) {
    const std::string password = random_text(random, 12);
    if (password.starts_with("//")) continue;  // the Go DSN would be a URL
    for (const std::string& text :
         {fmt::format("valkey://u:{}@h", percent_encoded(password)),
          fmt::format("postgres://u:{}@h?application_name=x", percent_encoded(password)),
          fmt::format("jdbc:mysql://h/d?password={}", percent_encoded(password)),
          fmt::format("u:{}@tcp(h)/d", password),
          fmt::format("host=h password='{}'", escaped(password, "'\\", '\\')),
          fmt::format("host=h password='{}' TimeZone=UTC", escaped(password, "'\\", '\\')),
          fmt::format("Host=h;Password=\"{}\";", escaped(password, "\"", '"'))}) {
      const auto result = translate(text);
      ASSERT_TRUE(result) << text << ": " << result.error().sentence;
      ASSERT_EQ(result->target.password, password) << text;
      ASSERT_EQ(result->target.hosts.at(0).host, "h") << text;
    }
  }
}

TEST(connection_string_properties, no_part_of_an_unquoted_password_is_shown) {
  std::mt19937 random(2);
  for (int i = 0; i < 1000; ++i) {
    std::string password = "Zq";
    for (int piece = 0; piece < 2; ++piece) password += random_text(random, 2) + "Zq";
    for (const char* form : password_forms) {
      const std::string text = fmt::format(fmt::runtime(form), password);
      const auto result = translate(text);
      const std::string shown =
          result ? result->target.redacted() + joined(result->notes) : result.error().sentence;
      // In redis://A:B@h, A is a user name.
      if (text.starts_with("redis://") && password.find(':') != password.npos) continue;
      ASSERT_THAT(shown, testing::Not(testing::HasSubstr("Zq"))) << text;
    }
  }
}

TEST(connection_string_properties, a_translated_url_is_a_fixed_point) {
  std::mt19937 random(3);
  int accepted = 0;
  for (int i = 0; i < 1000; ++i) {
    for (const char* form : password_forms) {
      std::string text = fmt::format(fmt::runtime(form), "p");
      const std::size_t at = random() % text.size(), length = random() % 4;
      text.replace(at, length, random_text(random, 2));
      const auto result = translate(text);
      if (!result) continue;
      ++accepted;
      const auto again = translate(result->url);
      ASSERT_TRUE(again && again->target == result->target) << text;
    }
  }
  EXPECT_GT(accepted, 500);
}

TEST(connection_string_properties, no_parameter_weakens_another) {
  // With the least that each demands: 1 encryption, 2 a verified chain, 3 a verified name.
  const std::pair<const char*, int> parameters[] = {{"tls=no", 0},
                                                    {"useSSL=false", 0},
                                                    {"sslmode=disable", 0},
                                                    {"sslmode=prefer", 0},
                                                    {"verify=no", 0},
                                                    {"trustServerCertificate=true", 0},
                                                    {"ssl_check_hostname=false", 0},
                                                    {"tls=yes", 1},
                                                    {"ssl=true", 1},
                                                    {"requireSSL=true", 1},
                                                    {"sslmode=require", 1},
                                                    {"sslmode=verify-ca", 2},
                                                    {"verifyServerCertificate=true", 2},
                                                    {"sslmode=verify-full", 3},
                                                    {"sslaccept=strict", 3}};
  for (const char* url : {"redis://h", "etcd://h", "jdbc:mysql://h/d", "postgres://h/d"}) {
    for (const auto& [first, first_level] : parameters) {
      for (const auto& [second, second_level] : parameters) {
        const std::string text = fmt::format("{}?{}&{}", url, first, second);
        const auto result = translate(text);
        ASSERT_TRUE(result || first_level == 0 || second_level == 0) << text;
        if (!result) continue;
        const config::tls_access& tls = result->target.tls;
        const int level = !tls.on ? 0 : !tls.verify ? 1 : !tls.verify_name ? 2 : 3;
        ASSERT_GE(level, std::max(first_level, second_level)) << text;
      }
    }
  }
}

}  // namespace
}  // namespace lockmark::connection_string
