// The parameter proxy-for=PROXY>SERVER,... of a target, which lockmark adds when it replaces a
// server's address with that of one of its own proxies or relays. Certificates and Kerberos
// principals name the server, so a driver connects to the proxy but verifies the server's name.
#pragma once

#include <map>
#include <string>

#include "harness/job/target/target.hpp"

namespace lockmark::config {

inline constexpr const char* proxy_parameter = "proxy-for";

// The server behind each proxy. Empty if the target has no such parameter.
std::map<host_port, host_port> proxied_servers(const target& t);

// The server behind `address`, or `address` itself if it is not a proxy.
host_port server_behind(const target& t, const host_port& address);

// The name that the certificate presented at `address` must have.
std::string certificate_name(const target& t, const host_port& address);

}  // namespace lockmark::config
