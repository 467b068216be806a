#include "drivers/redis/framing/redis_commands.hpp"

#include <algorithm>

#include "drivers/framing/text.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {
namespace {

// Knows the write commands that a lock is likely to use.
bool is_redis_write(std::string_view command) {
  constexpr std::string_view writes =
      " APPEND BITFIELD BITOP BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN COPY "
      "DECR DECRBY DEL DELEX DELIFEQ EXPIRE EXPIREAT GETDEL GETEX GETSET HDEL HEXPIRE HINCRBY "
      "HINCRBYFLOAT HMSET HPEXPIRE HSET HSETEX HSETNX INCR INCRBY INCRBYFLOAT LINSERT LMOVE "
      "LMPOP LPOP LPUSH LPUSHX LREM LSET LTRIM MSET MSETNX PERSIST PEXPIRE PEXPIREAT PSETEX "
      "RENAME RENAMENX RPOP RPOPLPUSH RPUSH RPUSHX SADD SET SETBIT SETEX SETNX SETRANGE SMOVE "
      "SPOP SREM UNLINK XACK XADD XDEL XREADGROUP XTRIM ZADD ZINCRBY ZINTERSTORE ZMPOP ZPOPMAX "
      "ZPOPMIN ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZUNIONSTORE ";
  return writes.find(' ' + upper_case(command) + ' ') != std::string_view::npos;
}

// The commands that a Lua script calls, in source order.
std::vector<std::string_view> script_calls(std::string_view script) {
  constexpr std::string_view call = "call";
  std::vector<std::string_view> commands;
  for (std::size_t at = 0; (at = script.find(call, at)) != std::string_view::npos;) {
    const std::string_view before = script.substr(0, at);
    at += call.size();
    if (!before.ends_with("redis.") && !before.ends_with("redis.p") &&
        !before.ends_with("server.") && !before.ends_with("server.p")) {
      continue;
    }
    at = std::min(script.find_first_not_of("( \t\r\n", at), script.size());
    const bool is_literal = at < script.size() && (script[at] == '\'' || script[at] == '"');
    const std::size_t start = is_literal ? ++at : at;
    while (at < script.size() && is_word_character(script[at])) ++at;
    commands.push_back(is_literal ? script.substr(start, at - start) : "?");
  }
  return commands;
}

// For example "{exists,hincrby,pexpire}".
std::string script_summary(std::string_view script) {
  std::string commands;
  for (const std::string_view command : script_calls(script)) append_item(commands, command, ",");
  std::string summary = printable(commands, 90);
  append_item(summary, short_value(hashes_in(script)));  // the key may be part of the source
  return '{' + summary + '}';
}

}  // namespace

redis_command describe_redis_command(const std::string& verb, redis_arguments arguments) {
  redis_command command{verb, verb};
  const bool is_eval = verb == "EVAL" || verb == "EVAL_RO";
  if ((is_eval || verb == "EVALSHA" || verb == "EVALSHA_RO") && arguments.size() >= 2) {
    const std::string sha{arguments[0].substr(0, 6)};
    command.name = is_eval ? "EVAL " + short_hash(without_hashes(arguments[0])) : "EVALSHA " + sha;
    append_item(command.text, is_eval ? script_summary(arguments[0]) : sha);
    arguments = arguments.subspan(2);  // the script and the number of keys
  } else if (verb == "SCRIPT" && arguments.size() == 2 && upper_case(arguments[0]) == "LOAD") {
    return {"SCRIPT LOAD " + short_hash(without_hashes(arguments[1])),
            "SCRIPT LOAD " + script_summary(arguments[1])};
  } else if (verb == "MIGRATE") {
    return command;
  }
  for (const std::string_view argument : arguments) {
    const bool is_plain = !argument.empty() && argument.find(' ') == std::string_view::npos;
    append_item(command.text, is_plain ? printable(argument) : in_quotes(argument));
  }
  return command;
}

redis_access redis_access_of(std::string_view verb, redis_arguments arguments) {
  if (is_among(verb, {"MULTI", "DISCARD", "WATCH", "UNWATCH"})) return redis_access::connection;
  if (verb.ends_with("SUBSCRIBE") ||
      is_among(verb, {"CLIENT", "EXEC", "PUBLISH", "SPUBLISH", "PUBSUB", "TIME", "LASTSAVE"})) {
    return redis_access::server;
  }
  const bool writes = verb == "EVAL" && !arguments.empty()
                          ? std::ranges::any_of(script_calls(arguments[0]), is_redis_write)
                          : is_redis_write(verb) || is_among(verb, {"EVALSHA", "FCALL"});
  return writes ? redis_access::write : redis_access::read;
}

std::vector<std::string_view> redis_keys(std::string_view verb, redis_arguments arguments) {
  if (arguments.empty() || redis_access_of(verb, {}) == redis_access::server ||
      is_among(verb, {"SCRIPT", "FUNCTION", "WAIT", "WAITAOF", "SCAN", "KEYS", "MIGRATE"})) {
    return {};
  }
  std::size_t count = 1;
  const bool has_pairs = is_among(verb, {"MSET", "MSETNX"});
  if (runs_redis_script(verb)) {
    if (arguments.size() < 2) return {};
    count = whole_number<std::size_t>(arguments[1]).value_or(0);
    arguments = arguments.subspan(2);
    if (count == 0) count = arguments.size();  // some libraries pass their keys in ARGV
  } else if (has_pairs || is_among(verb, {"DEL", "UNLINK", "EXISTS", "MGET", "WATCH"})) {
    count = arguments.size();
  } else if (is_among(verb, {"BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX"})) {
    count = arguments.size() - 1;
  } else if (is_among(verb, {"RENAME", "RENAMENX", "COPY", "SMOVE", "LMOVE", "BLMOVE", "RPOPLPUSH",
                             "BRPOPLPUSH"})) {
    count = 2;
  }
  std::vector<std::string_view> keys;
  for (std::size_t i = 0; i < std::min(count, arguments.size()); i += has_pairs ? 2 : 1) {
    keys.push_back(arguments[i]);
  }
  return keys;
}

bool runs_redis_script(std::string_view verb) {
  return verb.starts_with("EVAL") || verb.starts_with("FCALL");
}

}  // namespace lockmark::framing
