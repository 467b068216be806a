// Matches Redis replies to commands, with pipelining and pub/sub.
#include <algorithm>
#include <array>
#include <deque>
#include <span>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/resp.hpp"
#include "drivers/framing/text.hpp"
#include "drivers/redis/backend.hpp"

namespace lockmark::framing {
namespace {

using redis_arguments = std::span<const std::string_view>;

constexpr auto redis_background = std::to_array<std::string_view>(
    {"ACL", "ASKING", "AUTH", "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "ECHO", "HELLO", "INFO",
     "MONITOR", "PING", "QUIT", "READONLY", "READWRITE", "RESET", "ROLE", "SELECT", "SENTINEL"});
constexpr auto redis_subscriptions = std::to_array<std::string_view>(
    {"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"});
constexpr auto redis_publications =
    std::to_array<std::string_view>({"MESSAGE", "PMESSAGE", "SMESSAGE"});
// A server that is busy with a script still executes these.
constexpr auto redis_never_busy =
    std::to_array<std::string_view>({"MULTI", "DISCARD", "WATCH", "UNWATCH"});
constexpr std::string_view redis_busy =
    "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";

bool is_listed(std::span<const std::string_view> list, std::string_view word) {
  return std::find(list.begin(), list.end(), word) != list.end();
}

bool is_redis_verb(std::string_view word) {
  const auto is_allowed = [](char c) { return is_word_character(c) || c == '.' || c == '-'; };
  return !word.empty() && std::all_of(word.begin(), word.end(), is_allowed);
}

// The commands that a Lua script calls, in source order: "{exists,hincrby,pexpire}".
std::string script_summary(std::string_view script) {
  constexpr std::string_view call = "call";
  std::string commands;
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
    append_item(commands, is_literal ? script.substr(start, at - start) : "?", ",");
  }
  std::string summary = printable(commands, 90);
  append_item(summary, short_value(hashes_in(script)));  // the key may be part of the source
  return '{' + summary + '}';
}

struct redis_command {
  std::string name;
  std::string text;
};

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
    if (handle_out_of_band(value, message) || pending_.empty()) return result;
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

  std::optional<std::string> fail(const wire_message& request) override {
    command* const sent = find_call(pending_, request);
    if (!sent || is_listed(redis_never_busy, sent->verb)) return std::nullopt;
    const bool is_exec = sent->verb == "EXEC";
    const std::string prefix = is_exec ? "-EXECABORT Transaction discarded because of: " : "-";
    *sent = {
        .verb = "", .exchange = sent->exchange, .error = prefix + std::string{redis_busy} + "\r\n"};
    // The server rejects GET without a key. Like any rejected command, it aborts a transaction.
    return is_exec ? "*1\r\n$7\r\nDISCARD\r\n" : "*1\r\n$3\r\nGET\r\n";
  }

  std::optional<std::string> miss_cache(const wire_message& request) override {
    command* const sent = find_call(pending_, request);
    if (!sent || sent->verb != "EVALSHA") return std::nullopt;
    std::optional<std::string> substitute = fail(request);
    sent->error = "-NOSCRIPT No matching script. Please use EVAL.\r\n";
    return substitute;
  }

 private:
  struct command {
    std::string verb;
    std::uint64_t exchange = 0;
    std::size_t channels = 0;  // named by a pub/sub command and not yet confirmed
    bool hide_reply = false;
    std::string error{};  // replaces the reply
  };

  void add_command(const std::string& verb, redis_arguments arguments, wire_message& message) {
    const bool is_background = is_listed(redis_background, verb);
    command sent{.verb = verb, .channels = arguments.size()};
    // The reply to EXEC includes the replies to queued commands such as CONFIG GET.
    if (verb == "MULTI") secret_since_multi_ = false;
    if (is_background || verb == "MIGRATE") secret_since_multi_ = true;
    sent.hide_reply = verb == "MIGRATE" || (verb == "EXEC" && secret_since_multi_);
    if (!is_background) {
      auto [name, text] = describe_redis_command(verb, arguments);
      sent.exchange = mark_request(message, std::move(name), std::move(text));
    }
    pending_.push_back(std::move(sent));
  }

  // Handles pushes and pub/sub confirmations. Returns false for an ordinary reply.
  bool handle_out_of_band(std::string_view value, wire_message& message) {
    std::string_view rest = value;
    const resp_token head = next_resp_token(rest);
    const bool is_push = head.type == '>';
    if (!is_push && head.type != '*') return false;
    const std::string kind = upper_case(next_resp_token(rest).text.substr(0, max_name_size));
    const bool is_expected = !pending_.empty() && pending_.front().verb == kind;
    // RESP2 has no push type, but a subscribed connection accepts only pub/sub commands.
    const bool may_be_push = is_push || subscribed_ || shard_subscribed_;
    if (is_listed(redis_subscriptions, kind) && (may_be_push || is_expected)) {
      next_resp_token(rest);  // the channel
      const bool any_left = next_resp_token(rest).text != "0";
      const bool is_shard = kind == "SSUBSCRIBE" || kind == "SUNSUBSCRIBE";
      (is_shard ? shard_subscribed_ : subscribed_) = any_left && !is_push;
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
  bool subscribed_ = false;  // only with RESP2
  bool shard_subscribed_ = false;
  bool secret_since_multi_ = false;
};

}  // namespace

std::unique_ptr<parser> make_redis_parser() {
  return std::make_unique<redis_parser>();
}

}  // namespace lockmark::framing
