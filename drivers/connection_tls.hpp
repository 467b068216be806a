// Combines the TLS parameters of a connection string. Each parameter narrows the range of
// acceptable levels, so their order does not matter and none can cancel another.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "drivers/connection_syntax.hpp"

namespace lockmark::connection_string {

enum class tls_level : std::uint8_t { disable, prefer, require, verify_ca, verify_full };

// The value of sslmode for a level.
std::string_view sslmode_name(tls_level level);

class tls_request {
 public:
  // `source` is the parameter or scheme that sets the limit. Throw usage_error, naming both
  // sources, if no level remains.
  void at_least(tls_level level, const std::string& source);
  void at_most(tls_level level, const std::string& source);
  // For clients that verify only on request. Otherwise TLS means the highest acceptable level.
  void verify_only_on_request() { lenient_ = true; }

  // Applies a parameter that selects TLS or verification; false for any other parameter.
  bool read(const parameter& p);
  void read_mode(const parameter& p);

  // Whether a parameter has turned TLS on or off.
  bool is_decided() const { return least_ > tls_level::disable || most_ == tls_level::disable; }
  // The parameter that relaxes verification or turns TLS off; empty if there is none.
  const std::string& limited_by() const { return most_source_; }
  tls_level level(bool has_ca) const;

 private:
  void check() const;
  void read_switch(const parameter& p);
  void read_verification(const parameter& p, bool wanted, tls_level level);

  tls_level least_ = tls_level::disable;
  tls_level most_ = tls_level::verify_full;
  std::string least_source_;
  std::string most_source_;
  bool lenient_ = false;
  bool strict_ = false;  // verify if TLS is on; overrides lenient_
};

}  // namespace lockmark::connection_string
