// What the program gives to each command.
#pragma once

#include <string>
#include <vector>

#include "runner/jobs/catalogue.hpp"
#include "runner/servers/machine.hpp"

namespace lockmark::cli {

// Throws usage_error if the client reaches the server without the address that it is given.
using proxy_check = void (*)(const lock_kind& lock, const driver_setup& setup);

struct context {
  const catalogue& known;
  std::vector<std::string> arguments;  // the whole command line, with redacted targets
  proxy_check check_proxy_is_used = nullptr;
  machine* host = &this_machine();
};

}  // namespace lockmark::cli
