#include "drivers/connection_tls.hpp"

#include <algorithm>
#include <array>

#include "harness/base/errors.hpp"

namespace lockmark::connection_string {

std::string_view sslmode_name(tls_level level) {
  constexpr std::array<std::string_view, 5> names{"disable", "prefer", "require", "verify-ca",
                                                  "verify-full"};
  return names.at(static_cast<std::size_t>(level));
}

void tls_request::at_least(tls_level level, const std::string& source) {
  if (level <= least_) return;
  least_ = level;
  least_source_ = source;
  check();
}

void tls_request::at_most(tls_level level, const std::string& source) {
  if (level >= most_) return;
  most_ = level;
  most_source_ = source;
  check();
}

void tls_request::check() const {
  if (least_ <= most_) return;
  throw usage_error("has contradictory TLS settings, {} and {}; remove one of them", least_source_,
                    most_source_);
}

void tls_request::read_mode(const parameter& p) {
  const parameter mode(p.value, "");
  const std::string source = p.name + "=" + p.value;
  if (mode.is("disable disabled none false")) {
    at_most(tls_level::disable, source);
  } else if (mode.is("allow prefer preferred")) {
    at_least(tls_level::prefer, source);
    at_most(tls_level::prefer, source);
  } else if (mode.is("trust noverify skipverify")) {
    at_least(tls_level::require, source);
    at_most(tls_level::require, source);
  } else if (mode.is("require required verifyca")) {
    at_least(mode.is("verifyca") ? tls_level::verify_ca : tls_level::require, source);
    verify_only_on_request();
  } else if (mode.is("verifyfull verifyidentity true")) {
    at_least(tls_level::verify_full, source);
  } else {
    throw usage_error(
        "has an unsupported value for {}; use sslmode=disable, prefer, require, verify-ca or "
        "verify-full, and ca=FILE for a private CA",
        p.name);
  }
}

void tls_request::read_switch(const parameter& p) {
  if (p.value_is("true yes on 1")) {
    at_least(tls_level::require, p.name + "=" + p.value);
  } else if (p.value_is("false no off 0")) {
    at_most(tls_level::disable, p.name + "=" + p.value);
  } else if (p.value_is(
                 R"({"rejectunauthorized":true} {"rejectunauthorized":false})")) {  // Node.js
    at_least(tls_level::require, p.name);
    read_verification(p, p.value_is("*true}"), tls_level::verify_full);
  } else {
    read_mode(p);
  }
}

void tls_request::read_verification(const parameter& p, bool wanted, tls_level level) {
  if (wanted) {
    at_least(level, p.name + "=" + p.value);
  } else {
    at_most(tls_level::require, p.name + "=" + p.value);
  }
}

bool tls_request::read(const parameter& p) {
  const std::string source = p.name + "=" + p.value;
  if (p.is("sslmode")) {
    read_mode(p);
  } else if (p.is("tls ssl usessl usetls encrypt")) {
    read_switch(p);
  } else if (p.is("requiressl")) {
    if (p.enabled()) at_least(tls_level::require, source);
    lenient_ = lenient_ || p.enabled();
  } else if (p.is("ssldisabled")) {
    if (p.enabled()) at_most(tls_level::disable, source);
  } else if (p.is("verify sslverify sslverifyservercert rejectunauthorized")) {
    read_verification(p, p.enabled(), tls_level::verify_ca);
    strict_ = true;
  } else if (p.is("verifyservercertificate sslverifycert")) {
    read_verification(p, p.enabled(), tls_level::verify_ca);
  } else if (p.is("trustservercertificate skipverify insecureskipverify insecureskiptlsverify")) {
    if (p.enabled()) at_most(tls_level::require, source);
    strict_ = true;
  } else if (p.is("sslcheckhostname sslverifyidentity")) {
    p.enabled() ? at_least(tls_level::verify_full, source) : at_most(tls_level::verify_ca, source);
  } else if (p.is("disablesslhostnameverification")) {
    if (p.enabled()) at_most(tls_level::verify_ca, source);
  } else if (p.is("sslcertreqs") &&
             p.value_is("none optional required cert_none cert_optional cert_required")) {
    read_verification(p, !p.value_is("*none"), tls_level::verify_ca);
  } else if (p.is("verifypeer") && p.value_is("none ca full")) {
    read_verification(p, !p.value_is("none"),
                      p.value_is("ca") ? tls_level::verify_ca : tls_level::verify_full);
    verify_only_on_request();
  } else if (p.is("sslaccept") && p.value_is("strict accept_invalid_certs")) {
    at_least(tls_level::require, source);
    read_verification(p, p.value_is("strict"), tls_level::verify_full);
  } else {
    return false;
  }
  return true;
}

tls_level tls_request::level(bool has_ca) const {
  if (least_ < tls_level::require) return least_;
  if (strict_ || !lenient_) return most_;
  // Naming a CA is a request to verify the chain.
  return has_ca ? std::clamp(tls_level::verify_ca, least_, most_) : least_;
}

}  // namespace lockmark::connection_string
