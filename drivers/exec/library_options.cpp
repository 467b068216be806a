#include "drivers/exec/library_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"
#include "harness/job/target/proxied.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t hour_ms = 3'600'000;

template <std::uint32_t least, std::uint32_t most>
bool is_count(std::string_view value) {
  const auto number = whole_number<std::uint32_t>(value);
  // Some languages read a leading zero as octal.
  const bool is_plain = number && std::to_string(*number) == value;
  return value.empty() || (is_plain && *number >= least && *number <= most);
}

// Adapters get every duration in this form. lock_options() converts the other spellings.
template <std::uint32_t least>
bool is_milliseconds(std::string_view value) {
  return value.empty() || (value.size() > 2 && value.ends_with("ms") &&
                           is_count<least, hour_ms>(value.substr(0, value.size() - 2)));
}

bool is_factor(std::string_view value) {
  if (value.empty()) return true;
  return take_prefix(value, "0.") && value.size() <= 6 &&
         whole_number<std::uint32_t>(value).value_or(0) > 0;
}

bool is_flag(std::string_view value) {
  return value.empty() || value == "true" || value == "false";
}

struct value_type {
  std::string_view text;
  bool (*accepts)(std::string_view);
};

constexpr value_type count{"0 to 1000000", is_count<0, 1'000'000>};
constexpr value_type large_count{"1 to 1000000", is_count<1, 1'000'000>};
constexpr value_type delay{"whole milliseconds from 0ms to 1h", is_milliseconds<0>};
constexpr value_type period{"whole milliseconds from 1ms to 1h", is_milliseconds<1>};
constexpr value_type factor{"a decimal between 0 and 1", is_factor};
constexpr value_type flag{"true, false", is_flag};
// Curator lowers a larger number, and gRPC raises a shorter time.
constexpr value_type curator_retries{"0 to 29", is_count<0, 29>};
constexpr value_type ping_period{"whole milliseconds from 10s to 1h", is_milliseconds<10'000>};

struct library_option {
  std::string_view locks;  // a glob
  std::string_view name;
  value_type value;
  std::string_view help;
  // The library ignores the option if another one has this value. "NAME=" means that it is not set.
  std::string_view ignored_with{};
};

constexpr std::string_view no_retries = "retries=off";

constexpr auto all_options = std::to_array<library_option>({
    {"exec/redisson*", "connection_pool_size", large_count, "the most connections to each server"},
    {"exec/redisson*", "subscription_pool_size", large_count,
     "the most connections to each server for subscriptions"},
    {"exec/redisson*", "subscriptions_per_connection", large_count,
     "the most subscriptions on one connection. Each key that a process waits for takes one"},
    {"exec/redisson*", "retry_attempts", count, "how often a command that failed is sent again"},
    {"exec/redisson*", "retry_interval", period, "the pause before a command is sent again"},
    {"exec/redisson*", "timeout", period, "the time allowed for the reply to a command"},
    {"exec/redisson*", "check_synced_replicas", flag,
     "whether an acquire fails if no replica confirms it (checkLockSyncedSlaves)"},
    {"exec/redisson*", "replicas_sync_timeout", period,
     "how long a lock operation waits for the replicas (slavesSyncTimeout)"},

    {"exec/curator*", "max_retries", curator_retries,
     "how often a request is retried after a lost connection. The adapter's default is 3"},
    {"exec/curator*", "base_sleep", period,
     "the first pause of the exponential backoff. The adapter's default is 1s", "max_retries=0"},
    {"exec/curator*", "max_sleep", period, "the longest pause of the exponential backoff",
     "max_retries=0"},

    {"exec/node_redlock", "retry_count", count,
     "the most retries of one call. By default, an acquire retries until the job's wait ends",
     no_retries},
    {"exec/node_redlock", "retry_delay", delay, "the pause between two tries", no_retries},
    {"exec/node_redlock", "retry_jitter", delay,
     "the most that is randomly added to or subtracted from each pause", no_retries},
    {"exec/node_redlock", "drift_factor", factor,
     "the share of the lease that is reserved for clock drift"},

    {"exec/redsync", "tries", large_count,
     "the most tries of one acquire. By default, it tries until the job's wait ends", no_retries},
    {"exec/redsync", "retry_delay", delay, "the pause between two tries", no_retries},
    {"exec/redsync", "drift_factor", factor,
     "the share of the lease that is reserved for clock drift"},
    {"exec/redsync", "timeout_factor", factor, "the share of the lease that one try may take"},
    {"exec/redsync", "fail_fast", flag,
     "whether a call returns as soon as a majority of the servers has decided it"},
    {"exec/redsync", "pool_size", large_count,
     "the most connections of an instance to each server. By default, no client waits for one"},

    {"exec/etcd", "keepalive_time", ping_period,
     "the idle time after which the client pings the server. By default, it sends no pings"},
    {"exec/etcd", "keepalive_timeout", period,
     "the time allowed for the reply to a ping before the client reconnects", "keepalive_time="},

    {"exec/shedlock", "pool_size", large_count,
     "the most connections of an instance. By default, there is one for each client"},
    {"exec/go_pglock", "pool_size", large_count,
     "the most connections of an instance. Each holder and waiter borrows one. By default, each "
     "client keeps a connection for every key that it has used"},

    {"exec/redis_py", "sleep", period, "the pause between two tries"},
    {"exec/redis_py", "max_connections", large_count,
     "the most connections of an instance. A command that finds none free fails"},
    {"exec/redis_py", "socket_timeout", period, "the time allowed for the reply to a command"},

    {"exec/spring", "idle_between_tries", period, "the pause between two tries of a spin lock",
     "type=pubsub"},
    {"exec/spring", "cache_capacity", large_count,
     "the number of lock objects that the registry keeps"},
    {"exec/spring", "command_timeout", period, "the time allowed for the reply to a command"},

    {"exec/kazoo", "max_tries", count,
     "how often a release is retried after a lost connection. By default, there is no limit"},
    {"exec/kazoo", "retry_delay", period,
     "the first pause before the client reconnects or retries a release"},
    {"exec/kazoo", "retry_max_delay", period, "the longest such pause"},
});

// The options of a library that polls for a busy lock.
struct polling {
  std::string_view lock;
  std::string_view limit;   // empty: only the job's wait limits the tries
  std::uint32_t first_try;  // 1 if the limit includes the first try
  std::string_view pause;
  duration usual_pause;  // on average
};

constexpr auto polling_libraries = std::to_array<polling>({
    {"exec/node_redlock", "retry_count", 0, "retry_delay", 200ms},
    {"exec/redsync", "tries", 1, "retry_delay", 150ms},
    {"exec/redis_py", "", 0, "sleep", 100ms},
    {"exec/spring", "", 0, "idle_between_tries", 100ms},
});

std::optional<duration> milliseconds_in(std::string_view value) {
  const auto number = whole_number<std::uint32_t>(value.substr(0, value.find("ms")));
  if (!number) return std::nullopt;
  return std::chrono::milliseconds{*number};
}

std::string text_of(duration time) {
  return time % 1s == 0s ? fmt::format("{}s", time / 1s) : fmt::format("{}ms", time / 1ms);
}

std::vector<library_option> options_in_use(std::string_view lock, const option_values& options) {
  std::vector<library_option> used;
  for (const library_option& o : all_options) {
    if (matches_any(o.locks, lock) && !found_in(options, o.name).empty()) used.push_back(o);
  }
  return used;
}

}  // namespace

std::vector<lock_option> library_options(std::string_view lock) {
  std::vector<lock_option> found;
  for (const library_option& o : all_options) {
    if (!matches_any(o.locks, lock)) continue;
    found.push_back({o.name, o.value.text, "", o.help, o.value.accepts});
  }
  return found;
}

void check_library_options(std::string_view lock, const option_values& options) {
  for (const library_option& o : options_in_use(lock, options)) {
    const std::string_view other = o.ignored_with.substr(0, o.ignored_with.find('='));
    const std::string value = found_in(options, other);
    if (fmt::format("{}={}", other, value) != o.ignored_with) continue;
    if (value.empty()) {
      throw usage_error("options.{}: {} ignores it without options.{}; set both", o.name, lock,
                        other);
    }
    throw usage_error("options.{}: {} ignores it with options.{}; remove one of them", o.name, lock,
                      o.ignored_with);
  }
}

std::optional<std::string> retries_cut_short(std::string_view lock, const option_values& options,
                                             duration wait) {
  const auto library = std::ranges::find(polling_libraries, lock, &polling::lock);
  if (library == polling_libraries.end()) return std::nullopt;
  const auto limit = whole_number<std::uint32_t>(found_in(options, library->limit));
  const auto chosen_pause = milliseconds_in(found_in(options, library->pause));
  if (!limit && !chosen_pause) return std::nullopt;
  const duration pause = chosen_pause.value_or(library->usual_pause);
  const std::uint32_t retries = limit ? *limit - library->first_try : 1;
  const duration needed = pause * retries;
  if (retries == 0 || needed < wait) return std::nullopt;
  const std::string_view name = limit ? library->limit : library->pause;
  return fmt::format(
      "options.{}={} needs about {} for {}, but the job's wait ends each acquire after {}; raise "
      "wait to measure this setting",
      name, found_in(options, name), text_of(needed), limit ? "its retries" : "one retry",
      text_of(wait));
}

void check_adapter_access(std::string_view lock, const std::string& url, bool has_tls) {
  const auto server = config::parse_target(url);
  if (!server) return;
  if (std::ranges::any_of(server->hosts, &host_port::is_unix_socket)) {
    throw usage_error("{}: the adapter cannot use a Unix socket; specify a host and a port", lock);
  }
  auto parameters = server->client_parameters;
  for (const char* of_lockmark : {"environment", "quota-percent"}) parameters.erase(of_lockmark);
  if (!parameters.empty()) {
    throw usage_error("{}: the adapter does not support the parameter {}; remove it from the URL",
                      lock, parameters.begin()->first);
  }
  const config::tls_access& tls = server->tls;
  if (!tls.on) return;
  if (!has_tls) throw usage_error("{}: the adapter does not support TLS", lock);
  if (tls.verify && !config::proxied_servers(*server).empty()) {
    throw usage_error(
        "{}: the adapter cannot verify the server's certificate through the proxy that rtt, "
        "network faults and audits need; use a target without TLS, or a built-in lock",
        lock);
  }
  const bool may_skip_checks = config::find_scheme(server->scheme)->negotiates_tls;
  const bool has_files = !tls.ca.empty() || !tls.cert.empty();
  if ((tls.verify || may_skip_checks) && !has_files && tls.server_name.empty()) return;
  throw usage_error(
      "{}: the adapter uses the system's trusted certificates and does not support the parameters "
      "ca, cert, verify and server-name",
      lock);
}

}  // namespace lockmark::exec
