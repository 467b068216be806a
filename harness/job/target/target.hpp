// Target URLs, which locate the servers, as typed values.
//
//   SCHEME://[user:pass@]h1,h2,h3[:port][/path]   on the network; parts of a scheme: scheme.hpp
//   SCHEME:   SCHEME:NAME   SCHEME:COMMAND        the command's words, separated by blanks
//
// Network forms may end in "?name=value&name=value" with a scheme's client parameters and:
//   password-env, password-file   source of the password if it is not in the URL
//   sentinel-user, sentinel-password[-env|-file]   of the sentinels themselves
//   tls=yes, ca, cert, key (files in PEM), verify=no, server-name
//   key-password[-env|-file]      the passphrase of an encrypted key
//   sslmode=disable|prefer|require|verify-ca|verify-full   the same in libpq's words
//   nat=h1:p1>h2:p2,...           servers announce h1:p1; clients reach it at h2:p2
//   writers=one|all               Galera: instances share one node or spread over all
//
// Parts are percent-decoded; IPv6 addresses are in brackets. Opens no connection and reads nothing
// but a secret's file or variable. RFC 3986, with its one host made a list.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/host_port.hpp"
#include "harness/base/process/password_source.hpp"
#include "harness/job/values/problem.hpp"

namespace lockmark::config {

struct tls_access {
  bool on = false;
  bool verify = true;  // the server's certificate and name
  std::string ca;      // empty: the system's
  std::string cert;    // of the client; empty: none
  std::string key;
  std::string server_name;  // expected of the certificate; empty: the host
  // With `verify`: false checks the certificate chain but not the name (sslmode=verify-ca).
  bool verify_name = true;
  // Without `on`: use TLS, unverified, if the server offers it (sslmode=prefer). SQL servers only.
  bool preferred = false;
  // The URL chooses a TLS mode, even if that mode is "off", so environment defaults do not apply.
  bool explicit_mode = false;
  std::string key_password{};  // the passphrase of an encrypted `key`

  bool operator==(const tls_access&) const = default;
};

struct target {
  std::string scheme;
  std::string user;
  std::string password;          // already read from the source that the query names
  std::vector<host_port> hosts;  // none if not on the network
  // Without the leading slash, except for ZooKeeper's chroot, which has it ("/a/b" or ""): Redis's
  // database number, Sentinel's master, MySQL's database, the name of a local server, a command.
  std::string path;
  std::map<std::string, std::string> query;  // as written; the members below are read from it
  std::string sentinel_user{};
  std::string sentinel_password{};
  tls_access tls{};
  std::map<host_port, host_port> nat{};  // keyed by the addresses that servers announce
  // Parameters that the driver passes to its client library unchanged (libpq's `options`,
  // `channel_binding`, `sslcrl`, ...).
  std::map<std::string, std::string> client_parameters{};
  // For current_password() in harness/base/async/credentials.hpp.
  password_source password_from{};
  password_source sentinel_password_from{};

  // The address at which `h` is reached from here.
  const host_port& reached_at(const host_port& h) const {
    const auto other = nat.find(h);
    return other == nat.end() ? h : other->second;
  }

  // The URL with every port. "***" replaces the password, what the query calls a password or
  // secret, and any other part that contains the password; a command shows only its program. The
  // only form of a target that may be shown or stored.
  std::string redacted() const;

  bool operator==(const target&) const = default;
};

// The error quotes at most a known scheme: any other text could be part of a password that was not
// percent-encoded.
std::expected<target, problem> parse_target(std::string_view text);

// Fills in the members that the query of a network target sets: secrets kept elsewhere, TLS,
// translated addresses. The problem never quotes a value that may be a secret.
std::optional<problem> read_access(target& t);

}  // namespace lockmark::config
