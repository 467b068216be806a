#include "tests/etcd/environment.hpp"

#include <fstream>

#include "deploy/local/shell.hpp"
#include "deploy/local/testing/test_support.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/etcd/local/etcd.hpp"

namespace lockmark::cli {

using namespace std::chrono_literals;

void etcd_environment::start(const words& flags, const std::string& topology) {
  local::topology custom = local::find_topology(local::of_version_under_test(topology));
  custom.make = [&, standard = custom.make](local::site& where) {
    local::plan plan = standard(where);
    words& argv = plan.servers.back().argv;
    argv.emplace_back("--bcrypt-cost=4");
    argv.insert(argv.end(), flags.begin(), flags.end());
    std::ofstream{dir_ / "program"} << argv.front();  // the plan is made in another process
    return plan;
  };
  etcd_ = local::cluster::start(custom);
  etcd_program_ = read_text(dir_ / "program");
  for (const auto& member : etcd_->servers()) member_ports_.push_back(member.port);
  port_ = member_ports_.front();
}

void etcd_environment::start_proxy(const std::function<words(int)>& command) {
  const auto make = [&](local::site& where) {
    local::plan plan;
    local::server_spec& proxy = plan.servers.emplace_back();
    proxy.name = "proxy";
    proxy.port = where.ports.take(proxy.name);
    proxy.argv = command(proxy.port);
    proxy.ready = local::etcd_probe();
    return plan;
  };
  proxy_ = local::cluster::start(local::topology{"proxy", "a proxy for etcd", make});
  port_ = proxy_->servers().front().port;
}

void etcd_environment::start_grpc_proxy() {
  start_proxy([this](int port) {
    return words{etcd_program_,
                 "grpc-proxy",
                 "start",
                 fmt::format("--endpoints=127.0.0.1:{}", fmt::join(member_ports_, ",127.0.0.1:")),
                 fmt::format("--listen-addr=127.0.0.1:{}", port),
                 fmt::format("--advertise-client-url=127.0.0.1:{}", port),
                 "--data-dir=" + (dir_ / "proxy").string()};
  });
}

void etcd_environment::start_haproxy(const std::string& settings, bool http2) {
  start_proxy([&](int port) {
    const auto file = dir_ / "haproxy.cfg";
    std::ofstream{file} << fmt::format(R"(global
  maxconn 200
  h1-case-adjust content-length Content-Length
defaults
  option h1-case-adjust-bogus-client
  mode {0}
  timeout connect 60s
  timeout client 60s
  timeout server 60s
backend pages
  server etcd 127.0.0.1:{2}
listen etcd
  bind 127.0.0.1:{1}
  {3}
  server etcd 127.0.0.1:{2} {4}
)",
                                       http2 ? "http" : "tcp", port, member_ports_.front(),
                                       settings,
                                       http2 ? "proto h2\n  use_backend pages if METH_GET" : "");
    return words{local::find_program("haproxy", "haproxy"), "-W", "-db", "-f", file.string()};
  });
}

void etcd_environment::enable_auth() {
  shell(
      "etcdctl user add root:r00t; etcdctl user grant-role root root; etcdctl user add app:s3cret; "
      "etcdctl auth enable");
  auth_ = true;
}

void etcd_environment::grant_printed_role(const std::string& prefix) {
  const json report = doctor(prefix.empty() ? words{} : words{"--set", "prefix=" + prefix});
  for (const json& line : report.at("permissions")) shell(line.get<std::string>());
}

std::string etcd_environment::jwt_flag(const std::string& ttl) const {
  std::ofstream{dir_ / "jwt.key"} << "a key for one test";
  return fmt::format("--auth-token=jwt,sign-method=HS256,priv-key={},ttl={}",
                     (dir_ / "jwt.key").string(), ttl);
}

std::string etcd_environment::url() const {
  return fmt::format("etcd://{}127.0.0.1:{}", auth_ ? "app:s3cret@" : "", port_);
}

std::string etcd_environment::shell(const std::string& command) const {
  const local::ran result = local::run_shell(
      fmt::format("set -e; export ETCDCTL_API=3 ETCDCTL_DIAL_TIMEOUT=20s "
                  "ETCDCTL_COMMAND_TIMEOUT=20s ETCDCTL_ENDPOINTS=127.0.0.1:{} {}; {}",
                  member_ports_.front(), auth_ ? "ETCDCTL_USER=root:r00t" : "", command),
      60s);
  EXPECT_EQ(result.status, 0) << command << ": " << result.output;
  return result.output;
}

double etcd_environment::metric(const std::string& name) const {
  const auto has_last_metric = [](std::string_view page) {
    return page.find("\npromhttp_") == page.npos ? local::verdict::more : local::verdict::ready;
  };
  const std::string page = local::answer_of({"GET /metrics HTTP/1.0\r\n\r\n", has_last_metric},
                                            member_ports_.back(), 30s);
  return std::stod(page.substr(page.find(' ', page.find('\n' + name))));
}

ended etcd_environment::run_job(const std::string& lock, const words& settings,
                                const std::function<void()>& meanwhile) const {
  words all{"floor=0s",
            "warmup=0s",
            "wait=10s",
            "load.instances=2",
            "load.clients=3",
            "stop.samples=1",
            "stop.duration=500ms",
            "stop.at_most=60s"};
  all.insert(all.end(), settings.begin(), settings.end());
  words arguments{"run",
                  "contended",
                  "--on",
                  url(),
                  "--lock",
                  lock,
                  "--quiet",
                  "--format",
                  "json",
                  "--out",
                  (dir_ / "runs").string()};
  for (const std::string& setting : all) arguments.insert(arguments.end(), {"--set", setting});
  program job{lockmark(arguments), dir_.path()};
  const auto has_ended = [&] {
    meanwhile();
    return !local::is_running(job.pid());
  };
  if (meanwhile) local::eventually(has_ended, 90s);
  return job.wait(90s);
}

json etcd_environment::expect_success(const std::string& lock, const words& settings,
                                      const std::function<void()>& meanwhile) const {
  return expect_success(run_job(lock, settings, meanwhile));
}

json etcd_environment::expect_success(const ended& e) {
  SCOPED_TRACE(e.err);
  EXPECT_TRUE(passed_or_noisy(e));
  json result = json::parse(e.out);
  const json& counts = result.at("counts");
  EXPECT_EQ(result.at("success_rate"), 1.0) << counts;
  EXPECT_EQ(counts.at("release_not_owner"), 0);
  EXPECT_EQ(counts.at("release_doubt"), 0);
  EXPECT_EQ(result.at("verdict").at("violations"), 0);
  return result;
}

json etcd_environment::doctor(const words& arguments) const {
  words all{"doctor", url(), "--format", "json"};
  all.insert(all.end(), arguments.begin(), arguments.end());
  return json::parse(run(dir_.path(), all).out);
}

std::string etcd_environment::doctor_details(const std::string& status,
                                             const words& arguments) const {
  std::string details;
  const json report = doctor(arguments);
  for (const json& check : report.at("checks")) {
    if (check.at("status") == status) details += check.at("detail").get<std::string>() + '\n';
  }
  return details;
}

}  // namespace lockmark::cli
