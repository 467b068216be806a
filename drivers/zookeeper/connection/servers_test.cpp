#include "drivers/zookeeper/connection/servers.hpp"

#include <gmock/gmock.h>

#include "harness/api/driver.hpp"
#include "harness/base/async/tls.hpp"

namespace lockmark::zookeeper {
namespace {

using testing::HasSubstr;

std::string complaint(const char* url) {
  try {
    servers_at(url);
  } catch (const usage_error& e) {
    return e.what();
  }
  return "";
}

// The default port is 2181; without a path there is no chroot, without a user no login.
TEST(servers, hosts_and_default_port) {
  const auto s = servers_at("zookeeper://a,b:2182,[::1]:2183");
  EXPECT_EQ(s.hosts.at(2).host, "::1");
  EXPECT_EQ(s.chroot, "");
  EXPECT_EQ(s.user, "");
  EXPECT_EQ(s.host_list(), "a:2181,b:2182,[::1]:2183");
}

// The path is the chroot; user and password are the digest's.
TEST(servers, chroot_and_login) {
  const auto s = servers_at("zookeeper://me:p%40ss@a/x/y");
  EXPECT_EQ(s.chroot, "/x/y");
  EXPECT_EQ(s.user, "me");
  EXPECT_EQ(s.password, "p@ss");
  EXPECT_EQ(s.name(), "zookeeper://a:2181");
}

// Translated addresses replace the hosts.
TEST(servers, translated_addresses) {
  EXPECT_EQ(servers_at("zookeeper://a:1,b:2?nat=a:1%3E127.0.0.1:9").host_list(), "127.0.0.1:9,b:2");
}

TEST(servers, a_server_behind_a_proxy_keeps_its_name) {
  for (const std::string host : {"a:1", "127.0.0.1:9"}) {
    const auto s = servers_at("zookeeper://" + host + "?tls=yes&sasl=gssapi&nat=a:1%3E127.0.0.1:9");
    EXPECT_EQ(s.host_list(), "127.0.0.1:9");
    EXPECT_EQ(s.hosts.at(0).tls->settings().server_name, "a");
    EXPECT_EQ(s.hosts.at(0).sasl_host, "a");
  }
}

TEST(servers, sasl_mistakes) {
  EXPECT_THAT(complaint("zookeeper://a?sasl=plain"), HasSubstr("unknown SASL mechanism"));
  EXPECT_THAT(complaint("zookeeper://a?sasl="), HasSubstr("no value for sasl"));
  EXPECT_THAT(complaint("zookeeper://a?sasl=digest-md5"), HasSubstr("needs a user"));
  EXPECT_THAT(complaint("zookeeper://u:p@a?sasl=gssapi"), HasSubstr("remove the user"));
  EXPECT_THAT(complaint("zookeeper://a?sasl-host=b"), HasSubstr("no SASL mechanism"));
}

// An error names the mistake and the expected form, and never the password.
TEST(servers, mistakes) {
  EXPECT_THAT(complaint("redis://a"), HasSubstr("expected zookeeper://"));
  EXPECT_THAT(complaint("zookeeper://a:99999"), HasSubstr("port"));
  EXPECT_THAT(complaint("zookeeper://a,,b"), HasSubstr("no name for host 2"));
  EXPECT_THAT(complaint("zookeeper://a/x//y"), HasSubstr("invalid path"));
  EXPECT_THAT(complaint("zookeeper://user@a"), HasSubstr("user without a password"));
  EXPECT_THAT(complaint("zookeeper://:secret@a"), HasSubstr("password without a user"));
  EXPECT_THAT(complaint("zookeeper://u:secret@a:x"), Not(HasSubstr("secret")));
}

}  // namespace
}  // namespace lockmark::zookeeper
