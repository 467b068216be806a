#include "drivers/zookeeper/connection/sasl_client.hpp"

#include <fmt/format.h>
#include <sasl/sasl.h>

#include <array>
#include <cstring>
#include <mutex>
#include <vector>

#include "harness/base/process/process.hpp"

namespace lockmark::zookeeper {
namespace {

// The library stores all callbacks as one function type and casts them back by their id.
template <class Function>
sasl_callback_t sasl_callback(unsigned long id, Function* function, void* context) {
  return {id, reinterpret_cast<int (*)()>(reinterpret_cast<void (*)()>(function)), context};
}

int supply_name(void* user, int id, const char** result, unsigned* size) {
  // SASL_CB_USER asks for another identity to act as.
  *result = id == SASL_CB_AUTHNAME ? static_cast<const char*>(user) : "";
  if (size != nullptr) *size = static_cast<unsigned>(std::strlen(*result));
  return SASL_OK;
}

int supply_secret(sasl_conn_t* /*connection*/, void* secret, int /*id*/, sasl_secret_t** result) {
  *result = static_cast<sasl_secret_t*>(secret);
  return SASL_OK;
}

int supply_plugin_folder(void* folder, const char** result) {
  *result = static_cast<const char*>(folder);
  return SASL_OK;
}

// Otherwise the library writes to syslog.
int drop_sasl_log(void* /*context*/, int /*level*/, const char* /*message*/) {
  return SASL_OK;
}

int initialize_sasl() {
  sasl_set_mutex([]() -> void* { return new std::mutex; },
                 [](void* mutex) {
                   static_cast<std::mutex*>(mutex)->lock();
                   return 0;
                 },
                 [](void* mutex) {
                   static_cast<std::mutex*>(mutex)->unlock();
                   return 0;
                 },
                 [](void* mutex) { delete static_cast<std::mutex*>(mutex); });
  // The portable packages bring their own mechanisms.
  static std::string folder = find_helper("sasl_plugins").value_or("").string();
  const sasl_callback_t end{SASL_CB_LIST_END, nullptr, nullptr};
  static const std::array<sasl_callback_t, 3> callbacks{
      sasl_callback(SASL_CB_LOG, drop_sasl_log, nullptr),
      folder.empty() ? end : sasl_callback(SASL_CB_GETPATH, supply_plugin_folder, folder.data()),
      end};
  return sasl_client_init(callbacks.data());
}

// Removes the library's generic prefixes, such as "SASL(-1): generic failure: GSSAPI Error: ...".
std::string_view specific_part(std::string_view detail) {
  const auto open = detail.find(" (");
  if (detail.find("GSSAPI Error") != detail.npos && open != detail.npos && detail.ends_with(')'))
    return detail.substr(open + 2, detail.size() - open - 3);
  const auto colon = detail.find("): ");
  return colon == detail.npos ? detail : detail.substr(colon + 3);
}

}  // namespace

struct sasl_client::state {
  std::string user;
  std::vector<sasl_secret_t> secret;  // one secret, followed by room for its bytes
  std::array<sasl_callback_t, 4> callbacks{};
  sasl_conn_t* connection = nullptr;
};

sasl_client::sasl_client(const servers& where, const server_address& server,
                         const std::string& password)
    : mechanism_(where.sasl),
      service_(where.sasl_service),
      host_(server.sasl_host),
      state_(std::make_unique<state>()) {
  state& s = *state_;
  s.user = where.user;
  s.secret.resize(2 + password.size() / sizeof(sasl_secret_t));
  s.secret.front().len = password.size();
  password.copy(reinterpret_cast<char*>(s.secret.data()) + offsetof(sasl_secret_t, data),
                password.size());
  s.callbacks = {sasl_callback(SASL_CB_USER, supply_name, s.user.data()),
                 sasl_callback(SASL_CB_AUTHNAME, supply_name, s.user.data()),
                 sasl_callback(SASL_CB_PASS, supply_secret, s.secret.data()),
                 sasl_callback_t{SASL_CB_LIST_END, nullptr, nullptr}};
}

sasl_client::~sasl_client() {
  if (state_->connection != nullptr) sasl_dispose(&state_->connection);
}

void sasl_client::start() {
  static const int initialized = initialize_sasl();
  state& s = *state_;
  int result = initialized;
  if (result == SASL_OK) {
    result = sasl_client_new(service_.c_str(), host_.c_str(), nullptr, nullptr, s.callbacks.data(),
                             SASL_SUCCESS_DATA, &s.connection);
  }
  const sasl_security_properties_t no_security_layer{};
  if (result == SASL_OK) result = sasl_setprop(s.connection, SASL_SEC_PROPS, &no_security_layer);
  const char* token = nullptr;
  unsigned size = 0;
  if (result == SASL_OK)
    result = sasl_client_start(s.connection, name_of(mechanism_), nullptr, &token, &size, nullptr);
  // The library offers to resume an earlier DIGEST-MD5 login, which Java servers treat as an error.
  take(result, token, mechanism_ == sasl_mechanism::digest_md5 ? 0 : size);
}

void sasl_client::answer(std::string_view challenge) {
  const std::string terminated(challenge);
  const char* token = nullptr;
  unsigned size = 0;
  const int result =
      sasl_client_step(state_->connection, terminated.c_str(),
                       static_cast<unsigned>(terminated.size()), nullptr, &token, &size);
  take(result, token, size);
}

void sasl_client::take(int result, const char* token, unsigned size) {
  is_complete_ = result == SASL_OK;
  if (result == SASL_OK || result == SASL_CONTINUE) {
    token_ = token == nullptr ? std::string() : std::string(token, size);
    return;
  }
  const bool is_kerberos = mechanism_ == sasl_mechanism::gssapi;
  const std::string_view detail =
      specific_part(state_->connection == nullptr ? sasl_errstring(result, nullptr, nullptr)
                                                  : sasl_errdetail(state_->connection));
  if (result == SASL_NOMECH) {
    error_ = fmt::format("the Cyrus SASL plugin for {} is missing; on Debian, install {}",
                         name_of(mechanism_),
                         is_kerberos ? "libsasl2-modules-gssapi-mit" : "libsasl2-modules");
  } else if (is_kerberos) {
    error_ = fmt::format(
        "the Kerberos login to {}/{} failed: {}. Get a ticket with kinit or set "
        "KRB5_CLIENT_KTNAME, and set sasl-service or sasl-host if the server has another principal",
        service_, host_, detail);
  } else {
    error_ = fmt::format("the SASL DIGEST-MD5 login failed: {}", detail);
  }
}

std::string sasl_client::rejection() const {
  if (mechanism_ == sasl_mechanism::digest_md5) {
    return "the server rejected the SASL DIGEST-MD5 login; check the user and the password, and "
           "that the server's JAAS file uses DigestLoginModule";
  }
  return fmt::format(
      "the server rejected the Kerberos login; check that its JAAS file uses Krb5LoginModule with "
      "the principal {}/{}, and that the clocks agree",
      service_, host_);
}

}  // namespace lockmark::zookeeper
