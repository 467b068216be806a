// The contract between connection_string.cpp and each backend's connection_string.cpp, and the
// parameters that all backends share. Errors are thrown as in connection_syntax.hpp.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/connection_syntax.hpp"
#include "drivers/connection_tls.hpp"

namespace lockmark::connection_string {

// A target URL under construction.
struct draft {
  draft(std::string_view target_scheme, const parts& given);

  // Applies a parameter that means the same on every backend, or ignores it with a note if it is
  // one of the keys in `harmless` or only tunes a client. Refuses everything else.
  void read(const parameter& p, std::string_view harmless);
  // The hosts after the host, port and socket parameters. A port may still be 0.
  std::vector<host_port> servers() const;
  // Whether a certificate, key or server name is given.
  bool has_certificates() const;
  // Writes the TLS level into the query. `by_default` applies if no parameter has decided.
  void settle_tls(std::optional<tls_level> by_default = std::nullopt);
  // The parts of the target URL. Throws if a password has ended up in another value.
  config::url to_url() const;
  // The URL for a message, with "***" for secrets.
  std::string suggestion() const { return config::format_url(to_url(), false); }

  std::string scheme;
  std::string user;
  std::string password;
  std::vector<host_port> hosts;
  std::vector<host_port> host_parameters;  // replace `hosts`
  std::string socket;                      // replaces both
  std::string ports;                       // one for all hosts, or one for each
  std::string path;
  std::map<std::string, std::string> query;
  tls_request tls;
  std::vector<std::string> ignored;  // parameter names
  std::vector<std::string> notes;
};

// Stores the parameter's value; throws if `field` already has a different one.
void assign(std::string& field, const parameter& p);

// Replaces lockmark's TLS parameters with these. Those with an empty value are left out.
void replace_tls_parameters(config::url& url, const config::url_query& with);

// Whether the bytes begin a ClientHello.
inline bool starts_tls_handshake(std::string_view first_bytes) {
  return first_bytes.starts_with("\x16\x03");
}

// How to recognize and interpret the connection strings of one backend. Lists are globs for
// matches_any().
struct dialect {
  std::string_view schemes;
  // Evidence for a string without one of those schemes, strongest first.
  std::string_view ports;
  std::string_view socket_paths{};
  std::string_view keys{};  // in a name=value; list. Empty: no client uses such lists
  // Reads syntax that only this backend's clients use; nothing for other text. May be null.
  std::optional<parts> (*split_own_syntax)(std::string_view text) = nullptr;
  draft (*interpret)(const parts& given) = nullptr;
  // Rewrites a URL of library_url() in the terms of the backend's usual libraries. Null if those
  // take no URL.
  void (*adapt_url)(const config::target& server, config::url& url) = nullptr;
  // To see whether a library has understood that URL: what a server that offers TLS sends first,
  // and whether the client's first bytes ask for TLS.
  std::string_view tls_offer{};
  bool (*asks_for_tls)(std::string_view first_bytes) = starts_tls_handshake;
};

}  // namespace lockmark::connection_string
