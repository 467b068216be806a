#include "harness/engine/agents/join_probe.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <memory>
#include <new>

#include "harness/base/async/stream.hpp"
#include "harness/engine/agents/invitation.hpp"

namespace lockmark::agents {
namespace {

using tls_session = std::unique_ptr<SSL, decltype(&SSL_free)>;

// It works on buffers in memory and accepts any certificate.
tls_session new_session() {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  tls_session session(context ? SSL_new(context.get()) : nullptr, SSL_free);
  if (!session) throw std::bad_alloc();
  SSL_set_bio(session.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(session.get());
  return session;
}

std::string take_text(BIO* from) {
  std::string text(BIO_ctrl_pending(from), '\0');
  BIO_read(from, text.data(), static_cast<int>(text.size()));
  return text;
}

std::string pem_text(X509* certificate) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), BIO_free);
  if (!pem || PEM_write_bio_X509(pem.get(), certificate) != 1) throw std::bad_alloc();
  return take_text(pem.get());
}

bool is_same_certificate(X509* certificate, const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.c_str(), -1), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> other(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr), X509_free);
  return other && X509_cmp(certificate, other.get()) == 0;
}

// Runs the handshake until it succeeds or fails. The result is the connection's error, if any.
task<std::error_code> run_handshake(stream& server, SSL* session, time_point deadline) {
  std::array<char, 4096> buffer{};
  while (true) {
    ERR_clear_error();
    const int result = SSL_do_handshake(session);
    if (SSL_get_error(session, result) != SSL_ERROR_WANT_READ) co_return std::error_code{};
    const std::string request = take_text(SSL_get_wbio(session));
    const std::error_code error = co_await server.write_all(request, deadline);
    if (error) co_return error;
    const received reply = co_await server.read_some(buffer, deadline);
    if (reply.error) co_return reply.error;
    BIO_write(SSL_get_rbio(session), buffer.data(), static_cast<int>(reply.bytes));
  }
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
  if (!error) return "the server is not a lockmark coordinator; check the port";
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
  stream server(l);
  std::error_code error = co_await server.connect(coordinator.host, coordinator.port, deadline);
  if (error) co_return join_obstacle{connect_failure(error)};
  const tls_session session = new_session();
  error = co_await run_handshake(server, session.get(), deadline);
  X509* const shown = SSL_get0_peer_certificate(session.get());
  if (shown == nullptr) co_return join_obstacle{handshake_failure(error)};
  co_return check_certificate(shown, certificate);
}

}  // namespace lockmark::agents
