// The interface between the buffering framer and the parser of one protocol.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/api/framing.hpp"

namespace lockmark::framing {

// A connection that exceeds one of these limits becomes opaque.
inline constexpr std::size_t max_message_size = std::size_t{4} << 20;
inline constexpr std::size_t max_pending_requests = std::size_t{1} << 14;

// A reply waits for the end of its response, which may be an error, for at most this many bytes.
inline constexpr std::size_t max_lookahead = std::size_t{1} << 20;

// The outcome of parsing the start of one direction's input.
struct parsed {
  std::size_t size = 0;      // of the first message, or 0 if there is no complete one
  bool then_opaque = false;  // nothing after these `size` bytes can be parsed, in either direction
  bool is_replaced = false;  // the parser has set the bytes to pass on, which may be none
};
inline constexpr parsed incomplete{};
inline constexpr parsed unparsable{.then_opaque = true};

// Converts a server's count of `unit`s. The result is below duration::max(), which means "never".
inline duration saturated_duration(std::uint64_t count, duration unit) {
  const auto most = static_cast<std::uint64_t>(duration::max() / unit) - 1;
  return static_cast<duration::rep>(std::min(count, most)) * unit;
}

// Each function parses the first message of `input`, which is never empty, and fills in everything
// in `message` except the bytes. After `incomplete`, the next call for that direction gets the same
// input with more bytes appended, so a parser can resume where it stopped.
class parser {
 public:
  virtual ~parser() = default;
  virtual parsed client_message(std::string_view input, wire_message& message) = 0;
  virtual parsed server_message(std::string_view input, wire_message& message) = 0;
  // See framer. `error` is a valid index.
  virtual std::vector<std::string_view> errors() const = 0;
  virtual std::optional<std::string> fail(const wire_message& request, std::size_t error) = 0;
  virtual std::optional<std::string> miss_cache(const wire_message& /*request*/) {
    return std::nullopt;
  }
  virtual std::optional<std::string> request_expiries() { return ""; }
  virtual std::optional<key_expiries> expiries() const { return key_expiries{}; }

 protected:
  // Returns the new exchange number.
  std::uint64_t mark_request(wire_message& message, std::string name, std::string text) {
    message.role = wire_role::request;
    message.name = std::move(name);
    message.text = std::move(text);
    return message.exchange = ++exchanges_;
  }

  // Sets `exchange` to 0, so that it gets only one reply. Does nothing if it is 0 already, which
  // also stands for a background request.
  static void mark_reply(wire_message& message, std::uint64_t& exchange, std::string text) {
    if (exchange == 0) return;
    message.role = wire_role::reply;
    message.exchange = std::exchange(exchange, 0);
    message.text = std::move(text);
  }

  // A server that refuses a session reports a timeout of zero or less.
  static void mark_session(wire_message& message, std::int64_t timeout, duration unit) {
    if (timeout <= 0) return;
    message.session_timeout = saturated_duration(static_cast<std::uint64_t>(timeout), unit);
  }

  static void mark_push(wire_message& message, std::string text) {
    message.role = wire_role::push;
    message.text = std::move(text);
  }

 private:
  std::uint64_t exchanges_ = 0;
};

// A TLS handshake record with version 3.1 to 3.3. The third byte distinguishes it from a MySQL
// login packet of 0x0316 bytes. REQUIRES: the input is not empty.
inline bool could_be_client_hello(std::string_view input) {
  return input[0] == 0x16 && (input.size() < 2 || input[1] == 3) &&
         (input.size() < 3 || (input[2] >= 1 && input[2] <= 3));
}

// Checks a message whose header declares a total of `size` bytes.
inline parsed sized_message(std::string_view input, std::uint64_t size) {
  if (size > max_message_size) return unparsable;
  return input.size() < size ? incomplete : parsed{.size = size};
}

// Passes on `bytes` instead of the message that `original` describes.
inline parsed replaced(parsed original, wire_message& message, std::string bytes) {
  message.bytes = std::move(bytes);
  original.is_replaced = true;
  return original;
}

// The `name` of each row in a table of errors.
template <class Errors>
std::vector<std::string_view> error_names(const Errors& errors) {
  std::vector<std::string_view> names;
  names.reserve(errors.size());
  for (const auto& error : errors) names.push_back(error.name);
  return names;
}

// The element of `calls` that waits for the reply to `request`, or null.
template <class Calls>
typename Calls::value_type* find_call(Calls& calls, const wire_message& request) {
  const auto found = std::find_if(calls.begin(), calls.end(), [&](const auto& call) {
    return call.exchange == request.exchange;
  });
  return found == calls.end() ? nullptr : &*found;
}

}  // namespace lockmark::framing
