// URLs that lead through proxies.
#include "harness/job/faults/proxy/detour.hpp"

#include <gtest/gtest.h>

#include "harness/base/url_text.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::faults {
namespace {

const detours ways{{{"a", 1}, {"127.0.0.1", 11}}, {{"b", 2}, {"127.0.0.1", 12}}};

// Hosts are replaced and remembered; everything else stays as written.
TEST(detour, leads_to_other_hosts) {
  const std::string servers = "proxy-for=127.0.0.1:11>a:1,127.0.0.1:12>b:2";
  EXPECT_EQ(url_by("redis://a:1", ways), "redis://127.0.0.1:11?" + servers);
  EXPECT_EQ(url_by("mysql://me:p%40ss@a:1,b:2,c:3/db?tls=yes&verify=no", ways),
            "mysql://me:p%40ss@127.0.0.1:11,127.0.0.1:12,c:3/db?tls=yes&verify=no&" + servers);
  EXPECT_EQ(url_by("zookeeper://127.0.0.1:1/x/y", {{{"127.0.0.1", 1}, {"127.0.0.1", 11}}}),
            "zookeeper://127.0.0.1:11/x/y");
}

// A server announced by others is translated, even if a nat already renamed it.
TEST(detour, translates_what_servers_tell) {
  const auto translated = [](const std::string& url) {
    return without_parameter(url_by(url, ways), config::proxy_parameter);
  };
  EXPECT_EQ(translated("redis+cluster://a:1"),
            "redis+cluster://127.0.0.1:11?nat=a:1>127.0.0.1:11,b:2>127.0.0.1:12");
  EXPECT_EQ(translated("redis+sentinel://s:9/main?nat=x:5>a:1&tls=no"),
            "redis+sentinel://s:9/main?tls=no&nat=a:1>127.0.0.1:11,b:2>127.0.0.1:12,"
            "x:5>127.0.0.1:11");
  EXPECT_EQ(translated("etcd://a:1?nat=a:1>b:2"), "etcd://127.0.0.1:12?nat=a:1>127.0.0.1:12");
}

// An agent's relay leads to the coordinator's proxy.
TEST(detour, keeps_each_name_behind_two_proxies) {
  const detours relays{{{"127.0.0.1", 11}, {"127.0.0.1", 21}},
                       {{"127.0.0.1", 12}, {"127.0.0.1", 22}}};
  const auto target = config::parse_target(url_by(url_by("etcd://a:1,b:2,c:3", ways), relays));
  ASSERT_TRUE(target);
  std::string names;
  for (const auto& host : target->hosts) names += config::certificate_name(*target, host);
  EXPECT_EQ(names, "abc");
}

}  // namespace
}  // namespace lockmark::faults
