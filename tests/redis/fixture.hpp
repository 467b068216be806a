// Starts Redis servers with custom settings, and runs short lockmark commands against them.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <fstream>
#include <list>
#include <sstream>

#include "deploy/local/ports.hpp"
#include "deploy/local/testing/test_support.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {

using nlohmann::json;
using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;

class redis_environment : public testing::Test {
 protected:
  using words = std::vector<std::string>;
  static constexpr duration time_limit = std::chrono::seconds{120};

  // Returns the server's port.
  int start_redis(const std::string& settings = {}) {
    const int port = ports_.take("redis");
    const std::string file = write_file(fmt::format(
        "port {}\nbind 127.0.0.1\nsave ''\ndir {}\n{}\n", port, dir_.path().string(), settings));
    const program& server = servers_.emplace_back(
        words{local::find_program("redis-server", "redis-server"), file}, dir_.path());
    EXPECT_TRUE(local::eventually([&] { return contains(server.out(), "Ready to accept"); }))
        << server.out() << server.err();
    return port;
  }

  int start_twemproxy(int backend) {
    const int port = ports_.take("twemproxy");
    const std::string file = write_file(fmt::format(
        "pool:\n  listen: 127.0.0.1:{}\n  redis: true\n  servers:\n   - 127.0.0.1:{}:1\n", port,
        backend));
    const std::string stats = std::to_string(ports_.take("statistics"));
    servers_.emplace_back(words{local::find_program("nutcracker", "nutcracker"), "-c", file, "-a",
                                "127.0.0.1", "-s", stats},
                          dir_.path());
    EXPECT_TRUE(local::eventually([&] { return redis(port, "PING") == "PONG\n"; }));
    return port;
  }

  // Pastes commands into redis-cli and returns its output.
  std::string redis(int port, const std::string& commands) {
    return output_of({"sh", "-c", R"(redis-cli -c -p "$0" < "$1" || true)", std::to_string(port),
                      write_file(commands + "\n")},
                     dir_.path());
  }

  static std::string url(int port, const std::string& login = {}) {
    return fmt::format("redis://{}127.0.0.1:{}", login, port);
  }

  static bool contains(const std::string& text, std::string_view part) {
    return text.find(part) != text.npos;
  }

  // `settings`: KEY=VALUE pairs, separated by spaces.
  static words with_settings(words command, const std::string& settings) {
    std::istringstream each{settings};
    for (std::string setting; each >> setting;) command.insert(command.end(), {"--set", setting});
    return command;
  }

  words run_command(const std::string& target, const std::string& lock,
                    const std::string& settings) const {
    return with_settings({"run", "contended", "--on", target, "--lock", "redis/" + lock, "--format",
                          "json", "--out", (dir_ / "runs").string()},
                         "floor=0s warmup=0s load.instances=2 load.clients=2 wait=20s "
                         "command_timeout=10s stop.duration=0s stop.samples=10 stop.at_most=100s " +
                             settings);
  }

  ended execute(const words& command) const { return run(dir_.path(), command, time_limit); }

  // The result of a run that completed and held. On a busy machine it may be INVALID.
  static json result_of(const ended& e) {
    EXPECT_TRUE(passed_or_noisy(e));
    EXPECT_THAT(e.out + e.err, Not(HasSubstr("lockmark clean")));
    json result = json::parse(e.out);
    EXPECT_EQ(result["run"]["complete"], true) << e.err;
    EXPECT_GT(result["counts"]["granted"], 0);
    return result;
  }

  json expect_success(const std::string& target, const std::string& lock,
                      const std::string& settings = {}) const {
    SCOPED_TRACE(lock);
    json result = result_of(execute(run_command(target, lock, settings)));
    for (const char* failure :
         {"refused_busy", "refused_deadline", "unavailable", "doubt_deadline", "doubt_lost",
          "release_doubt", "release_unavailable", "release_not_owner"}) {
      EXPECT_EQ(result["counts"][failure], 0) << failure;
    }
    return result;
  }

  // The error message of a run that must be refused.
  std::string refusal(const std::string& target, const std::string& lock,
                      const std::string& settings = {}) const {
    const ended e = execute(run_command(target, lock, settings));
    EXPECT_EQ(e.status, 2) << e.err;
    return e.err;
  }

  ended doctor(const std::string& target, const std::string& lock,
               const std::string& settings = {}) const {
    return execute(
        with_settings({"doctor", target, "--lock", "redis/" + lock, "--format", "json"}, settings));
  }

  // Creates the user u with the password "secret" from the ACL that doctor prints, and returns it.
  std::string create_least_user(const std::vector<int>& ports, const std::string& target,
                                const std::string& lock, const std::string& settings) {
    for (const int port : ports) redis(port, "ACL DELUSER u");
    auto acl =
        json::parse(doctor(target, lock, settings).out).at("permissions").at(0).get<std::string>();
    for (const int port : ports) EXPECT_EQ(redis(port, acl + " >secret"), "OK\n") << acl;
    return acl;
  }

  scratch dir_;

 private:
  std::string write_file(const std::string& text) {
    std::string path = dir_ / fmt::format("input{}", ++files_);
    std::ofstream{path} << text;
    return path;
  }

  int files_ = 0;
  local::port_source ports_{std::nullopt};
  std::list<program> servers_;
};

}  // namespace lockmark::cli
