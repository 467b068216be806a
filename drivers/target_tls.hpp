// Turns the TLS parameters of a target into the context that a `transport` needs.
#pragma once

#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "harness/base/async/tls.hpp"
#include "harness/base/errors.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark {

// Reads a target's certificates and key; null if it does not use TLS. Throws usage_error. See
// tls_settings for the other parameters.
inline std::shared_ptr<const tls_context> load_tls(const config::tls_access& tls,
                                                   std::map<host_port, host_port> proxied = {},
                                                   std::string protocol = {}) {
  if (!tls.on) return nullptr;
  try {
    return std::make_shared<tls_context>(tls_settings{.ca = tls.ca,
                                                      .cert = tls.cert,
                                                      .key = tls.key,
                                                      .verify = tls.verify,
                                                      .server_name = tls.server_name,
                                                      .protocol = std::move(protocol),
                                                      .verify_name = tls.verify_name,
                                                      .key_password = tls.key_password,
                                                      .proxied = std::move(proxied)});
  } catch (const std::runtime_error& wrong) {
    throw usage_error("{}", wrong.what());
  }
}

}  // namespace lockmark
