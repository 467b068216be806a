#include "harness/engine/agents/join_probe.hpp"

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <new>

#include "harness/base/async/tls.hpp"
#include "harness/engine/agents/invitation.hpp"

namespace lockmark::agents {
namespace {

std::string pem_text(X509* certificate) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), BIO_free);
  if (!pem || PEM_write_bio_X509(pem.get(), certificate) != 1) throw std::bad_alloc();
  char* text = nullptr;
  const long size = BIO_get_mem_data(pem.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

bool is_same_certificate(X509* certificate, const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.c_str(), -1), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> other(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr), X509_free);
  return other && X509_cmp(certificate, other.get()) == 0;
}

std::string connect_failure(std::error_code error) {
  if (error == std::errc::connection_refused) {
    return "connection refused; check the address, and that the coordinator is waiting for agents";
  }
  if (error == std::errc::timed_out) {
    return "the connection timed out; check the address, and that no firewall blocks the port";
  }
  return error.message();
}

std::string handshake_failure(std::error_code error) {
  if (!error || error.category() == tls_category() || error == std::errc::protocol_error) {
    return "the server is not a lockmark coordinator; check the port";
  }
  if (error == std::errc::timed_out) {
    return "the server accepted the connection but did not reply; it is stalled or is not a "
           "lockmark coordinator";
  }
  return "the server closed the connection; it is shutting down or is not a lockmark coordinator";
}

join_obstacle check_certificate(X509* shown, const std::string& expected) {
  if (X509_check_host(shown, coordinators_name, 0, 0, nullptr) != 1) {
    return {"the server's certificate is not that of a lockmark coordinator; check the port"};
  }
  if (!is_same_certificate(shown, expected)) {
    return {
        "its certificate does not match the invitation; use this coordinator's current "
        "invitation",
        pem_text(shown)};
  }
  return {"it has the right certificate, but has not accepted or refused this agent"};
}

}  // namespace

task<join_obstacle> find_join_obstacle(loop& l, host_port coordinator, std::string certificate,
                                       time_point deadline) {
  tls_settings any_certificate;
  any_certificate.verify = false;
  tls_stream server(l, std::make_shared<tls_context>(any_certificate));
  const auto error = co_await server.connect(coordinator.host, coordinator.port, deadline);
  if (server.session() == nullptr) co_return join_obstacle{connect_failure(error)};
  X509* const shown = SSL_get0_peer_certificate(server.session());
  if (shown == nullptr) co_return join_obstacle{handshake_failure(error)};
  co_return check_certificate(shown, certificate);
}

}  // namespace lockmark::agents
