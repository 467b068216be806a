// Splits the byte streams of one client connection into protocol messages.
//
// The audit's proxy uses this to inject a fault at a chosen request and to print traces. A framer
// knows a server's wire protocol and nothing about any lock library. It does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/time/clock.hpp"

namespace lockmark {

enum class wire_role : std::uint8_t {
  request,  // from the client
  reply,    // from the server, to the request with the same `exchange`
  push,     // from the server without a request: a notification or a watch event
  // Logins, handshakes, pings, flow control and their replies, and the remaining parts of a
  // message that was already reported. Never traced and never the point of a fault.
  background,
};

struct wire_message {
  std::string bytes;  // exactly as received, except after framer::fail
  wire_role role = wire_role::background;
  std::uint64_t exchange = 0;  // numbers the requests of the connection, from 1
  // The kind of request, without keys, owners or other values that vary between calls: "SET",
  // "EVAL 3f2a91", "getChildren", "KV/Txn", "SELECT 8c01d2". Only for requests.
  std::string name{};
  // One line of printable ASCII for traces, without credentials: "SET lock a NX PX 2000", "OK".
  // Empty for background messages.
  std::string text{};
  // The protocol is unknown or encrypted, so the name does not tell kinds of requests apart. The
  // remaining parts of such a request have its `exchange`.
  bool is_burst = false;
  // Set if the server grants a session or a lease with this message, which may be background.
  std::optional<duration> session_timeout{};
  // The name of the key whose hash is in the message. The audit sets it, and framers never do.
  std::string hashed_key{};
};

// The start of the names of requests that name no key, and that share a connection with the calls
// of other clients.
inline constexpr std::string_view lease_request_prefix = "Lease/";
// The name of a request that extends a lease without naming a key. Only the lock knows whether it
// renews a hold, or is the heartbeat of a session.
inline constexpr std::string_view keepalive_name = "Lease/LeaseKeepAlive";

// The remaining time to live of existing keys, or duration::max() for a key that does not expire.
using key_expiries = std::map<std::string, duration>;

// The names of requests that are bursts. The second is for a connection that has not mentioned a
// key so far, such as one for heartbeats.
inline constexpr std::string_view burst_name = "data";
inline constexpr std::string_view keyless_burst_name = "keyless data";

// from_client and from_server append the messages that `bytes` completes. Unless requests are
// replaced or added, the `bytes` of a direction's messages, concatenated, are a prefix of that
// direction's input. Only an incomplete request or reply is kept back. Input that cannot be parsed,
// such as TLS, is passed on as it arrives.
class framer {
 public:
  virtual ~framer() = default;
  virtual void from_client(std::string_view bytes, std::vector<wire_message>& out) = 0;
  virtual void from_server(std::string_view bytes, std::vector<wire_message>& out) = 0;

  // Both sides were silent for a while before the next bytes.
  virtual void note_pause() {}

  // The names of the transient errors that `fail` can inject. They match [a-z0-9]+ and are part of
  // case ids. The list depends only on the protocol. The first error applies to the most requests.
  virtual std::vector<std::string_view> errors() const { return {}; }

  // Makes a request fail with `errors()[error]`. The server must not have received the request or
  // anything after it. Returns a harmless substitute to send in its place, and from_server later
  // turns the server's response to that into the error reply. Returns nothing, and has no effect,
  // if this request cannot fail in the way that it would on a real server.
  virtual std::optional<std::string> fail(const wire_message& /*request*/, std::size_t /*error*/) {
    return std::nullopt;
  }

  // The same for a request that refers to a cached script: the reply says that the server has
  // forgotten the script, so the client should send it again.
  virtual std::optional<std::string> miss_cache(const wire_message& /*request*/) {
    return std::nullopt;
  }

  // Returns requests for the expiry of the keys that the connection has named recently. The caller
  // must send them before any later request, and from_server removes their replies. The string is
  // empty if the connection cannot tell. Returns nothing, and has no effect, if it is busy now.
  virtual std::optional<std::string> request_expiries() { return ""; }
  // The result of the latest such requests, or nothing until all their replies have arrived.
  virtual std::optional<key_expiries> expiries() const { return key_expiries{}; }
};

// Creates the framer for a new connection.
using framer_factory = std::function<std::unique_ptr<framer>()>;

}  // namespace lockmark
