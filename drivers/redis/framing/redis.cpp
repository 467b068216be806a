// Matches Redis replies to commands, with pipelining and pub/sub.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/resp.hpp"
#include "drivers/framing/text.hpp"
#include "drivers/redis/backend.hpp"
#include "harness/api/framing.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {
namespace {

constexpr std::size_t max_redis_channels = 4096;

constexpr auto redis_background = std::to_array<std::string_view>(
    {"ACL", "ASKING", "AUTH", "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "ECHO", "HELLO", "INFO",
     "MONITOR", "PING", "QUIT", "READONLY", "READWRITE", "RESET", "ROLE", "SELECT", "SENTINEL"});
constexpr auto redis_subscriptions = std::to_array<std::string_view>(
    {"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"});
constexpr auto redis_publications =
    std::to_array<std::string_view>({"MESSAGE", "PMESSAGE", "SMESSAGE"});

// --- Commands. A verb is a command's name in upper case. ---

using redis_arguments = std::span<const std::string_view>;

// See wire_message.
struct redis_command {
  std::string name;
  std::string text;
};

// A server that rejects the commands of one level also rejects those of the later levels.
enum class redis_access : std::uint8_t {
  connection,  // runs even while the server is busy with a script
  server,      // runs even while the server loads its data
  read,
  write,
};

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

// A script counts as a write if its source has a write command or is not part of the request.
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

bool runs_redis_script(std::string_view verb) {
  return verb.starts_with("EVAL") || verb.starts_with("FCALL");
}

// The arguments that are keys. For an unknown command, that is the first one.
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

// --- The conversation ---

struct redis_transient_error {
  std::string_view name;
  std::string_view text;
  redis_access needs;  // at least
};

// TRYAGAIN and CLUSTERDOWN are not listed, because a connection does not show whether its server
// is part of a cluster.
constexpr auto redis_errors = std::to_array<redis_transient_error>({
    {"busy",
     "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.",
     redis_access::server},
    {"loading", "LOADING Redis is loading the dataset in memory", redis_access::read},
    {"readonly", "READONLY You can't write against a read only replica.", redis_access::write},
    {"noreplicas", "NOREPLICAS Not enough good replicas to write.", redis_access::write},
});

bool is_listed(std::span<const std::string_view> list, std::string_view word) {
  return std::find(list.begin(), list.end(), word) != list.end();
}

bool is_redis_verb(std::string_view word) {
  const auto is_allowed = [](char c) { return is_word_character(c) || c == '.' || c == '-'; };
  return !word.empty() && std::all_of(word.begin(), word.end(), is_allowed);
}

// Reads the time to live of the keys that one connection has used.
class redis_expiry_reader {
 public:
  // Only the most recent keys are kept.
  void remember(std::string_view key) {
    constexpr std::size_t max_keys = 32;
    std::erase(recent_, key);
    recent_.emplace_back(key);
    if (recent_.size() > max_keys) recent_.pop_front();
  }
  void forget_keys() { recent_.clear(); }
  bool has_keys() const { return !recent_.empty(); }

  // Returns a PTTL command for each key. REQUIRES: !awaits_reply().
  std::string start() {
    asked_ = recent_;
    result_.clear();
    std::string commands;
    for (const std::string& key : asked_) {
      commands += fmt::format("*2\r\n$4\r\nPTTL\r\n${}\r\n{}\r\n", key.size(), key);
    }
    return commands;
  }
  bool awaits_reply() const { return !asked_.empty(); }
  // REQUIRES: awaits_reply().
  // The reply is -2 for a missing key. It can also be an error, such as MOVED or NOPERM.
  void read_reply(std::string_view value) {
    const std::string_view reply = next_resp_token(value).text;
    if (reply == "-1") {
      result_[asked_.front()] = duration::max();
    } else if (const auto left = whole_number<std::uint64_t>(reply)) {
      result_[asked_.front()] = saturated_duration(*left, std::chrono::milliseconds{1});
    }
    asked_.pop_front();
  }
  const key_expiries& result() const { return result_; }

 private:
  std::deque<std::string> recent_;  // oldest first
  std::deque<std::string> asked_;
  key_expiries result_;
};

class redis_parser final : public parser {
 public:
  parsed client_message(std::string_view input, wire_message& message) override {
    if (pending_.size() >= max_pending_requests) return unparsable;
    parsed result = input[0] == '*' ? client_.value(input) : client_.inline_command(input);
    if (result.size == 0) return result;
    const std::vector<std::string_view> words = resp_arguments(input.substr(0, result.size));
    if (words.empty()) return result;  // Redis does not reply to an empty command
    const std::string verb = upper_case(words[0].substr(0, max_name_size));
    if (!is_redis_verb(verb)) return unparsable;  // it could be a quoted form of AUTH
    const redis_arguments arguments = redis_arguments{words}.subspan(1);
    add_command(verb, arguments, message);
    // CLIENT REPLY OFF and SKIP suppress replies, so later ones cannot be matched by position.
    result.then_opaque = verb == "CLIENT" && arguments.size() == 2 &&
                         upper_case(arguments[0]) == "REPLY" && upper_case(arguments[1]) != "ON";
    return result;
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    parsed result = server_.value(input);
    if (result.size == 0) return result;
    std::string_view value = input.substr(0, result.size);
    if (handle_out_of_band(value, message)) return result;
    if (expiries_.awaits_reply()) {
      expiries_.read_reply(value);
      return replaced(result, message, "");
    }
    if (pending_.empty()) return result;
    command& first = pending_.front();
    if (!first.error.empty()) {
      result = replaced(result, message, first.error);
      value = first.error;
    }
    if (first.verb == "RESET") subscribed_ = shard_subscribed_ = false;
    mark_reply(message, first.exchange, first.hide_reply ? "(hidden)" : resp_text(value));
    pending_.pop_front();
    return result;
  }

  std::vector<std::string_view> errors() const override { return error_names(redis_errors); }

  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    command* const sent = find_call(pending_, request);
    if (!sent || sent->access < redis_errors.at(error).needs) return std::nullopt;
    const bool is_exec = sent->verb == "EXEC";
    const std::string prefix = is_exec ? "-EXECABORT Transaction discarded because of: " : "-";
    *sent = {.verb = "",
             .exchange = sent->exchange,
             .error = prefix + std::string{redis_errors.at(error).text} + "\r\n"};
    // The server rejects GET without a key. Like any rejected command, it aborts a transaction.
    return is_exec ? "*1\r\n$7\r\nDISCARD\r\n" : "*1\r\n$3\r\nGET\r\n";
  }

  std::optional<std::string> miss_cache(const wire_message& request) override {
    command* const sent = find_call(pending_, request);
    if (!sent || sent->verb != "EVALSHA") return std::nullopt;
    std::optional<std::string> substitute = fail(request, 0);
    sent->error = "-NOSCRIPT No matching script. Please use EVAL.\r\n";
    return substitute;
  }

  std::optional<std::string> request_expiries() override {
    if (!expiries_.has_keys() || is_subscribed()) return "";
    if (!pending_.empty() || queued_ || is_asking_ || expiries_.awaits_reply()) return std::nullopt;
    return expiries_.start();
  }

  std::optional<key_expiries> expiries() const override {
    if (expiries_.awaits_reply()) return std::nullopt;
    return expiries_.result();
  }

 private:
  struct command {
    std::string verb;
    std::uint64_t exchange = 0;
    std::size_t channels = 0;  // named by a pub/sub command and not yet confirmed
    redis_access access = redis_access::connection;
    bool hide_reply = false;
    std::string error{};  // replaces the reply
  };

  bool is_subscribed() const { return subscribed_ || shard_subscribed_; }

  // A lock can use these to evict a holder or to wake a waiter.
  static bool affects_other_clients(const std::string& verb, redis_arguments arguments) {
    constexpr auto actions =
        std::to_array<std::string_view>({"KILL", "PAUSE", "UNBLOCK", "UNPAUSE"});
    return verb == "CLIENT" && !arguments.empty() && is_listed(actions, upper_case(arguments[0]));
  }

  void add_command(const std::string& verb, redis_arguments arguments, wire_message& message) {
    const bool is_background =
        (is_listed(redis_background, verb) && !affects_other_clients(verb, arguments)) ||
        is_disguised_ping(verb, arguments);
    if (verb == "SUBSCRIBE") remember_channels(arguments);
    command sent{.verb = verb, .channels = arguments.size()};
    sent.access = is_background ? redis_access::server : redis_access_of(verb, arguments);
    track_transaction(sent);
    // The reply to EXEC includes the replies to queued commands such as CONFIG GET.
    if (verb == "MULTI") secret_since_multi_ = false;
    if (is_background || verb == "MIGRATE") secret_since_multi_ = true;
    sent.hide_reply = verb == "MIGRATE" || (verb == "EXEC" && secret_since_multi_);
    is_asking_ = verb == "ASKING";
    if (verb == "SELECT" || verb == "RESET") expiries_.forget_keys();
    if (!is_background) {
      for (const std::string_view key : redis_keys(verb, arguments)) expiries_.remember(key);
      auto [name, text] = describe_redis_command(verb, arguments);
      sent.exchange = mark_request(message, std::move(name), std::move(text));
    }
    pending_.push_back(std::move(sent));
  }

  void remember_channels(redis_arguments channels) {
    for (const std::string_view channel : channels) {
      if (channels_.size() < max_redis_channels) channels_.insert(short_hash(channel));
    }
  }

  // StackExchange.Redis can ping by unsubscribing from a channel that it has never subscribed to.
  bool is_disguised_ping(std::string_view verb, redis_arguments arguments) const {
    return verb == "UNSUBSCRIBE" && arguments.size() == 1 &&
           channels_.size() < max_redis_channels && !channels_.contains(short_hash(arguments[0]));
  }

  // The server rejects EXEC if it would reject one of the queued commands. It finds out that a
  // script writes only when the script runs.
  void track_transaction(command& sent) {
    if (!queued_) {
      if (sent.verb == "MULTI") queued_ = redis_access::server;
      return;
    }
    if (runs_redis_script(sent.verb)) sent.access = redis_access::read;
    queued_ = std::max(*queued_, sent.access);
    if (sent.verb == "EXEC") sent.access = *queued_;
    if (is_among(sent.verb, {"EXEC", "DISCARD", "RESET"})) queued_.reset();
  }

  // Handles pushes and pub/sub confirmations. Returns false for an ordinary reply.
  bool handle_out_of_band(std::string_view value, wire_message& message) {
    std::string_view rest = value;
    const resp_token head = next_resp_token(rest);
    const bool is_push = head.type == '>';
    if (!is_push && head.type != '*') return false;
    const std::string kind = upper_case(next_resp_token(rest).text.substr(0, max_name_size));
    if (kind == "PONG") return pending_.empty() || (is_push && pending_.front().verb != "PING");
    const bool is_expected = !pending_.empty() && pending_.front().verb == kind;
    // RESP2 has no push type, but a subscribed connection accepts only pub/sub commands.
    const bool may_be_push = is_push || (is_subscribed() && !is_resp3_);
    if (is_listed(redis_subscriptions, kind) && (may_be_push || is_expected)) {
      next_resp_token(rest);  // the channel
      const bool any_left = next_resp_token(rest).text != "0";
      const bool is_shard = kind == "SSUBSCRIBE" || kind == "SUNSUBSCRIBE";
      (is_shard ? shard_subscribed_ : subscribed_) = any_left;
      is_resp3_ = is_push;
      if (is_expected) confirm_channel(value, message);
      return true;
    }
    if (!is_push && !(may_be_push && is_listed(redis_publications, kind))) return false;
    mark_push(message, resp_text(value));
    return true;
  }

  // Redis confirms each channel separately. The first confirmation is the reply.
  void confirm_channel(std::string_view value, wire_message& message) {
    command& first = pending_.front();
    mark_reply(message, first.exchange, resp_text(value));
    if (first.channels > 1) {
      --first.channels;
    } else {
      pending_.pop_front();
    }
  }

  resp_scanner client_;
  resp_scanner server_;
  std::deque<command> pending_;
  std::optional<redis_access> queued_;  // the highest since MULTI, while in a transaction
  std::set<std::string> channels_;      // hashes of those that SUBSCRIBE has named
  redis_expiry_reader expiries_;        // its commands precede all of `pending_`
  bool is_asking_ = false;  // the last command was ASKING, which applies to the next one
  bool is_resp3_ = false;   // known once the server has confirmed a subscription
  bool subscribed_ = false;
  bool shard_subscribed_ = false;
  bool secret_since_multi_ = false;
};

}  // namespace

std::unique_ptr<parser> make_redis_parser() {
  return std::make_unique<redis_parser>();
}

}  // namespace lockmark::framing
