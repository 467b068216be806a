// The members' addresses, the login and the certificates: a target's URL, as this backend needs it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/async/tls.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::etcd {

// The share of the free storage quota that one command may use, unless the URL has quota-percent.
inline constexpr double default_quota_share = 0.1;

struct servers {
  std::vector<host_port> hosts;  // at least one
  std::string user;                      // empty: nobody logs in
  std::string password;
  password_source password_from;
  std::shared_ptr<const tls_context> secure;  // for HTTP/2; null: plain
  std::shared_ptr<const tls_context> secure_http1;
  std::map<host_port, host_port> nat;  // for addresses that members advertise
  double quota_share = default_quota_share;

  // The name in error sentences, without the login: "etcd://h1:2379,h2:2379".
  std::string name() const;
};

// Reads "etcd://[user:password@]h1,h2:2379[?tls=yes...]", and the files of certificates. Throws
// usage_error with a sentence that quotes nothing that may be secret.
servers servers_at(std::string_view url);

// Only one host of the URL. If `address` is set, connections go to that address of the host.
servers one_server_at(std::string_view url, std::size_t host, const std::string& address);

// The server's name in an HTTP request.
std::string authority_of(const host_port& at);

}  // namespace lockmark::etcd
