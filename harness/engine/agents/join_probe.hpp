// Finds out why an agent cannot connect to its coordinator. gRPC reports only that it cannot.
#pragma once

#include <string>

#include "harness/base/async/loop.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::agents {

struct join_obstacle {
  std::string cause;  // for the user
  // In PEM, if the server is a coordinator but not the one in the invitation.
  std::string other_certificate{};
};

// Connects and looks at the server's certificate. Sends nothing but a TLS handshake.
// `certificate` is the invitation's, in PEM.
task<join_obstacle> find_join_obstacle(loop& l, host_port coordinator, std::string certificate,
                                       time_point deadline);

}  // namespace lockmark::agents
