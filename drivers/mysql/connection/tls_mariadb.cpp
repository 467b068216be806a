#include "drivers/mysql/connection/tls_mariadb.hpp"

#include <fmt/core.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <new>
#include <string_view>
#include <utility>

#include "drivers/mysql/connection/library_version.hpp"

namespace lockmark::mysql {
namespace {

void set_switch(MYSQL& library, mysql_option option, bool is_on) {
  const my_bool value = is_on ? 1 : 0;
  mysql_options(&library, option, &value);
}

void set_files(MYSQL& library, const config::tls_access& tls) {
  if (!tls.ca.empty()) mysql_options(&library, MYSQL_OPT_SSL_CA, tls.ca.c_str());
  if (!tls.cert.empty()) mysql_options(&library, MYSQL_OPT_SSL_CERT, tls.cert.c_str());
  if (!tls.key.empty()) mysql_options(&library, MYSQL_OPT_SSL_KEY, tls.key.c_str());
  // Even an empty passphrase prevents a prompt.
  mysql_options(&library, MARIADB_OPT_TLS_PASSPHRASE, tls.key_password.c_str());
}

bool library_uses_same_openssl() {
  const char* name = nullptr;
  mariadb_get_infov(nullptr, MARIADB_TLS_LIBRARY, static_cast<void*>(&name));
  return name != nullptr && *name != '\0' &&
         std::string_view(OpenSSL_version(OPENSSL_VERSION)).starts_with(name);
}

X509_STORE* system_authorities() {
  static X509_STORE* const store = [] {
    X509_STORE* const loaded = X509_STORE_new();
    if (loaded == nullptr) throw std::bad_alloc();
    X509_STORE_set_default_paths(loaded);
    return loaded;
  }();
  return store;
}

}  // namespace

void mariadb_tls::configure(MYSQL& library, const config::tls_access& tls, std::string host,
                            bool is_required) {
  if (!tls.on && !tls.preferred) {
    // Version 3.4 verifies by default, which turns TLS on.
    set_switch(library, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, false);
    return;
  }
  check_mariadb_tls_version(mysql_get_client_version(), MARIADB_PACKAGE_VERSION_ID);
  library_ = &library;
  host_ = std::move(host);
  // Anyone can get a certificate from a public authority, so only its name proves anything.
  checks_name_ = tls.on && tls.verify && (tls.verify_name || tls.ca.empty());
  checks_chain_ = checks_name_ || !tls.ca.empty();
  set_switch(library, MYSQL_OPT_SSL_ENFORCE, true);  // despite its name, this only prefers TLS
  set_files(library, tls);
  // Without a CA file or folder, the library parses the system's bundle for every login, even if
  // it verifies nothing. It gets a folder without certificates, and adopt() does the rest.
  supplies_trust_ = tls.ca.empty() && library_uses_same_openssl();
  if (supplies_trust_) mysql_options(&library, MYSQL_OPT_SSL_CAPATH, "/dev/null");
  watch_sessions();
  set_checks(is_required);
}

void mariadb_tls::turn_off() {
  // Each of these files would turn TLS on again.
  for (const mysql_option file :
       {MYSQL_OPT_SSL_CA, MYSQL_OPT_SSL_CAPATH, MYSQL_OPT_SSL_CERT, MYSQL_OPT_SSL_KEY}) {
    mysql_options(library_, file, nullptr);
  }
  set_switch(*library_, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, false);
  set_switch(*library_, MYSQL_OPT_SSL_ENFORCE, false);
}

int mariadb_tls::step(const std::function<int()>& call, int happened) {
  const auto call_library = [this, call] {
    current_ = this;
    wanted_ = call();
    current_ = nullptr;
  };
  happened_ = happened;
  if (!thread_) {
    call_library();
  } else if (thread_->is_suspended()) {
    thread_->resume();
  } else {
    thread_->run(call_library);
  }
  if (wanted_ == 0) thread_.reset();
  return wanted_;
}

// The library does not expose its TLS session, but OpenSSL reports each session that it creates.
void mariadb_tls::watch_sessions() {
  CRYPTO_EX_new* const on_new_session = [](void* ssl, void*, CRYPTO_EX_DATA*, int, long, void*) {
    if (current_ != nullptr) current_->adopt(static_cast<SSL*>(ssl));
  };
  [[maybe_unused]] static const int registered_once =
      SSL_get_ex_new_index(0, nullptr, on_new_session, nullptr, nullptr);
}

void mariadb_tls::adopt(SSL* session) {
  session_ = session;
  if (!supplies_trust_) return;
  SSL_CTX* const context = SSL_get_SSL_CTX(session);  // the library makes one for each login
  if (checks_chain_) {
    SSL_CTX_set1_cert_store(context, system_authorities());
  } else {
    SSL_CTX_set_cert_verify_callback(context, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  }
}

#if MARIADB_PACKAGE_VERSION_ID < 3'04'03

// Version 3.3 checks the chain if it has a CA file, and also the name if verification is on. It
// requires TLS if verification is on or a fingerprint is set, and compares no empty fingerprint.
void mariadb_tls::set_checks(bool is_required) {
  set_switch(*library_, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, checks_name_);
  if (is_required && !checks_name_) mysql_options(library_, MARIADB_OPT_TLS_PEER_FP, "");

  // This version cannot suspend the handshake, but it lets the application do the waiting.
  int (*const wait)(my_socket, my_bool, int) = [](my_socket, my_bool to_read, int) {
    return current_ != nullptr && current_->wait_for(to_read != 0) ? 1 : 0;
  };
  mysql_optionsv(library_, MARIADB_OPT_IO_WAIT, wait);
  thread_ = std::make_unique<lockstep_thread>();
}

bool mariadb_tls::wait_for(bool to_read) {
  wanted_ = to_read ? MYSQL_WAIT_READ : MYSQL_WAIT_WRITE;
  thread_->suspend();
  return happened_ != MYSQL_WAIT_TIMEOUT;
}

#else

// Version 3.4 requires TLS if verification is on. Its own verification accepts any certificate from
// 127.0.0.1, and sends the login to a server with a self-signed one, so a callback replaces it.
void mariadb_tls::set_checks(bool is_required) {
  int (*const verify)(void*, unsigned) = [](void*, unsigned) {
    current_->rejection_ = current_->find_problem();
    const bool is_accepted = current_->rejection_.empty();
    // The library decides by this status whether the login may continue.
    current_->library_->net.tls_verify_status =
        is_accepted ? MARIADB_TLS_VERIFY_OK : MARIADB_TLS_VERIFY_ERROR;
    return is_accepted ? 0 : 1;
  };
  set_switch(*library_, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, is_required);
  mysql_optionsv(library_, MARIADB_OPT_TLS_VERIFICATION_CALLBACK, verify);
}

std::string mariadb_tls::find_problem() const {
  if (!checks_chain_) return "";
  if (session_ == nullptr) {
    return "cannot verify the certificate, because MariaDB Connector/C does not use the same "
           "OpenSSL library as lockmark";
  }
  X509* const certificate = SSL_get0_peer_certificate(session_);
  if (certificate == nullptr) return "the server sent no certificate";
  const long chain = SSL_get_verify_result(session_);
  if (chain != X509_V_OK) return X509_verify_cert_error_string(chain);
  const bool has_name = X509_check_host(certificate, host_.data(), host_.size(), 0, nullptr) == 1 ||
                        X509_check_ip_asc(certificate, host_.c_str(), 0) == 1;
  if (checks_name_ && !has_name) return fmt::format("the certificate is not for {}", host_);
  return "";
}

#endif

}  // namespace lockmark::mysql
