// The servers' addresses and login: a target's URL, as this backend needs it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/target/target.hpp"

namespace lockmark {
class tls_context;
}

namespace lockmark::zookeeper {

// The address to connect to, and the identity that the server there must prove.
struct server_address : host_port {
  std::shared_ptr<const tls_context> tls{};  // null: plain text
  std::string sasl_host{};                   // the host part of its Kerberos principal
};

enum class sasl_mechanism : std::uint8_t { none, digest_md5, gssapi };

// The registered name: "DIGEST-MD5" or "GSSAPI".
const char* name_of(sasl_mechanism mechanism);

struct servers {
  std::vector<server_address> hosts;  // at least one
  std::string chroot;                 // "" or "/a/b", never ends in '/'
  // For SASL DIGEST-MD5, or without SASL for ZooKeeper's own `digest` scheme. May be empty.
  std::string user;
  std::string password;  // when the URL was read; see current_password()
  password_source password_from;
  sasl_mechanism sasl = sasl_mechanism::none;
  std::string sasl_service;

  bool uses_tls() const { return hosts.front().tls != nullptr; }
  bool uses_sasl() const { return sasl != sasl_mechanism::none; }
  // Sessions pass through a relay (relay.hpp).
  bool needs_relay() const { return uses_tls() || uses_sasl(); }

  // "h1:2181,[::1]:2182"
  std::string host_list() const;

  // The name in error sentences, without the login.
  std::string name() const;
};

// Reads "zookeeper://[user:password@]h1,h2:2182[/chroot][?parameters]" and the TLS files that it
// names. Throws usage_error with a sentence that quotes no password.
servers servers_at(std::string_view url);

}  // namespace lockmark::zookeeper
