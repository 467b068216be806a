// Matches Redis replies to commands, with pipelining and pub/sub.
#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <span>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/resp.hpp"
#include "drivers/framing/text.hpp"
#include "drivers/redis/backend.hpp"
#include "drivers/redis/framing/redis_commands.hpp"
#include "drivers/redis/framing/redis_expiries.hpp"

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
