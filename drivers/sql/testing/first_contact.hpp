// Helpers for tests of the login and the preflight on a real SQL server.
#pragma once

#include <gmock/gmock.h>
#include <sys/resource.h>

#include "drivers/sql/testing/server_fixture.hpp"

namespace lockmark::sql {

inline task<void> prepare_elsewhere(loop& l, driver& d, duration within, std::string& said) {
  try {
    co_await d.prepare(l, l.now() + within);
  } catch (const no_server& e) {
    said = e.what();
  }
}

// The error of a login with this password, which must not repeat the password "hush".
template <class Endpoint>
std::string login_error(server_fixture& s, const Endpoint& e, const std::string& password,
                        duration within = enough) {
  const std::string scheme = s.tested.target.substr(0, s.tested.target.find(':'));
  const auto d = s.make(scheme + "://" + e.user + ":" + password + "@" + e.host + ":" +
                        std::to_string(e.port) + "/" + e.database);
  std::string said;
  run_to_end(s.l, prepare_elsewhere(s.l, *d, within, said));
  EXPECT_THAT(said, testing::Not(testing::HasSubstr("hush")));
  return said;
}

inline std::string told(const std::vector<finding>& findings, bool fatal) {
  std::string all;
  for (const finding& f : findings) {
    if (f.fatal == fatal) all += f.sentence + "\n";
  }
  return all;
}

inline demand load_of(std::uint32_t instances, std::uint32_t clients) {
  return {.instances = instances, .clients = clients, .lease = {}, .session_timeout = {}};
}

template <class Preflight>
void expect_too_few_descriptors(Preflight& p) {
  rlimit before{};
  getrlimit(RLIMIT_NOFILE, &before);
  rlimit low = before;
  low.rlim_cur = 256;
  setrlimit(RLIMIT_NOFILE, &low);
  const auto found = p.of(*p.locks, load_of(4, 100));
  setrlimit(RLIMIT_NOFILE, &before);
  EXPECT_THAT(told(found, true), testing::HasSubstr("can open only 256 files"));
}

}  // namespace lockmark::sql
