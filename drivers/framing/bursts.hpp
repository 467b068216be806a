// Splits a connection of an unknown or encrypted protocol into requests and replies.
#pragma once

#include <cstdint>
#include <memory>

#include "harness/api/framing.hpp"

namespace lockmark::framing {

// A burst is what one side sends until the other side sends something, or until it pauses. A
// client's burst is a request, and the server's next burst is its reply. No byte is kept back. The
// text of a message has only its size and the names of lockmark's keys, so it never shows a login.
//
// `earlier_requests` is the number of requests that a parser has reported for this connection.
std::unique_ptr<framer> make_burst_framer(std::uint64_t earlier_requests = 0);

}  // namespace lockmark::framing
