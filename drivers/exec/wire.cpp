#include "drivers/exec/wire.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "drivers/backends.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/url_text.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::exec {
namespace {

using json = nlohmann::json;

json server_of(const config::target& t) {
  json addresses = json::array();
  for (const auto& h : t.hosts) addresses.push_back(to_string(h));
  json nat = json::object();
  for (const auto& [from, to] : t.nat) nat[to_string(from)] = to_string(to);
  json names = json::object();
  for (const auto& [proxy, behind] : config::proxied_servers(t)) {
    names[to_string(proxy)] = config::certificate_name(t, proxy);
  }
  json server{{"scheme", t.scheme},
              {"hosts", addresses},
              {"user", t.user},
              {"password", t.password},
              {"path", t.path},
              {"sentinel_user", t.sentinel_user},
              {"sentinel_password", t.sentinel_password},
              {"tls", t.tls.on},
              {"tls_verify", t.tls.verify},
              {"tls_ca", t.tls.ca},
              {"nat", nat}};
  if (!t.tls.server_name.empty()) server["tls_server_name"] = t.tls.server_name;
  if (t.tls.on && !names.empty()) server["tls_names"] = names;
  return server;
}

// In the order of operation.
constexpr std::array<std::string_view, 4> operation_names{"acquire", "renew", "release", "wipe"};

}  // namespace

std::int64_t whole_ms(duration d) {
  return std::chrono::ceil<std::chrono::milliseconds>(std::max(d, duration{})).count();
}

std::string_view name_of(operation op) {
  return operation_names[static_cast<std::size_t>(op)];
}

std::string hello_line(const greeting& g) {
  const json hello{{"op", "hello"},
                   {"protocol", protocol_version},
                   {"max_protocol", protocol_with_cycles},
                   {"accepts", json::array({"lost"})},
                   {"target", g.url},
                   {"server", server_of(g.server)},
                   {"lock", g.lock},
                   {"run", g.run},
                   {"keys", g.keys},
                   {"key_count", g.key_count},
                   {"prefix", g.prefix},
                   {"options", g.options},
                   {"instance", g.who.id},
                   {"clients", g.who.clients},
                   {"lease_ms", whole_ms(g.who.lease)},
                   {"session_ms", whole_ms(g.who.session_timeout)},
                   {"within_ms", whole_ms(g.within)}};
  return hello.dump(-1, ' ', true, json::error_handler_t::replace) + '\n';
}

std::string call_line(operation op, std::uint64_t id, const request& r, duration left,
                      duration more, const std::string& name, bool old_handle) {
  return fmt::format(
      R"({{"op":"{}","id":{},"key":{},"client":{},"lease_ms":{},"wait_ms":{},"grace_ms":{})"
      "{}{}{}}}\n",
      name_of(op), id, r.key, r.client, whole_ms(r.lease), whole_ms(left), whole_ms(more),
      name.empty() ? "" : R"(,"name":)" + json(name).dump(), r.shared ? R"(,"shared":true)" : "",
      old_handle ? R"(,"old_handle":true)" : "");
}

std::string wipe_line(std::uint64_t id, const std::vector<std::string>& names, duration left) {
  json line = json::parse(call_line(operation::wipe, id, request{}, left, duration{}));
  line["names"] = names;
  return line.dump() + '\n';
}

std::string cancel_line(std::uint64_t id, std::uint32_t client) {
  return json{{"op", "cancel"}, {"id", id}, {"client", client}}.dump() + '\n';
}

std::string close_line() {
  return "{\"op\":\"close\"}\n";
}

std::string key_prefix(std::string_view scheme, std::string_view run, std::string_view prefix) {
  if (backends::of<&backend::keys_are_paths>(scheme)) {
    const bool is_path = prefix.starts_with('/');
    return fmt::format("{}{}{}lockmark/{}/", is_path ? "" : "/", prefix,
                       is_path && !prefix.ends_with('/') ? "/" : "", run);
  }
  const char separator = backends::of<&backend::key_separator>(scheme);
  if (separator != '\0') return fmt::format("{0}lockmark{1}{2}{1}", prefix, separator, run);
  // Valid in URLs, file names and Kubernetes names. drivers/framing/bursts.cpp looks for it.
  if (scheme == "tcp") return fmt::format("{}lockmark-{}-", prefix, run);
  return std::string(prefix);
}

std::vector<std::string> secrets_in(const std::string& url, const config::target& server) {
  std::vector<std::string> all;
  std::vector<std::string> passwords{server.password, server.sentinel_password,
                                     server.tls.key_password};
  for (const auto& [name, value] : server.query) {
    const auto written = url.find(name + '=');
    if (!names_a_secret(name) || value.empty() || written == url.npos) continue;
    const std::size_t from = written + name.size() + 1;
    all.push_back(url.substr(from, url.find('&', from) - from));
    passwords.push_back(value);
  }
  for (const std::string& plain : passwords) {
    if (plain.empty()) continue;
    const std::string in_json = json(plain).dump(-1, ' ', true, json::error_handler_t::replace);
    all.push_back(in_json.substr(1, in_json.size() - 2));
    all.push_back(plain);
    const std::string encoded = percent_encoded(plain);
    if (encoded != plain && url.find(encoded) == url.npos) all.push_back(encoded);
  }
  // As written in the URL, percent-encoded: from the login's first colon to its end.
  const auto login = url.find("://");
  if (server.password.empty() || login == url.npos) return all;
  const auto rest = std::string_view{url}.substr(login + 3);
  const auto at = rest.substr(0, rest.find_first_of("/?")).rfind('@');
  const auto colon = rest.find(':');
  if (at != rest.npos && colon < at) all.emplace_back(rest.substr(colon + 1, at - colon - 1));
  return all;
}

duration pipe_of(duration whole, const std::optional<call_stamps>& at) {
  return at ? std::max(whole - at->inside(), duration{}) : duration{};
}

features feature_named(std::string_view name) {
  for (const auto& [bit, known] : feature_names) {
    if (known == name) return bit;
  }
  return {};
}

}  // namespace lockmark::exec
