// Connection strings of other clients, given to the program and run on real servers.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <fstream>

#include "deploy/local/cluster.hpp"
#include "tests/support/test_servers.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;
using testing::Not;
using words = std::vector<std::string>;

class pasted_targets : public testing::Test {
 protected:
  using adjustment = std::function<void(local::server_spec&, const std::string& folder)>;

  void start(const char* name, const adjustment& adjust = {}) {
    local::topology topology = local::find_topology(name);
    topology.make = [make = topology.make, adjust](local::site& site) {
      local::plan plan = make(site);
      if (adjust) adjust(plan.servers[0], site.folder(plan.servers[0].name).string());
      return plan;
    };
    cluster_ = std::make_unique<local::cluster>(local::cluster::start(topology));
    server_ = *config::parse_target(cluster_->target());
  }

  std::string filled(const std::string& form) const {
    return fmt::format(fmt::runtime(form), fmt::arg("at", to_string(server_.hosts[0])),
                       fmt::arg("port", server_.hosts[0].port), fmt::arg("user", server_.user),
                       fmt::arg("pw", server_.password), fmt::arg("db", server_.path),
                       fmt::arg("ca", server_.tls.ca),
                       fmt::arg("dir", cluster_->directory() + "/" + cluster_->servers()[0].name));
  }

  // Runs a command with a light load, and checks that it shows and stores no password.
  ended load(words command) {
    out_ = dir_ / fmt::format("out{}", ++runs_);
    for (const char* setting : {"stop.duration=200ms", "stop.samples=1", "warmup=0s", "floor=0s",
                                "load.think=20ms", "load.instances=1", "load.clients=2"}) {
      command.insert(command.end(), {"--set", setting});
    }
    command.insert(command.end(), {"--out", out_.string()});
    ended result = run(dir_.path(), command);
    if (!server_.password.empty()) {
      EXPECT_THAT(result.out + result.err, Not(HasSubstr(server_.password)));
      std::filesystem::create_directories(out_);
      EXPECT_THAT(files_with(out_, server_.password), testing::IsEmpty());
    }
    return result;
  }

  ended expect_grants(const std::string& form) {
    ended result = load({"run", "contended", "--on", filled(form)});
    EXPECT_TRUE(passed_or_noisy(result)) << form;
    if (result.status != 2) {
      EXPECT_GT(read_json(only_folder(out_) / "run.json").at("counts").at("granted"), 0) << form;
    }
    return result;
  }

  void expect_refusal(const std::string& form, const std::string& reason) {
    const ended result = load({"run", "contended", "--on", filled(form)});
    EXPECT_EQ(result.status, 2) << form;
    EXPECT_THAT(result.err, HasSubstr(reason)) << form;
  }

  scratch dir_;
  std::unique_ptr<local::cluster> cluster_;
  config::target server_;
  std::filesystem::path out_;
  int runs_ = 0;
};

TEST_F(pasted_targets, redis) {
  start("redis-tls", [](local::server_spec& server, const std::string& folder) {
    server.argv.insert(server.argv.end(), {"--unixsocket", folder + "/r.sock"});
  });
  EXPECT_THAT(expect_grants("valkeys://{user}:{pw}@{at}?ssl_ca_certs={ca}&socket_timeout=5").err,
              HasSubstr("note: ignoring client parameters in the target: socket_timeout\n"));
  expect_grants("rediss://{user}:{pw}@{at}?ca={ca}&server-name=other&verifyPeer=CA");
  expect_refusal("{at},user={user},password={pw},ssl=True", "certificate verify failed");
  const std::string socket = "unix://{user}@{dir}/r.sock?db=1&password={pw}";
  expect_grants(socket);
  EXPECT_THAT(load({"run", "contended", "--on", filled(socket), "--set", "rtt=1ms"}).err,
              HasSubstr("not a Unix socket"));
}

TEST_F(pasted_targets, zookeeper) {
  start("zookeeper");
  expect_grants("zk://{at}");
  expect_grants("{at}/zookeeper");
}

TEST_F(pasted_targets, etcd) {
  start("etcd", [](local::server_spec& server, const std::string& folder) {
    // etcd 3.4 takes only a relative socket name of the form NAME:NUMBER.
    *std::next(std::ranges::find(server.argv, "--listen-client-urls")) += ",unix://etcd:0";
    server.argv.insert(server.argv.begin(), {"/usr/bin/env", "-C", folder});
  });
  expect_grants("http://{at},http://localhost:{port}");
  expect_grants("unix://{dir}/etcd:0");
}

TEST_F(pasted_targets, mysql) {
  start("mysql", [](local::server_spec& server, const std::string& folder) {
    server.argv.push_back("--socket=" + folder + "/m.sock");
  });
  expect_grants("jdbc:mysql://{at}/{db}?useSSL=false&user={user}&password={pw}");
  expect_grants("mariadb://{user}:{pw}@{at}/{db}?charset=utf8mb4&ssl-mode=DISABLED");
  expect_grants("{user}:{pw}@tcp({at})/{db}?parseTime=true");
  expect_grants("Server=127.0.0.1;Port={port};Database={db};Uid={user};Pwd={pw};");
  expect_grants("root@unix({dir}/m.sock)/{db}");
  expect_refusal("mysql://{user}:{pw}@{at}/{db}?ssl-mode=VERIFY_IDENTITY", "TLS");
}

TEST_F(pasted_targets, postgres) {
  start("postgres", [](local::server_spec& server, const std::string& folder) {
    server.argv.push_back("--unix-socket-directories=" + folder);
  });
  expect_grants("jdbc:postgresql://{at}/{db}?user={user}&password={pw}&currentSchema=public");
  expect_grants("postgres://{user}:{pw}@{at}/{db}?application_name=x&sslmode=prefer");
  expect_grants("host=127.0.0.1 port={port} dbname={db} user={user} password={pw}");
  expect_grants("postgresql://{user}:{pw}@/{db}?host={dir}&port={port}");
  expect_refusal("Host={at};Username={user};Password={pw};SSL Mode=Require", "TLS");
}

TEST_F(pasted_targets, postgres_with_tls) {
  start("postgres-tls");
  expect_grants("postgres://{user}:{pw}@{at}/{db}?sslrootcert={ca}&channel_binding=require");
  expect_grants("Host={at};Database={db};Username={user};Password={pw}");
}

TEST_F(pasted_targets, every_command_takes_them) {
  start("redis");
  const std::string target = filled("{at},abortConnect=false");
  const std::string url = filled("redis://{at}");
  for (const char* command : {"doctor", "clean"}) {
    const ended result = run(dir_.path(), {command, target});
    EXPECT_EQ(result.status, 0) << result.out << result.err;
  }
  EXPECT_THAT(run(dir_.path(), {"list", "--on", target}).out, HasSubstr("redis/lua"));
  const std::string file = (dir_ / "targets.yaml").string();
  std::ofstream(file) << "prod: " << target << '\n';
  for (const words& source : {words{"--on", target}, words{"--targets", file}}) {
    const ended result =
        load({"table", source[0], source[1], "--locks", "redis/lua", "--scenarios", "contended"});
    EXPECT_TRUE(passed_or_noisy(result));
    EXPECT_THAT(files_with(out_, url), Not(testing::IsEmpty()));
  }
  setenv("LOCKMARK_TARGET", target.c_str(), 1);
  load({"run", "contended"});
  unsetenv("LOCKMARK_TARGET");
  EXPECT_THAT(files_with(out_, url), Not(testing::IsEmpty()));
  program gate(lockmark({"gate", "contended", "--baseline", "on=" + url, "--candidate",
                         "on=" + target, "--out", (dir_ / "gate").string()}),
               dir_.path());
  EXPECT_TRUE(gate.says("reading the target as " + url)) << gate.err();
}

TEST_F(pasted_targets, the_process_list_shows_no_password) {
  const taken_port silent(true);
  for (const char* form :
       {"redis://hunter2@127.0.0.1:{}", "u:hunter2@tcp(127.0.0.1:{})/d",
        "host=127.0.0.1 port={} password=hunter2 keepalives=1",
        "Server=127.0.0.1;Port={};Database=d;Pwd=hunter2;", "127.0.0.1:{},password=hunter2"}) {
    const scratch dir;
    const program doctor(lockmark({"doctor", fmt::format(fmt::runtime(form), silent.number())}),
                         dir.path());
    ASSERT_TRUE(doctor.says("note: ")) << doctor.err();
    EXPECT_THAT(read_text(fmt::format("/proc/{}/cmdline", doctor.pid())),
                testing::AllOf(HasSubstr("doctor"), Not(HasSubstr("hunter2"))));
  }
}

TEST_F(pasted_targets, errors_show_no_password) {
  const taken_port closed(false);
  std::vector<words> commands{{"doctor", "host=127.0.0.1", fmt::format("port={}", closed.number()),
                               "password=a", "hunter2"},
                              {"doctor", "memory:", "--password", "hunter2"},
                              {"doctor", "memory:", "--password=hunter2"},
                              {"doctor", "memory:", "-phunter2"},
                              {"doctor", "memory:", "password", "=", "hunter2"}};
  for (const char* form :
       {"password=hunter2", "redis://hunter2@127.0.0.1:{}", "u:hunter2@tcp(127.0.0.1:{})/d?a=b",
        "Server=127.0.0.1;Port={};Database=d;Pwd=hunter2;",
        "host=127.0.0.1 port={} password=a hunter2", "127.0.0.1:{},password=a,hunter2=b"}) {
    const std::string text = fmt::format(fmt::runtime(form), closed.number());
    commands.insert(commands.end(), {{text},
                                     {"doctor", text},
                                     {"doctor", "memory:", text},
                                     {"run", text, "--on", "memory:"},
                                     {"doctor", "memory:", "--set", text},
                                     {"list", "memory/*", "--on=" + text},
                                     {"gate", "contended", "--candidate", text},
                                     {"gate", "contended", "--candidate", "on=" + text}});
  }
  for (const words& command : commands) {
    const ended result = run(dir_.path(), command);
    EXPECT_EQ(result.status, 2) << testing::PrintToString(command);
    EXPECT_THAT(result.out + result.err, Not(HasSubstr("hunter2")))
        << testing::PrintToString(command);
  }
}

}  // namespace
}  // namespace lockmark::cli
