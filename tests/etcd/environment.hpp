// A test fixture: a real etcd with chosen settings, optionally behind a proxy.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "deploy/local/cluster.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {

using words = std::vector<std::string>;
using json = nlohmann::json;

inline constexpr const char* etcd_locks[] = {"etcd/mutex", "etcd/lock_service", "etcd/rw"};

class etcd_environment : public testing::Test {
 protected:
  // The flags apply to the last member. The URL names only the first.
  void start(const words& flags = {}, const std::string& topology = "etcd");
  // These start a proxy and point the URL at it.
  void start_grpc_proxy();
  void start_haproxy(const std::string& settings, bool http2);
  // Enables authentication and logs in as `app`, who has no role yet.
  void enable_auth();
  // Runs the commands that doctor prints.
  void grant_printed_role(const std::string& prefix = "");
  std::string jwt_flag(const std::string& ttl) const;

  std::string url() const;
  // Runs a command whose etcdctl connects to the first member as root. Returns its output.
  std::string shell(const std::string& command) const;
  // The first value on the last member's /metrics page whose line starts with `name`.
  double metric(const std::string& name) const;

  // Runs a light, contended job with these settings, and repeats `meanwhile` until the job ends.
  ended run_job(const std::string& lock, const words& settings = {},
                const std::function<void()>& meanwhile = {}) const;
  // The same, and expects that the lock held and that every call succeeded. Returns the result.
  json expect_success(const std::string& lock, const words& settings = {},
                      const std::function<void()>& meanwhile = {}) const;
  static json expect_success(const ended& e);
  json doctor(const words& arguments = {}) const;
  // The details of doctor's checks with this status.
  std::string doctor_details(const std::string& status, const words& arguments = {}) const;

  scratch dir_;
  std::optional<local::cluster> etcd_;
  std::optional<local::cluster> proxy_;

 private:
  void start_proxy(const std::function<words(int port)>& command);

  std::string etcd_program_;
  std::vector<int> member_ports_;
  int port_ = 0;
  bool auth_ = false;
};

}  // namespace lockmark::cli
