#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "harness/job/target/target.hpp"

namespace lockmark::config {
namespace {

TEST(access, reads_a_password_from_a_variable_or_a_file) {
  setenv("LOCKMARK_TEST_PASSWORD", "hun@ter/2", 1);
  EXPECT_EQ(parse_target("redis://u@h?password-env=LOCKMARK_TEST_PASSWORD")->password, "hun@ter/2");
  unsetenv("LOCKMARK_TEST_PASSWORD");
  const auto path =
      std::filesystem::temp_directory_path() / ("lockmark_access_test_" + std::to_string(getpid()));
  std::ofstream(path) << "hunter2\n";
  const auto read = parse_target("mysql://u@h?password-file=" + path.string());
  std::filesystem::remove(path);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->password, "hunter2");
  EXPECT_EQ(read->redacted().find("hunter2"), std::string::npos);
}

TEST(access, tls_is_on_by_scheme_or_query) {
  EXPECT_FALSE(parse_target("redis://h")->tls.on);
  EXPECT_TRUE(parse_target("rediss+sentinel://h/m")->tls.on);
  const auto t = parse_target("mysql://h?tls=yes&ca=/c.pem&cert=/a.pem&key=/b.pem&verify=no");
  EXPECT_EQ(t->tls, (tls_access{true, false, "/c.pem", "/a.pem", "/b.pem", "", true, false, true}));
}

TEST(access, sslmode_selects_the_checks) {
  EXPECT_FALSE(parse_target("postgres://h")->tls.explicit_mode);
  EXPECT_TRUE(parse_target("postgres://h?sslmode=disable")->tls.explicit_mode);
  const tls_access prefer = parse_target("mysql://h?sslmode=prefer")->tls;
  EXPECT_TRUE(prefer.preferred && !prefer.on && !prefer.verify);
  const tls_access chain = parse_target("rediss://h?sslmode=verify-ca")->tls;
  EXPECT_TRUE(chain.on && chain.verify && !chain.verify_name);
  EXPECT_TRUE(parse_target("mysql://h?sslmode=require&verify=yes")->tls.verify);
  EXPECT_FALSE(parse_target("redis://h?sslmode=prefer"));
}

TEST(access, refuses_contradictory_tls_settings) {
  for (const char* text :
       {"rediss://h?tls=no", "rediss://h?sslmode=disable", "mysql://h?sslmode=require&tls=no",
        "postgres://h?sslmode=disable&tls=yes", "postgres://h?sslmode=prefer&tls=yes",
        "mysql://h?sslmode=verify-full&verify=no"}) {
    const auto read = parse_target(text);
    ASSERT_FALSE(read) << text;
    EXPECT_TRUE(read.error().sentence.starts_with("has contradictory TLS settings")) << text;
  }
}

TEST(access, passes_on_only_the_client_parameters_of_the_scheme) {
  const auto t = parse_target("postgres://h?options=-c%20a%3Db&sslpassword=hunter2");
  EXPECT_EQ(t->client_parameters.at("options"), "-c a=b");
  EXPECT_EQ(t->redacted(), "postgres://h:5432?options=***&sslpassword=***");
  const std::string_view open = "postgres://h:5432?options=-c%20a%3Doff%20-csearch_path%3Dapp";
  EXPECT_EQ(parse_target(open)->redacted(), open);
  EXPECT_FALSE(parse_target("mysql://h?options=x"));
}

TEST(access, addresses_are_translated) {
  const auto t = parse_target("redis+cluster://h?nat=10.0.0.1:1>127.0.0.1:2,[::1]:3>a:4");
  ASSERT_TRUE(t) << t.error().sentence;
  EXPECT_EQ(t->reached_at({"10.0.0.1", 1}), (host_port{"127.0.0.1", 2}));
  EXPECT_EQ(t->reached_at({"::1", 3}), (host_port{"a", 4}));
  EXPECT_EQ(t->reached_at({"10.0.0.1", 2}), (host_port{"10.0.0.1", 2}));
}

TEST(access, says_what_is_wrong) {
  const std::pair<const char*, const char*> cases[] = {
      {"redis://h?pool=3",
       "has an unknown query parameter; valid parameters are password-env, password-file, "
       "sentinel-user, sentinel-password-env, sentinel-password-file, tls, sslmode, ca, cert, key, "
       "key-password-env, key-password-file, verify, server-name, nat, writers"},
      {"redis://h?tls=1", "has an invalid value for the parameter tls; use yes or no"},
      {"redis://h?ca=/x",
       "has TLS parameters but does not enable TLS; add tls=yes or use a rediss scheme"},
      {"rediss://h?cert=/x",
       "sets only one of the parameters cert and key; a client certificate needs both"},
      {"redis://h?nat=a>b", "has a nat entry 'a>b' that is not HOST:PORT>HOST:PORT"},
      {"mysql+galera://h?writers=2",
       "has an invalid value for the parameter writers; use one or all"},
      {"redis://h?password-env=LOCKMARK_UNSET",
       "takes its password from the environment variable LOCKMARK_UNSET, which is not set"},
      {"redis://h?password-file=/nowhere/at/all",
       "takes its password from /nowhere/at/all, which cannot be read"},
      {"redis://h?password-file=/", "takes its password from /, which cannot be read"},
      {"redis://h?password-file=/dev/zero",
       "takes its password from /dev/zero, which is larger than 65536 bytes"},
  };
  for (const auto& [text, sentence] : cases) {
    const auto read = parse_target(text);
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().sentence, sentence) << text;
  }
}

}  // namespace
}  // namespace lockmark::config
