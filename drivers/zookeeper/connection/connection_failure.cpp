#include "drivers/zookeeper/connection/connection_failure.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include "harness/base/async/tls.hpp"

namespace lockmark::zookeeper {
namespace {

std::string remedy_for_tls(const tls_settings& settings, std::error_code error) {
  if (is_name_mismatch(error))
    return fmt::format(" (the certificate is not for {})", settings.server_name);
  switch (error.value()) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return "; set ca to the certificate of the authority that signed the server's";
    default: break;
  }
  const auto code = static_cast<unsigned long>(error.value());
  if (ERR_GET_LIB(code) != ERR_LIB_SSL) return "";
  if (ERR_GET_REASON(code) == SSL_R_WRONG_VERSION_NUMBER)
    return "; check that this is the server's secureClientPort";
  const bool is_alert_from_server = ERR_GET_REASON(code) >= SSL_AD_REASON_OFFSET;
  if (!is_alert_from_server) return "";
  return settings.cert.empty()
             ? "; the server may require a client certificate (the cert and key parameters)"
             : "; check that the server trusts the client certificate";
}

}  // namespace

bool is_hang_up(std::error_code error) {
  return error == asio::error::eof || error == std::errc::connection_reset ||
         error == std::errc::broken_pipe;
}

connection_failure explain_error(const server_address& server, std::error_code error) {
  if (!error) return {};
  if (is_hang_up(error)) return {std::string(closed_by_server)};
  if (error == std::errc::timed_out) return {std::string(silent_server)};
  if (error.category() != tls_category()) return {error.message()};
  return {error.message() + remedy_for_tls(server.tls->settings(), error), true};
}

}  // namespace lockmark::zookeeper
