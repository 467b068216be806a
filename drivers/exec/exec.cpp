#include "drivers/exec/exec.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>

#include "drivers/backends.hpp"
#include "drivers/exec/driver.hpp"
#include "drivers/exec/library_options.hpp"
#include "drivers/exec/sources/fingerprint.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {
namespace {

constexpr features redis_lock = feature::lease | feature::server_wait;

// Whether all of `text` is a whole number from 1 to `most`.
bool is_number(std::string_view text, std::uint32_t most) {
  const std::uint32_t n = whole_number<std::uint32_t>(text).value_or(0);
  return n >= 1 && n <= most;
}

bool is_permits(std::string_view value) {
  return is_number(value, 1000);
}

bool is_seconds(std::string_view value) {
  return value.ends_with('s') && is_number(value.substr(0, value.size() - 1), 60);
}

bool is_table(std::string_view value) {
  return value.size() <= 64 &&
         value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == value.npos;
}

// A server URL without a password: options are written into run folders.
bool is_open_url(std::string_view value) {
  if (value.empty()) return true;
  const auto t = config::parse_target(value);
  if (!t) return false;
  return t->password.empty() || t->query.contains("password-env") || t->password_from.rotates();
}

// The schemes of targets, separated by blanks.
constexpr std::string_view redis_schemes =
    "redis rediss redis+sentinel rediss+sentinel redis+cluster rediss+cluster";
constexpr std::string_view master_schemes = "redis rediss redis+independent rediss+independent";
constexpr std::string_view postgres_schemes = "postgres postgresql";
constexpr std::string_view sql_schemes = "mysql mysql+galera postgres postgresql";

std::string_view every_topology() {
  static const std::string all =
      fmt::format("exec {} tcp", joined(backends::each<&backend::client_topologies>, {}, " "));
  return all;
}

std::vector<std::string> every_scheme() {
  // Only the order of the error message depends on this start of the list.
  std::vector<std::string> all =
      words_in(fmt::format("exec {} zookeeper etcd", redis_schemes), " ");
  for (const config::scheme& s : config::schemes()) {
    if (matches_any(every_topology(), s.topology)) all.emplace_back(s.name);
  }
  return distinct(all);
}

bool is_command(std::string_view value) {
  return value.empty() || static_cast<bool>(config::parse_target(fmt::format("exec:{}", value)));
}

bool is_any_path(std::string_view) {
  return true;
}

// Throws usage_error unless the option is empty or names a readable file.
void check_file(const option_values& options, std::string_view name) {
  const std::string file = found_in(options, name);
  std::error_code unreadable;
  if (file.empty()) return;
  if (std::filesystem::is_regular_file(file, unreadable) && access(file.c_str(), R_OK) == 0) return;
  throw usage_error("options.{}: {} is not a readable file; check the path", name,
                    without_credentials(file));
}

// The features of an arbitrary program that lockmark checks, if announced.
constexpr features of_programs = feature::lease | feature::renewable | feature::fencing_token;

// An adapter file, which the launcher compiles on first use if it has to.
std::unique_ptr<driver> make_from_file(const driver_setup& setup, const std::string& file) {
  if (!found_in(setup.options, "command").empty() || !found_in(setup.options, "server").empty() ||
      setup.target.starts_with("exec:")) {
    throw usage_error(
        "exec/lock: --client (options.client) needs a server as the target, and cannot be combined "
        "with options.command or options.server");
  }
  check_file(setup.options, "client");
  const std::string within = found_in(setup.options, "hello_within");
  const bool is_chosen = !within.empty();
  constexpr int time_to_build_s = 180;
  std::vector<std::string> argv = launch_command(file);
  argv.insert(argv.begin() + 1, "--announce");
  return make_driver(setup,
                     {.lock = "exec/lock",
                      .argv = std::move(argv),
                      .schemes = every_scheme(),
                      .has = {},
                      .may_have = of_programs,
                      .program = file,
                      .hello_within = std::chrono::seconds{is_chosen ? std::stoi(within) : 25},
                      .shows_label = true,
                      .has_public_argv = true,
                      .build_within = std::chrono::seconds{is_chosen ? 0 : time_to_build_s}});
}

// Any program. Either the target is its command line and an option its server, or the other way
// round; the second form is for servers that lockmark starts or injects faults into.
std::unique_ptr<driver> make_any(const driver_setup& given) {
  if (const std::string file = found_in(given.options, "client"); !file.empty()) {
    return make_from_file(given, file);
  }
  driver_setup setup = given;
  auto command = config::parse_target(given.target);
  if (!command) throw usage_error(command.error().sentence);
  const std::string own = found_in(given.options, "command");
  const std::string server = found_in(given.options, "server");
  if (command->scheme == "exec") {
    if (!own.empty()) {
      throw usage_error(
          "exec/lock: both the target and options.command specify an adapter; remove "
          "options.command, or use a server as the target");
    }
    if (!server.empty()) setup.target = server;
  } else {
    if (own.empty()) {
      throw usage_error(
          "exec/lock: no adapter was specified; use --client my_lock.py, --set "
          "'options.command=python3 my_lock.py', or "
          "--on 'exec:python3 my_lock.py' --set options.server=URL");
    }
    if (!server.empty()) {
      throw usage_error(
          "exec/lock: both the target and options.server specify a server; remove options.server");
    }
    command = config::parse_target(fmt::format("exec:{}", own));
    if (!command) throw usage_error(command.error().sentence);
  }
  const std::string within = found_in(given.options, "hello_within");
  return make_driver(setup,
                     {.lock = "exec/lock",
                      .argv = words_in(command->path, " "),
                      .schemes = every_scheme(),
                      .has = {},
                      .may_have = of_programs,
                      .program = command->redacted(),
                      .hello_within = std::chrono::seconds{within.empty() ? 5 : std::stoi(within)},
                      .shows_label = true,
                      .slow_start_advice = "if the command builds the adapter, build it "
                                           "beforehand or raise options.hello_within"});
}

// A real client, behind an adapter in clients/.
struct real_client {
  std::string_view name;
  std::string_view schemes;
  bool has_tls;
};

constexpr real_client redisson_4{"redisson", redis_schemes, true};
constexpr real_client redisson_3{"redisson_3.52", redis_schemes, true};
constexpr real_client curator_5_9{"curator", "zookeeper", false};
constexpr real_client curator_5_4{"curator_5.4", "zookeeper", false};
constexpr real_client node_redlock{"node_redlock", master_schemes, true};
constexpr real_client redsync{"redsync", master_schemes, true};
constexpr real_client go_etcd{"etcd", "etcd", false};
constexpr real_client jdbc_shedlock{"shedlock", sql_schemes, true};
constexpr real_client go_pglock{"go_pglock", postgres_schemes, true};
constexpr real_client python_kazoo{"kazoo", "zookeeper", false};
constexpr real_client python_redis{"redis_py", "redis rediss", true};
constexpr real_client spring_registry{"spring", "redis rediss", true};

template <const real_client& client>
std::unique_ptr<driver> make_real(const driver_setup& setup) {
  check_file(setup.options, "config");
  const std::string lock = fmt::format("exec/{}", client.name);
  check_library_options(lock, setup.options);
  check_adapter_access(lock, setup.target, client.has_tls);
  recipe what{.lock = lock,
              .argv = {find_adapter(client.name, found_in(setup.options, "version"))},
              .schemes = words_in(client.schemes, " "),
              .has = {}};
  what.has_public_argv = true;
  return make_driver(setup, std::move(what));
}

// Any number of readers; for a semaphore, one holder per permit.
std::uint32_t holders_of(const option_values& options) {
  const std::string kind = found_in(options, "kind");
  if (kind == "read") return 0;
  if (kind != "semaphore") return 1;
  return static_cast<std::uint32_t>(std::stoul(found_in(options, "permits")));
}

lock_kind redisson(std::string_view name, std::string_view source, auto* make) {
  return {
      .name = name,
      .summary =
          "the Redisson library, run as an external client with one Java process per instance",
      .has = redis_lock | feature::reentrant,
      .promises = safety::best_effort,
      .topologies = "redis redis-sentinel redis-cluster",
      .algorithm = source,
      .options = {{.name = "kind",
                   .values = "lock, fair, spin, read, write, fenced, multi",
                   .preset = "lock",
                   .help = "the Redisson lock to use. 'lock' is RLock, 'read' and 'write' are the "
                           "two sides of RReadWriteLock, and 'fenced' issues fencing tokens",
                   .fair_value = "fair"},
                  {.name = "parts",
                   .values = "1 to 1000",
                   .preset = "3",
                   .help = "the number of locks that make up the multi-lock when kind is 'multi'",
                   .accepts = is_permits},
                  {.name = "watchdog",
                   .values = "true, false",
                   .preset = "false",
                   .help = "whether Redisson renews the lease by itself. Its lockWatchdogTimeout "
                           "is then the job's lease"},
                  {.name = "config",
                   .values = "the path of a file",
                   .preset = "",
                   .help = "your redisson.yaml. The target replaces its addresses and credentials",
                   .accepts = is_any_path}},
      .make = make,
      .holders = holders_of};
}

lock_kind curator(std::string_view name, std::string_view source, auto* make) {
  return {
      .name = name,
      .summary =
          "the Curator library, run as an external client with one Java process per instance",
      .has = feature::session_bound | feature::session_timeout | feature::server_wait,
      .promises = safety::session,
      .topologies = "zookeeper zookeeper-3 zookeeper-5",
      .algorithm = source,
      .options =
          {{.name = "kind",
            .values = "mutex, semaphore_mutex, read, write, downgraded, semaphore",
            .preset = "mutex",
            .help =
                "the Curator recipe to use. 'read' and 'write' are the two sides of the read-write "
                "lock. 'downgraded' acquires the write lock and downgrades it to the read lock"},
           {.name = "permits",
            .values = "1 to 1000",
            .preset = "3",
            .help = "the number of clients that can hold a key at the same time when kind is "
                    "'semaphore'",
            .accepts = is_permits}},
      .make = make,
      .holders = holders_of};
}

lock_kind any_program() {
  return {
      .name = "exec/lock",
      .summary =
          "your own lock client, run through an adapter that declares its features in the "
          "handshake (see docs/reference/adapter-protocol.md)",
      .has = of_programs,
      .promises = safety::best_effort,
      .topologies = every_topology(),
      .algorithm = "a user-supplied adapter",
      .options =
          {{.name = "server",
            .values =
                "a target URL with any password given through ?password-env= or ?password-file=",
            .preset = "",
            .help = "the server that the adapter connects to. Set this if the target is the "
                    "adapter, as in --on 'exec:python3 my_lock.py'",
            .accepts = is_open_url},
           {.name = "client",
            .values = "the path of a file",
            .preset = "",
            .help = "the adapter's source file or executable, which --client sets",
            .accepts = is_any_path},
           {.name = "command",
            .values = "a command line",
            .preset = "",
            .help = "the command that starts the adapter. Set this if the target is a server, as "
                    "in --on local:redis",
            .accepts = is_command},
           {.name = "hello_within",
            .values = "1s to 60s",
            .preset = "",
            .help = "the time allowed for the adapter to start and reply to the hello request. By "
                    "default, it is 5 s for a command, and 25 s for a --client file",
            .accepts = is_seconds}},
      .make = make_any,
      .takes_any_option = true,
      .quorum_topology = "redis-independent"};
}

lock_kind polling_redlock(std::string_view name, std::string_view summary, std::string_view source,
                          auto* make) {
  return {.name = name,
          .summary = summary,
          .has = feature::lease | feature::renewable,
          .promises = safety::best_effort,
          .topologies = "redis redis-independent",
          .algorithm = source,
          .options = {{.name = "retries",
                       .values = "own, off",
                       .preset = "own",
                       .help = "'own' uses the library's retry loop. With 'off', the library tries "
                               "once, and the job's retry policy applies"}},
          .make = make,
          .quorum_topology = "redis-independent"};
}

lock_kind shedlock() {
  return {.name = "exec/shedlock",
          .summary =
              "the ShedLock library with a JDBC provider, run as an external client with one Java "
              "process per instance. On PostgreSQL it uses the server's clock",
          .has = feature::lease | feature::renewable,
          .promises = safety::best_effort,
          .topologies = "mysql mysql-replicated mysql-galera postgres postgres-replicated",
          .algorithm = "ShedLock 6.9",
          .options = {{.name = "table",
                       .values = "a name made of letters, digits and underscores",
                       .preset = "",
                       .help = "the lock table, which is created if it does not exist. By default, "
                               "it has the same name as the table of the equivalent built-in lock",
                       .accepts = is_table}},
          .make = make_real<jdbc_shedlock>};
}

lock_kind etcd_client() {
  return {
      .name = "exec/etcd",
      .summary = "etcd's Go client, run as an external client with one process per instance",
      .has = feature::session_bound | feature::session_timeout | feature::server_wait |
             feature::fencing_token,
      .promises = safety::session,
      .topologies = "etcd etcd-3 etcd-5",
      .algorithm = "etcd's Go client 3.5",
      .options = {{.name = "kind",
                   .values = "mutex, read, write",
                   .preset = "mutex",
                   .help = "the etcd lock to use. 'mutex' is concurrency.Mutex, which issues "
                           "fencing tokens. 'read' and 'write' are the two sides of "
                           "recipe.RWMutex"}},
      .make = make_real<go_etcd>,
      .holders = holders_of};
}

lock_kind pglock() {
  return {.name = "exec/go_pglock",
          .summary =
              "the go-pglock library, run as an external client with one Go process per instance",
          .has = feature::session_bound | feature::server_wait,
          .promises = safety::session,
          .topologies = "postgres",
          .algorithm = "go-pglock 3, with lib/pq",
          .options = {},
          .make = make_real<go_pglock>};
}

lock_kind kazoo() {
  return {
      .name = "exec/kazoo",
      .summary =
          "the kazoo library, run as an external client with one Python process per instance",
      .has = feature::session_bound | feature::session_timeout | feature::server_wait,
      .promises = safety::session,
      .topologies = "zookeeper zookeeper-3 zookeeper-5",
      .algorithm = "kazoo 2, Lock with extra_lock_patterns for Curator's nodes",
      .options =
          {{.name = "nodes",
            .values = "curator, kazoo",
            .preset = "curator",
            .help = "the naming scheme for lock nodes. Curator and zookeeper/sequential recognize "
                    "'curator' names, but they do not wait for nodes with 'kazoo' names"}},
      .make = make_real<python_kazoo>};
}

lock_kind redis_py() {
  return {
      .name = "exec/redis_py",
      .summary = "redis-py's Lock, run as an external client with one Python process per instance",
      .has = redis_lock | feature::renewable,
      .promises = safety::best_effort,
      .topologies = "redis",
      .algorithm = "redis-py's Lock",
      .options = {},
      .make = make_real<python_redis>};
}

lock_kind spring() {
  return {
      .name = "exec/spring",
      .summary =
          "Spring Integration's RedisLockRegistry, run as an external client with one Java process "
          "per instance",
      .has = redis_lock | feature::reentrant,
      .promises = safety::best_effort,
      .topologies = "redis",
      .algorithm = "Spring Integration's RedisLockRegistry, with Lettuce",
      .options = {{.name = "type",
                   .values = "spin, pubsub",
                   .preset = "spin",
                   .help = "how waiters learn of a release. 'spin' polls, and 'pubsub' "
                           "subscribes"}},
      .make = make_real<spring_registry>};
}

constexpr lock_option version_option{
    .name = "version",
    .values = "a version that lockmark fetch has installed",
    .preset = "",
    .help =
        "the version of the library. By default, it is the version that lockmark is tested with",
    .accepts = is_version};

}  // namespace

std::vector<lock_kind> kinds() {
  std::vector<lock_kind> all{
      any_program(),
      redisson("exec/redisson", "Redisson 4.7", make_real<redisson_4>),
      redisson("exec/redisson_3.52", "Redisson 3.52", make_real<redisson_3>),
      curator("exec/curator", "Curator 5.9", make_real<curator_5_9>),
      curator("exec/curator_5.4", "Curator 5.4", make_real<curator_5_4>),
      polling_redlock("exec/node_redlock",
                      "the node-redlock library, run as an external client with one Node.js "
                      "process per instance",
                      "node-redlock 5.0.0-beta.2", make_real<node_redlock>),
      polling_redlock(
          "exec/redsync",
          "the redsync library, run as an external client with one Go process per instance",
          "redsync 4, with go-redis", make_real<redsync>),
      etcd_client(),
      shedlock(),
      pglock(),
      redis_py(),
      spring(),
      kazoo(),

  };
  for (lock_kind& lock : all) {
    lock.leaves_data = true;
    for (const lock_option& o : library_options(lock.name)) lock.options.push_back(o);
    if (!lock.takes_any_option) lock.options.push_back(version_option);
  }
  return with_connections(
      connection_support::none("an external client manages its own connections"), std::move(all));
}

features features_with_kind(const lock_kind& lock, std::string_view kind) {
  if (kind == "fenced") return lock.has | feature::fencing_token;
  return kind == "read" || kind == "write" ? lock.has.without(feature::fencing_token) : lock.has;
}

std::vector<std::string> shipped_clients() {
  std::vector<std::string> all;
  for (const lock_kind& lock : kinds()) {
    if (!lock.takes_any_option) all.emplace_back(lock.name.substr(lock.name.find('/') + 1));
  }
  return all;
}

}  // namespace lockmark::exec
