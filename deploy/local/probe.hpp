// Readiness probes: a query to a server, and the judgement of its answer.
//
// A probe is bytes to send and a judge of the bytes received; the judges know no socket. A port
// that merely accepts connections is no answer: Redis accepts while it loads, ZooKeeper while it
// has no quorum, and a stopped process accepts for ever.
#pragma once

#include <string>
#include <string_view>

#include "harness/base/time/clock.hpp"

namespace lockmark::local {

enum class verdict {
  ready,    // the server serves
  more,     // the answer is incomplete so far
  not_yet,  // it answers, but is not ready to serve
};

struct probe {
  std::string question;  // empty if the server speaks first
  verdict (*judge)(std::string_view answer) = nullptr;
  // If set, the probe uses TLS, with ca.pem from this folder, and client.pem if it has one.
  std::string tls_folder{};
};

probe redis_probe();  // PING; ready at PONG

// The answer itself: empty if it was not complete within time_limit, or the server was not ready.
std::string answer_of(const probe& ask, int port, duration time_limit);

// Asks once over a new connection to 127.0.0.1:port; true if the judge said ready within
// time_limit.
bool answers(const probe& ask, int port, duration time_limit);

}  // namespace lockmark::local
