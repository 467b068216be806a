#include "drivers/redis/locks/permissions.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "drivers/redis/inspection/server_identity.hpp"
#include "drivers/redis/locks/owner_lock.hpp"
#include "drivers/redis/locks/redisson_session.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::redis {
namespace {

bool has_option(const run_data& run, std::string_view name, std::string_view value) {
  return found_in(run.options, name) == value;
}

bool syncs_replicas(const recipe& lock, const run_data& run) {
  return lock.is_redisson && sync_in(run) != sync_replicas::none;
}

// ACLs also apply to the commands that a script calls.
void add_commands_of(const script& s, std::set<std::string>& commands) {
  constexpr std::string_view call = "redis.call('";
  for (auto at = s.text.find(call); at != s.text.npos; at = s.text.find(call, at)) {
    at += call.size();
    commands.insert(lower_case(s.text.substr(at, s.text.find('\'', at) - at)));
  }
}

std::set<std::string> needed_commands(const recipe& lock, const run_data& run) {
  std::set<std::string> all{"del"};
  all.insert_range(words_in(lock.commands, " "));
  for (const script& s : run.scripts) add_commands_of(s, all);
  const auto add_if = [&all](bool needed, std::initializer_list<const char*> commands) {
    if (needed) all.insert(commands.begin(), commands.end());
  };
  const bool is_cluster = run.places[0].how == target::form::cluster;
  const bool loads = has_option(run, "script", "loaded");
  add_if(!run.scripts.empty() && !loads, {"eval", "evalsha"});
  add_if(loads, {"eval", "script|load", "script|exists"});
  add_if(has_option(run, "grant", "exists"), {"exists"});
  // DELIFEQ or DELEX. ACL SETUSER rejects the name that the server does not know.
  add_if(has_option(run, "release", "command"), {"@string"});
  // To renew without a script.
  add_if(has_option(run, "release", "del") || has_option(run, "release", "compare_then_del"),
         {"get", "pexpire"});
  add_if(replicas_wanted(run.options) > 0, {"wait"});
  add_if(syncs_replicas(lock, run), {"info", "wait"});
  add_if(syncs_replicas(lock, run) && has_option(run, "wait_aof", "true"), {"waitaof"});
  add_if(run.places[0].db != 0, {"select"});
  add_if(is_cluster, {"cluster|slots", "asking"});
  if (lock.channel != nullptr) {
    add_if(!is_cluster, {"publish", "subscribe", "unsubscribe"});
    add_if(is_cluster, {"pubsub|shardnumsub", "spublish", "ssubscribe", "sunsubscribe"});
  }
  return all;
}

std::string quote_for_cli(const std::string& word) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\''; };
  if (std::ranges::all_of(word, is_plain)) return word;
  std::string text = "\"";
  for (const char c : word) {
    if (is_plain(c) && c != '\\') {
      text += c;
    } else {
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
  }
  return text + '"';
}

// The rule ('~' for keys, '&' for channels) for the names that differ from `name` only in the run
// and what follows it.
std::string pattern_rule(char type, std::string_view name) {
  const std::string_view start = name.substr(0, name.rfind("lockmark:"));
  return quote_for_cli(fmt::format("{}{}lockmark:*", type, escape_glob(start)));
}

std::string channel_of(const recipe& lock, const run_data& run, const std::string& key) {
  std::string name = run.prefix;
  lock.channel(name, key);
  return name;
}

// One key of each form that the lock uses. Scripts receive their channel as a key too.
std::vector<std::string> sample_keys(const recipe& lock, const run_data& run,
                                     const std::string& key) {
  std::vector<std::string> keys;
  if (lock.beside != nullptr) keys = lock.beside(key, run);
  keys.push_back(key);
  if (lock.is_redisson) append_latch(keys.emplace_back(run.prefix), key, "0");
  if (lock.channel != nullptr) keys.push_back(channel_of(lock, run, key));
  if (lock.channel == append_rw_channel) keys.push_back(reader_prefix(key, run.prefix));
  return keys;
}

// A harmless command, and the remedy if it is denied.
struct access_check {
  std::string what;
  std::vector<std::string> command;
  std::string remedy;
};

// Whether the lock sends EVAL other than to a server that has lost its scripts.
bool depends_on_eval(const recipe& lock, const run_data& run) {
  return lock.sends_eval || has_option(run, "script", "loaded") ||
         (has_option(run, "script", "cached") && replicas_wanted(run.options) > 0);
}

std::string remedy_without_scripts(const recipe& lock) {
  return fmt::format("allow scripts, or use {}options.release=compare_then_del, which needs none",
                     lock.uses_scripts == nullptr ? "redis/set_nx_px with " : "");
}

std::vector<access_check> access_checks(const recipe& lock, const run_data& run, bool sharded,
                                        bool has_eval) {
  const std::set<std::string> needed = needed_commands(lock, run);
  const std::string key = run.name_of_lock(0) + ":check";
  const std::string grant = "grant the ACL that lockmark doctor prints";
  const std::string grant_or_move = grant + ", or choose permitted keys with --set prefix=PREFIX";
  std::vector<access_check> all;
  if (needed.contains("set"))
    all.push_back({"SET", {"SET", key, "", "XX", "PX", "1"}, grant_or_move});
  all.push_back({"DEL", {"DEL", key}, grant_or_move});
  if (has_option(run, "release", "compare_then_del")) all.push_back({"GET", {"GET", key}, grant});
  if (run.scripts.empty()) return all;
  const script trivial{"return 1"};
  if (!has_eval) {
    all.push_back({"EVALSHA", {"EVALSHA", trivial.sha1, "1", key}, remedy_without_scripts(lock)});
  }
  const std::string run_script = has_eval ? "EVAL" : "EVALSHA";
  for (const std::string& name : sample_keys(lock, run, key)) {
    all.push_back({run_script,
                   {run_script, has_eval ? trivial.text : trivial.sha1, "1", name},
                   grant_or_move});
  }
  if (needed.contains("evalsha")) {
    all.push_back({"EVALSHA", {"EVALSHA", trivial.sha1, "1", key}, grant});
  } else {
    all.push_back({"SCRIPT LOAD", {"SCRIPT", "LOAD", trivial.text}, "use options.script=cached"});
  }
  if (lock.channel == nullptr) return all;
  const std::string channel = channel_of(lock, run, key);
  const std::string publish = sharded ? "SPUBLISH" : "PUBLISH";
  const std::string subscribe = sharded ? "SSUBSCRIBE" : "SUBSCRIBE";
  const std::string remedy = fmt::format(
      "allow pub/sub on the channels {} or use a lock without pub/sub, such as redis/set_nx_px or "
      "redis/redisson_spin",
      pattern_rule('&', channel));
  if (has_eval) {
    all.push_back({publish,
                   {"EVAL", "return redis.call(ARGV[1], KEYS[1], 0)", "1", channel, publish},
                   remedy});
  } else {
    all.push_back({publish, {publish, channel, "0"}, remedy});
  }
  all.push_back({subscribe, {subscribe, channel}, remedy});
  return all;
}

}  // namespace

std::set<std::string> commands_of(const recipe& lock, const run_data& run) {
  std::set<std::string> all = needed_commands(lock, run);
  if (all.erase("@string") > 0) all.insert({"delifeq", "delex"});
  return all;
}

std::string acl_command(const recipe& lock, const run_data& run) {
  const std::string key = run.prefix + lock_key("run", "key");
  std::set<std::string> patterns;
  for (const std::string& name : sample_keys(lock, run, key))
    patterns.insert(pattern_rule('~', name));
  if (lock.channel != nullptr) patterns.insert(pattern_rule('&', channel_of(lock, run, key)));
  std::set<std::string> commands = needed_commands(lock, run);
  commands.insert("set");  // for the run's marker
  const std::string& user = run.places[0].user;
  return fmt::format("ACL SETUSER {} on {} +{}", user.empty() ? "lockmark" : quote_for_cli(user),
                     fmt::join(patterns, " "), fmt::join(commands, " +"));
}

task<std::optional<finding>> check_permissions(loop& l, connection& c, const recipe& lock,
                                               const run_data& run, bool has_scripts,
                                               time_point deadline) {
  reply evaluated;
  if (!run.scripts.empty()) {
    const std::string key = run.name_of_lock(0) + ":check";
    evaluated = co_await c.probe(deadline, (deadline - l.now()) / 2, "EVAL", "return 1", 1, key);
  }
  // A denied key has another remedy, which the checks below name.
  const bool has_eval =
      !is_denied(evaluated) || evaluated.text.find("to access") != std::string::npos;
  if (!has_eval && (!has_scripts || depends_on_eval(lock, run))) {
    finding refused = judge_permission(c.name(), "EVAL", evaluated).value_or(finding{});
    refused.sentence.append("; ").append(remedy_without_scripts(lock));
    co_return refused;
  }
  const std::vector<access_check> checks = access_checks(lock, run, c.shards_messages(), has_eval);
  for (const access_check& check : checks) {
    const std::vector<argument> command(check.command.begin(), check.command.end());
    const reply r = co_await c.probe(deadline, (deadline - l.now()) * 3 / 4, command);
    std::optional<finding> refused = judge_permission(c.name(), check.what, r);
    // The cluster inspection reports a server that rejects all writes.
    if (!refused || r.is_error("NOSCRIPT") || write_refusal_in(r) != nullptr) continue;
    // Other errors, such as LOADING, are not about permissions.
    if (is_denied(r) || r.is_error("ERR")) refused->sentence.append("; ").append(check.remedy);
    co_return refused;
  }
  if (has_eval) co_return std::nullopt;
  finding warning;
  warning.sentence = fmt::format(
      "{} does not allow EVAL, so the run ends if a restart, a failover or SCRIPT FLUSH empties "
      "the script cache",
      c.name());
  co_return warning;
}

task<std::optional<finding>> check_replica_wait(inspector& master, const recipe& lock,
                                                const run_data& run, time_point deadline) {
  const bool required = replicas_wanted(run.options) > 0;
  if (!required && !syncs_replicas(lock, run)) co_return std::nullopt;
  const reply waited = co_await master.ask(deadline, "WAIT", 0, 1);
  const bool has_wait = !waited.is(reply::kind::error);
  finding found{.fatal = required, .sentence = {}};
  if (required) {
    if (has_wait) co_return std::nullopt;
    found.sentence = fmt::format("options.wait_replicas needs WAIT, which {} refuses: {}",
                                 master.name(), excerpt(waited.text));
    co_return found;
  }
  const std::string info = co_await master.info(deadline, "replication");
  if (has_wait && !info.empty()) co_return std::nullopt;
  found.sentence = fmt::format(
      "{} does not allow {}, so the lock does not wait for replicas as Redisson would: allow INFO "
      "and WAIT, or set options.wait=none",
      master.name(), has_wait ? "INFO" : "WAIT");
  co_return found;
}

}  // namespace lockmark::redis
