#include "drivers/redis/inspection/latency_causes.hpp"

#include <algorithm>
#include <cctype>

#include "drivers/redis/protocol/replies.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::redis {
namespace {

// lockmark itself sends these. They are only slow if the server loses its core while it runs one.
constexpr std::string_view housekeeping_commands =
    "INFO SLOWLOG CONFIG CLIENT SCRIPT HELLO AUTH SELECT PING TIME ROLE CLUSTER COMMAND WAIT";
constexpr std::string_view commands_of_locks =
    "EVAL* FCALL SET SETNX GETSET GET DEL UNLINK *EXPIRE* *TTL *EXISTS INCR HINCRBY HSET HGET HDEL "
    "HLEN *PUBLISH *SUBSCRIBE ZADD ZREM ZSCORE ZINCRBY LINDEX LPOP RPUSH MULTI EXEC *WATCH";
// With the default `hz`, an expiry cycle that has much to do stops after this time.
constexpr std::uint64_t expiry_cycle_us = 25'000;
// Keys that live longer than this pile up.
constexpr std::uint64_t lasting_ttl_ms = 600'000;
constexpr std::uint64_t few_keys = 100;

// "CONFIG" for "config|get".
std::string command_name(std::string_view text) {
  std::string name;
  for (const unsigned char c : text.substr(0, 32)) {
    if (std::isalnum(c) == 0 && c != '.' && c != '_') break;
    name += static_cast<char>(std::toupper(c));
  }
  return name;
}

std::uint64_t number_after(std::string_view line, std::string_view label) {
  const std::size_t at = line.find(label);
  return at == std::string_view::npos ? 0 : number_in(line.substr(at + label.size()));
}

void report_commands(std::string_view commandstats, const std::string& server,
                     server_counters& to) {
  // The statistics do not say whose scripts ran. They list a command only from its first call on.
  const auto report_scripts = [&](const std::string& name, std::string_view line) {
    report_work(to, {.name = "running a script with " + name,
                     .server = server,
                     .events = number_after(line, ":calls="),
                     .total_us = number_after(line, ",usec=")});
  };
  for (const char* name : {"EVAL", "EVALSHA", "FCALL"}) report_scripts(name, "");
  std::uint64_t& lock_calls = to["lock_calls." + server];
  for (std::string_view line : split(commandstats, '\n')) {
    if (!take_prefix(line, "cmdstat_")) continue;
    const std::string name = command_name(line);
    if (matches_any("EVAL EVALSHA FCALL", name)) report_scripts(name, line);
    if (matches_any("SET SETNX GETSET HSET HINCRBY DEL UNLINK", name))
      lock_calls += number_after(line, ":calls=");
    if (matches_any(housekeeping_commands, name) || matches_any(commands_of_locks, name)) continue;
    report_work(to, {.kind = work_kind::other_clients,
                     .name = name,
                     .server = server,
                     .events = number_after(line, ":calls="),
                     .total_us = number_after(line, ",usec=")});
  }
}

}  // namespace

void report_info(std::string_view info, std::string_view commandstats, const std::string& server,
                 server_counters& to) {
  const auto field = [info](const char* name) { return number_in(info_field(info, name)); };
  report_commands(commandstats, server, to);
  report_work(to, {.name = "the fork for a snapshot or a log rewrite",
                   .server = server,
                   .events = field("total_forks"),
                   .each_us = field("latest_fork_usec")});
  report_work(to, {.name = "the removal of expired keys",
                   .server = server,
                   .events = field("expired_time_cap_reached_count") > 0
                                 ? 1000 * field("expire_cycle_cpu_milliseconds") / expiry_cycle_us
                                 : 0,
                   .each_us = expiry_cycle_us});
  std::uint64_t lasting_keys = 0, passing_keys = 0;
  for (const std::string_view line : split(info, '\n')) {
    const std::uint64_t keys = line.starts_with("db") ? number_after(line, ":keys=") : 0;
    const bool expire_soon = number_after(line, ",avg_ttl=") < lasting_ttl_ms;
    const std::uint64_t passing = expire_soon ? std::min(keys, number_after(line, ",expires=")) : 0;
    passing_keys += passing;
    lasting_keys += keys - passing;
  }
  report_items(to, "keys", lasting_keys);
  if (field("maxmemory") == 0) return;
  report_storage(to, field("used_memory"), field("maxmemory"),
                 info_field(info, "maxmemory_policy").starts_with("allkeys") ||
                     passing_keys > lasting_keys + few_keys);
}

// An entry has an id, a time, the microseconds that it took, and the command with its arguments.
void slow_log_totals::add(const reply& log) {
  const std::int64_t known_id = last_id_;
  for (const reply& entry : log.parts) {
    const std::vector<reply>& fields = entry.parts;
    if (fields.size() < 4 || fields[3].parts.empty() || fields[0].number <= known_id) continue;
    last_id_ = std::max(last_id_, fields[0].number);
    const std::string name = command_name(fields[3].parts[0].text);
    const bool is_own = std::ranges::any_of(fields[3].parts, [](const reply& word) {
      return word.text.find("lockmark") != std::string::npos;
    });
    if (is_own || name.empty() || matches_any(housekeeping_commands, name)) continue;
    ++by_command_[name].events;
    by_command_[name].total_us +=
        static_cast<std::uint64_t>(std::max<std::int64_t>(0, fields[2].number));
  }
}

void slow_log_totals::report(const std::string& server, server_counters& to) const {
  for (const auto& [name, sums] : by_command_) {
    report_work(to, {.kind = work_kind::other_clients,
                     .name = name,
                     .server = server + " slowlog",
                     .events = sums.events,
                     .total_us = sums.total_us});
  }
}

}  // namespace lockmark::redis
