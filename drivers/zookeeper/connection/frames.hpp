// Validates messages from ZooKeeper servers: does a reply match its request? Pure functions.
//
// The C client (3.8) does not check: it allocates whatever length a message announces, asserts that
// a reply has a request, trusts the number of children, and uses uninitialised memory when a
// message ends too early. So each message is validated before the client sees it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockmark::zookeeper {

// The largest message accepted: the limit of ZooKeeper's own clients (jute.maxbuffer).
inline constexpr std::size_t frame_limit = std::size_t{1} << 20;

// The body after a reply's header, unless the reply is an error.
enum class body : std::uint8_t {
  nothing,
  path,
  path_and_stat,
  stat,
  data_and_stat,
  names,
  deletions
};

// The number of nodes that one multi request deletes.
inline constexpr std::size_t deletions_per_request = 64;

// The size of the message that begins here, including its four bytes of length; nothing while those
// are incomplete. An impossible length is returned as it is.
std::optional<std::int64_t> frame_length(std::string_view begin);

// The fault of a complete message (including its four bytes of length); empty: none. `awaited` is
// the body expected by the oldest unanswered request, if there is one.
std::string wrong_in(std::string_view frame, std::optional<body> awaited);

// These take and return complete messages too.

// False if the reply to a session request reports that the session has expired.
bool grants_session(std::string_view frame);

std::string sasl_request(std::string_view token);

struct sasl_reply {
  std::int32_t error = 0;
  std::optional<std::string> token{};
};
// Nothing if the message is not a valid reply to sasl_request().
std::optional<sasl_reply> parse_sasl_reply(std::string_view frame);

}  // namespace lockmark::zookeeper
