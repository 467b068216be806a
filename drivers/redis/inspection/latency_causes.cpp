#include "drivers/redis/inspection/latency_causes.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <utility>

#include "drivers/redis/protocol/replies.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::redis {
namespace {

// lockmark and the server's replicas send these. They are only slow if the server loses its core
// while it runs one.
constexpr std::string_view housekeeping_commands =
    "INFO SLOWLOG CONFIG CLIENT SCRIPT HELLO AUTH SELECT PING TIME ROLE CLUSTER COMMAND WAIT* "
    "ASKING PUBSUB REPLCONF";
// Lock libraries commonly send these, and an external client does not declare its commands.
constexpr std::string_view commands_of_locks =
    "EVAL* FCALL SET SETNX GETSET GET DEL UNLINK *EXPIRE* *TTL *EXISTS INCR HINCRBY HSET HGET HDEL "
    "HLEN *PUBLISH *SUBSCRIBE ZADD ZREM ZSCORE ZINCRBY LINDEX LPOP RPUSH MULTI EXEC *WATCH";
// The time limits of expiry cycles in Redis's expire.c, and what each step of active-expire-effort
// above 1 adds to them. The limit of a long cycle is a percentage of 1/hz seconds.
constexpr std::uint64_t long_cycle_percent = 25, long_cycle_percent_per_effort = 2;
constexpr std::uint64_t short_cycle_us = 1000, short_cycle_us_per_effort = 250;
// A cycle takes up to 16 samples of 20 keys between two looks at the clock, so large keys make it
// overrun its limit.
constexpr std::uint64_t keys_per_check = 320, keys_per_check_per_effort = 80;
constexpr std::uint64_t highest_effort = 10;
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

void report_commands(std::string_view commandstats, const std::set<std::string>& own_commands,
                     const std::string& server, server_counters& to) {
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
    if (matches_any(housekeeping_commands, name) || matches_any(commands_of_locks, name) ||
        own_commands.contains(lower_case(name)))
      continue;
    report_work(to, {.kind = work_kind::other_clients,
                     .name = name,
                     .server = server,
                     .events = number_after(line, ":calls="),
                     .total_us = number_after(line, ",usec=")});
  }
}

}  // namespace

void report_info(std::string_view info, std::string_view commandstats,
                 const std::set<std::string>& own_commands, const std::string& server,
                 server_counters& to) {
  const auto field = [info](const char* name) { return number_in(info_field(info, name)); };
  report_commands(commandstats, own_commands, server, to);
  report_work(to, {.name = "the fork for a snapshot or a log rewrite",
                   .server = server,
                   .events = field("total_forks"),
                   .each_us = field("latest_fork_usec")});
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
  // The buffers for replicas and the append-only file do not count toward maxmemory.
  const std::uint64_t exempt = std::min(field("used_memory"), field("mem_not_counted_for_evict"));
  report_storage(to, field("used_memory") - exempt, field("maxmemory"),
                 info_field(info, "maxmemory_policy").starts_with("allkeys") ||
                     passing_keys > lasting_keys + few_keys);
}

// Replicas count as nodes, but are not read. The children write snapshots and rewrite the log.
void report_process(std::string_view info, const std::string& address, server_counters& to) {
  double seconds = 0;
  for (const char* name :
       {"used_cpu_user", "used_cpu_sys", "used_cpu_user_children", "used_cpu_sys_children"})
    seconds += std::strtod(std::string{info_field(info, name)}.c_str(), nullptr);
  report_cpu(to, address, seconds, 1 + number_in(info_field(info, "connected_slaves")));
  to[received_bytes] = number_in(info_field(info, "total_net_input_bytes"));
}

std::optional<std::uint64_t> main_thread_busy_us(std::string_view info) {
  const auto seconds = [info](const std::string& name) {
    return std::strtod(std::string{info_field(info, name)}.c_str(), nullptr);
  };
  double busy = seconds("used_cpu_user_main_thread") + seconds("used_cpu_sys_main_thread");
  // Versions before 6.2 report only the whole process.
  if (busy == 0) busy = seconds("used_cpu_user") + seconds("used_cpu_sys");
  // With I/O threads, Valkey's main thread spins while it has no work, so its CPU time is no
  // measure of its load. Only 9.1 and later report the time without that spinning.
  const bool may_spin = !info_field(info, "used_active_time_io_thread_1").empty() ||
                        (product_in(info).name == "Valkey" &&
                         number_in(info_field(info, "io_threaded_reads_processed")) > 0);
  if (may_spin) busy = seconds("used_active_time_main_thread");
  if (busy > 0 && busy < 1e12) return static_cast<std::uint64_t>(busy * 1e6);
  return std::nullopt;
}

void expiry_totals::add(std::string_view info, std::uint64_t effort) {
  const auto field = [info](const char* name) { return number_in(info_field(info, name)); };
  // A counter falls after a restart, a failover or CONFIG RESETSTAT. Its growth is then unknown.
  const auto growth = [](std::uint64_t& last, std::uint64_t now) {
    const std::uint64_t before = std::exchange(last, now);
    return now - std::min(now, before);
  };
  const std::uint64_t cycles = growth(last_cycles_, field("expired_time_cap_reached_count"));
  const std::uint64_t us = growth(last_us_, 1000 * field("expire_cycle_cpu_milliseconds"));
  const std::uint64_t keys = growth(last_keys_, field("expired_keys"));
  if (field("hz") == 0) return;
  const std::uint64_t steps = std::clamp<std::uint64_t>(effort, 1, highest_effort) - 1;
  const std::uint64_t first_check_us =
      keys == 0 ? 0 : us * (keys_per_check + steps * keys_per_check_per_effort) / keys;
  const std::uint64_t long_us =
      std::max(first_check_us,
               (long_cycle_percent + steps * long_cycle_percent_per_effort) * 10'000 / field("hz"));
  // The first check can come much sooner, so it counts only if it may overrun both limits.
  const std::uint64_t short_us =
      first_check_us == long_us ? long_us : short_cycle_us + (steps * short_cycle_us_per_effort);
  std::uint64_t long_cycles = cycles;  // with a high `hz`, the two kinds cannot be told apart
  if (long_us > short_us) {
    const std::uint64_t surplus_us = us - std::min(us, cycles * short_us);
    const std::uint64_t each_us = long_us - short_us;
    long_cycles = std::min(cycles, (surplus_us + each_us / 2) / each_us);
  }
  // Any time beyond the limits belongs to the cycles that ended early, which stall nobody for long.
  const std::uint64_t long_total_us = std::min(us, long_cycles * long_us);
  long_.events += long_cycles;
  long_.total_us += long_total_us;
  short_.events += cycles - long_cycles;
  short_.total_us += std::min(us - long_total_us, (cycles - long_cycles) * short_us);
}

void expiry_totals::report(const std::string& server, server_counters& to) const {
  for (server_work work : {long_, short_}) {
    work.server = server;
    report_work(to, work);
  }
}

// An entry has an id, a time, the microseconds that it took, and the command with its arguments.
void slow_log_totals::add(const reply& log) {
  // The newest entry comes first. Its id falls after a restart or a failover, and it is then
  // unknown which entries are new.
  if (!log.parts.empty() && !log.parts[0].parts.empty())
    last_id_ = std::min(last_id_, log.parts[0].parts[0].number);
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
