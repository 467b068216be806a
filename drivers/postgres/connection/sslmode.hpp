// The TLS settings of a target as libpq's sslmode.
#pragma once

#include <string>

#include "harness/job/target/target.hpp"

namespace lockmark::postgres {

// Empty if the target does not choose a mode.
inline std::string chosen_sslmode(const config::tls_access& tls) {
  if (!tls.on) {
    if (tls.preferred) return "prefer";
    return tls.explicit_mode ? "disable" : "";
  }
  if (!tls.verify) return "require";
  return tls.verify_name ? "verify-full" : "verify-ca";
}

}  // namespace lockmark::postgres
