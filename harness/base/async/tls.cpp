#include "harness/base/async/tls.hpp"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <fstream>
#include <mutex>
#include <new>
#include <stdexcept>
#include <utility>

#include "harness/base/async/client_key.hpp"

namespace lockmark {
namespace {

// Codes below this are X509 verification errors; above, errors of OpenSSL's queue.
constexpr int first_queued = 1 << 16;
constexpr int closed_early = first_queued - 1;  // our own

class category final : public std::error_category {
 public:
  const char* name() const noexcept override { return "tls"; }
  std::string message(int code) const override {
    if (code == closed_early) {
      return "the server closed the connection after the TLS handshake; it may require a client "
             "certificate (the cert and key parameters)";
    }
    if (code < first_queued) {
      const bool has_other_name = is_name_mismatch({code, *this});
      return fmt::format("certificate verify failed: {}{}", X509_verify_cert_error_string(code),
                         has_other_name ? fmt::format("; {}", other_name_advice) : "");
    }
    const char* const reason = ERR_reason_error_string(static_cast<unsigned long>(code));
    return fmt::format("TLS failed: {}", reason == nullptr ? "unknown reason" : reason);
  }
};

// Why the last call failed; for a file that cannot be opened, the system's error.
std::string reason() {
  const unsigned long first = ERR_peek_error();
  if (ERR_SYSTEM_ERROR(first)) return std::system_category().message(ERR_GET_REASON(first));
  const char* const text = ERR_reason_error_string(first);
  return text == nullptr ? "unknown reason" : text;
}

void read_authorities(ssl_ctx_st* context, const std::string& file) {
  if (file.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (SSL_CTX_load_verify_locations(context, file.c_str(), nullptr) != 1) {
    throw std::runtime_error(
        fmt::format("the CA certificates in {} cannot be read: {}", file, reason()));
  }
}

int supply_passphrase(char* buffer, int size, int /*for_writing*/, void* data) {
  if (data == nullptr) return -1;
  return static_cast<int>(
      static_cast<std::string*>(data)->copy(buffer, static_cast<std::size_t>(size)));
}

void read_own_certificate(ssl_ctx_st* context, const tls_settings& s) {
  if (s.cert.empty()) return;
  if (SSL_CTX_use_certificate_chain_file(context, s.cert.c_str()) != 1) {
    throw std::runtime_error(
        fmt::format("the client certificate {} cannot be read: {}", s.cert, reason()));
  }
  // Without this callback, OpenSSL would prompt for the passphrase on the terminal.
  std::string passphrase = s.key_password;
  SSL_CTX_set_default_passwd_cb(context, supply_passphrase);
  SSL_CTX_set_default_passwd_cb_userdata(context, &passphrase);
  const bool is_read = SSL_CTX_use_PrivateKey_file(context, s.key.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (is_read) return;
  const std::string why = reason();
  check_key_passphrase(s.key, s.key_password);
  throw std::runtime_error(fmt::format("the client key {} cannot be used: {}", s.key, why));
}

void offer_protocol(ssl_ctx_st* context, const std::string& name) {
  if (name.empty()) return;
  const std::string list = static_cast<char>(name.size()) + name;
  const auto* const bytes = reinterpret_cast<const unsigned char*>(list.data());
  if (SSL_CTX_set_alpn_protos(context, bytes, static_cast<unsigned>(list.size())) != 0) {
    throw std::bad_alloc();
  }
}

std::shared_ptr<ssl_ctx_st> make_context(const tls_settings& s) {
  std::shared_ptr<ssl_ctx_st> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) throw std::bad_alloc();
  ERR_clear_error();
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  // Thousands of connections, mostly idle.
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_verify(context.get(), s.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  if (s.verify) read_authorities(context.get(), s.ca);
  offer_protocol(context.get(), s.protocol);
  read_own_certificate(context.get(), s);
  return context;
}

// Contents are compared because two versions of a file can have the same size and timestamp.
// Reading them is much cheaper than parsing them. A pipe is not read a second time.
std::string file_contents(const tls_settings& s) {
  std::string all;
  for (const std::string& path : {s.ca, s.cert, s.key}) {
    std::error_code not_a_file;
    const auto size = std::filesystem::file_size(path, not_a_file);
    if (not_a_file) continue;
    std::string text(size, '\0');
    std::ifstream(path).read(text.data(), static_cast<std::streamsize>(size));
    all += text;
  }
  return all;
}

std::string expected_name(const tls_settings& s, const host_port& peer) {
  if (!s.server_name.empty()) return s.server_name;
  if (peer.is_unix_socket()) return "localhost";
  const auto server = s.proxied.find(peer);
  return server == s.proxied.end() ? peer.host : server->second.host;
}

}  // namespace

bool is_name_mismatch(std::error_code error) {
  return error.category() == tls_category() && (error.value() == X509_V_ERR_HOSTNAME_MISMATCH ||
                                                error.value() == X509_V_ERR_IP_ADDRESS_MISMATCH);
}

const std::error_category& tls_category() {
  static const category only;
  return only;
}

std::error_code closed_after_handshake() {
  return {closed_early, tls_category()};
}

struct tls_context::loaded {
  std::mutex mutex;
  std::string contents;
  std::shared_ptr<ssl_ctx_st> context;
};

tls_context::tls_context(tls_settings settings)
    : settings_(std::move(settings)), loaded_(std::make_unique<loaded>()) {
  loaded_->contents = file_contents(settings_);
  loaded_->context = make_context(settings_);
}

tls_context::~tls_context() = default;

std::shared_ptr<ssl_ctx_st> tls_context::current() const {
  const std::lock_guard lock(loaded_->mutex);
  std::string contents = file_contents(settings_);
  if (contents == loaded_->contents) return loaded_->context;
  loaded_->contents = std::move(contents);
  try {
    loaded_->context = make_context(settings_);
  } catch (const std::runtime_error&) {
    ERR_clear_error();
  }
  return loaded_->context;
}

void tls_stream::freed::operator()(ssl_st* s) const {
  SSL_free(s);
}

tls_stream::tls_stream(loop& l, std::shared_ptr<const tls_context> context)
    : raw_(l), context_(std::move(context)) {}

tls_stream::~tls_stream() = default;

std::error_code tls_stream::start(const host_port& peer) {
  ERR_clear_error();
  ssl_.reset(SSL_new(context_->current().get()));
  in_ = BIO_new(BIO_s_mem());
  out_ = BIO_new(BIO_s_mem());
  if (!ssl_ || in_ == nullptr || out_ == nullptr) throw std::bad_alloc();
  SSL_set_bio(ssl_.get(), in_, out_);
  SSL_set_connect_state(ssl_.get());
  unsent_.clear();
  encrypted_ = false;
  const std::string name = expected_name(context_->settings(), peer);
  const bool verify_name = context_->settings().verify_name;
  // A certificate lists an IP address as such, and SNI must not carry one.
  X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl_.get());
  const bool is_address = X509_VERIFY_PARAM_set1_ip_asc(expected, name.c_str()) == 1;
  if (!verify_name) X509_VERIFY_PARAM_set1_ip(expected, nullptr, 0);
  ERR_clear_error();
  if (is_address) return {};
  const bool named = (!verify_name || SSL_set1_host(ssl_.get(), name.c_str()) == 1) &&
                     SSL_set_tlsext_host_name(ssl_.get(), name.c_str()) == 1;
  return named ? std::error_code{} : failure(-1);
}

// The error of the call that returned `result`.
std::error_code tls_stream::failure(int result) const {
  if (SSL_get_error(ssl_.get(), result) == SSL_ERROR_ZERO_RETURN) return asio::error::eof;
  const long against = SSL_get_verify_result(ssl_.get());
  if (context_->settings().verify && against != X509_V_OK) {
    return {static_cast<int>(against), tls_category()};
  }
  const auto queued = static_cast<int>(ERR_peek_last_error());
  if (queued < first_queued) return std::make_error_code(std::errc::protocol_error);
  return {queued, tls_category()};
}

task<std::error_code> tls_stream::connect(std::string host, std::uint16_t port,
                                          time_point deadline) {
  std::error_code error = co_await raw_.connect(host, port, deadline);
  if (!error) error = start({host, port});
  if (!error) error = co_await shake_hands(deadline);
  if (error) close();
  co_return error;
}

task<std::error_code> tls_stream::shake_hands(time_point deadline) {
  while (true) {
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl_.get());
    const bool wants_more = SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_READ;
    const std::error_code wrong = result == 1 || wants_more ? std::error_code{} : failure(result);
    take_encrypted();  // including the alert that tells the server why
    std::error_code error = co_await raw_.write_all(unsent_, deadline);
    unsent_.clear();
    if (wrong) co_return wrong;
    if (error || result == 1) co_return error;
    error = co_await receive(deadline);
    if (error) co_return error;
  }
}

// Reads more encrypted bytes from the socket.
task<std::error_code> tls_stream::receive(time_point deadline) {
  const received got = co_await raw_.read_some(room_, deadline);
  if (got.bytes > 0) BIO_write(in_, room_.data(), static_cast<int>(got.bytes));
  co_return got.error;
}

void tls_stream::take_encrypted() {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out_, &bytes);
  if (size > 0) unsent_.append(bytes, static_cast<std::size_t>(size));
  (void)BIO_reset(out_);
}

std::error_code tls_stream::encrypt(std::string_view bytes) {
  ERR_clear_error();
  while (!bytes.empty()) {
    std::size_t written = 0;
    const int result = SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written);
    if (result != 1) return failure(result);
    bytes.remove_prefix(written);
  }
  take_encrypted();
  return {};
}

std::error_code tls_stream::send_now() {
  std::error_code error;
  const std::size_t sent = raw_.write_now(unsent_, error);
  unsent_.erase(0, sent);
  return error;
}

std::size_t tls_stream::write_now(std::string_view bytes, std::error_code& error) {
  error = encrypt(bytes);
  if (!error) error = send_now();
  encrypted_ = !unsent_.empty();
  return error || encrypted_ ? 0 : bytes.size();
}

task<std::error_code> tls_stream::write_all(std::string_view bytes, time_point deadline) {
  std::error_code error;
  if (!std::exchange(encrypted_, false)) error = encrypt(bytes);
  if (!error) error = co_await raw_.write_all(unsent_, deadline);
  unsent_.clear();
  co_return error;
}

task<received> tls_stream::read_some(std::span<char> room, time_point deadline) {
  received got;
  while (true) {
    ERR_clear_error();
    const int result = SSL_read_ex(ssl_.get(), room.data(), room.size(), &got.bytes);
    if (result == 1) co_return got;
    if (SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ) {
      got.error = failure(result);
      co_return got;
    }
    got.error = co_await receive(deadline);
    if (got.error) co_return got;
  }
}

}  // namespace lockmark
