#include "drivers/postgres/connection/login_parameters.hpp"

#include <fmt/core.h>
#include <libpq-fe.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <new>

#include "drivers/postgres/connection/answer.hpp"
#include "drivers/postgres/connection/sslmode.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::postgres {
namespace {

using option_list = std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)>;

// Where Debian, Fedora and Alpine keep the certificates of public authorities: libpq has no word
// for them before version 16.
constexpr const char* public_authorities = "/etc/ssl/certs/ca-certificates.crt";

// Security variables that older versions of libpq ignore.
constexpr std::array<std::pair<const char*, const char*>, 3> recent_variables{{
    {"PGREQUIREAUTH", "require_auth"},
    {"PGSSLCERTMODE", "sslcertmode"},
    {"PGSSLNEGOTIATION", "sslnegotiation"},
}};

std::string or_empty(const char* text) {
  return text == nullptr ? "" : text;
}

std::string variable(const char* name) {
  return name == nullptr ? "" : or_empty(std::getenv(name));
}

// Overrides every variable but PGSERVICE, for which libpq has no neutral value.
login_parameters built_in_defaults() {
  const option_list options{PQconninfoParse("", nullptr), PQconninfoFree};
  if (!options) throw std::bad_alloc();
  login_parameters all;
  for (const PQconninfoOption* o = options.get(); o->keyword != nullptr; ++o) {
    const std::string_view keyword = o->keyword;
    if (o->envvar == nullptr || keyword.starts_with("service")) continue;
    if (o->compiled != nullptr || !variable(o->envvar).empty()) {
      all[o->keyword] = or_empty(o->compiled);
    }
  }
  for (const char* keyword : {"hostaddr", "sslrootcert", "sslcert", "sslcrl"}) all[keyword] = "";
  all["sslmode"] = all["gssencmode"] = "prefer";
  all["connect_timeout"] = "0";
  if (all.contains("require_auth")) all["require_auth"] = "!password";
  if (all.contains("sslcertmode")) all["sslcertmode"] = "allow";
  return all;
}

// PQconndefaults() would ignore an unreadable service file. The invalid value stops libpq after it
// has read the parameters and before it opens a socket.
login_parameters inherited_parameters(const config::target& t) {
  for (const auto& [name, keyword] : recent_variables) {
    if (variable(name).empty() || libpq_supports(keyword)) continue;
    throw usage_error("{} is set, but libpq {} cannot enforce it; unset it or upgrade libpq", name,
                      PQlibVersion() / 10000);
  }
  login_parameters probe{{"target_session_attrs", "invalid"}};
  if (!t.user.empty()) probe["user"] = t.user;
  const bool has_service = !variable("PGSERVICE").empty();
  const std::unique_ptr<PGconn, decltype(&PQfinish)> attempt{
      PQconnectStart(to_conninfo(probe).c_str()), PQfinish};
  const option_list options{PQconninfo(attempt.get()), PQconninfoFree};
  if (!options) throw std::bad_alloc();
  login_parameters all;
  for (const PQconninfoOption* o = options.get(); o->keyword != nullptr; ++o) {
    const std::string_view keyword = o->keyword;
    const std::string value = or_empty(o->val);
    const bool is_account = keyword == "user" || keyword == "dbname";  // default: the OS user
    const bool is_default = is_account ? !has_service : value == or_empty(o->compiled);
    if (!value.empty() && (!is_default || !variable(o->envvar).empty())) all[o->keyword] = value;
  }
  if (!all.contains("target_session_attrs")) {
    const std::string_view error = PQerrorMessage(attempt.get());
    throw usage_error("cannot read the PostgreSQL service (PGSERVICE, PGSERVICEFILE): {}",
                      quotable(error.substr(0, error.find('\n')), 300));
  }
  return all;
}

// As in libpq.
std::string default_sslmode(const login_parameters& all) {
  return found_in(all, "sslrootcert") == "system" ? "verify-full" : "prefer";
}

void resolve_tls(const config::target& t, login_parameters& all) {
  constexpr std::array<std::string_view, 6> modes{"disable", "allow",     "prefer",
                                                  "require", "verify-ca", "verify-full"};
  const std::string& mode = all.emplace("sslmode", default_sslmode(all)).first->second;
  if (std::ranges::find(modes, mode) == modes.end()) {
    throw usage_error("sslmode '{}' in PGSSLMODE or the service file is invalid; use one of {}",
                      quotable(mode), joined(modes));
  }
  std::string& root = all["sslrootcert"];
  if (root == "system" && mode != "verify-full" && mode != "disable") {
    throw usage_error("sslrootcert=system requires sslmode=verify-full, not {}", mode);
  }
  const std::string own_root = variable("HOME") + "/.postgresql/root.crt";
  const bool has_own_root = !t.query.contains("tls") && access(own_root.c_str(), F_OK) == 0;
  if (root == "system" || (root.empty() && mode.starts_with("verify") && !has_own_root)) {
    root = public_authorities;
  }
}

}  // namespace

login_parameters resolve_parameters(const config::target& t) {
  const auto environment = t.client_parameters.find("environment");
  const bool isolated = environment != t.client_parameters.end();
  if (isolated && environment->second != "ignore") {
    throw usage_error("target: the environment parameter accepts only the value 'ignore'");
  }
  login_parameters all = isolated ? built_in_defaults() : inherited_parameters(t);
  for (const auto& [keyword, value] : t.client_parameters) {
    if (keyword == "environment") continue;
    if (!libpq_supports(keyword)) {
      throw usage_error("target: libpq {} does not support the parameter {}",
                        PQlibVersion() / 10000, quotable(keyword));
    }
    all[keyword] = value;
  }
  const login_parameters chosen{{"user", t.user},          {"password", t.password},
                                {"dbname", t.path},        {"sslmode", chosen_sslmode(t.tls)},
                                {"sslrootcert", t.tls.ca}, {"sslcert", t.tls.cert},
                                {"sslkey", t.tls.key},     {"sslpassword", t.tls.key_password}};
  for (const auto& [keyword, value] : chosen) {
    if (!value.empty()) all[keyword] = value;
  }
  resolve_tls(t, all);
  all["target_session_attrs"] = "any";  // route finds the writable server
  all["client_encoding"] = "UTF8";
  all["application_name"] = "lockmark";
  return all;
}

login_parameters inherited_security(const config::target& t) {
  if (t.query.contains("environment")) return {};
  login_parameters all = resolve_parameters(t);
  login_parameters found;
  for (const char* keyword : {"channel_binding", "require_auth", "sslcertmode", "sslcrl",
                              "sslnegotiation", "ssl_min_protocol_version"}) {
    found[keyword] = all[keyword];
  }
  if (found["sslcertmode"] == "allow") found.erase("sslcertmode");
  if (all["gssencmode"] == "require") found["gssencmode"] = "require";
  if (const std::string& mode = all["sslmode"]; mode != "disable") {
    if (all["sslrootcert"] != public_authorities) found["ca"] = all["sslrootcert"];
    if (!all["sslcert"].empty() && !all["sslkey"].empty()) {
      found.insert({{"cert", all["sslcert"]}, {"key", all["sslkey"]}});
    }
    const bool has_files = !found["ca"].empty() || found.contains("cert");
    const bool is_default = mode == "allow" || mode == "prefer";
    if (!t.tls.explicit_mode && (has_files || !is_default)) {
      found["sslmode"] = is_default ? "prefer" : mode;
    }
  } else if (!t.tls.explicit_mode) {
    found["sslmode"] = mode;
  }
  std::erase_if(found, [&t](const auto& each) {
    return each.second.empty() || t.query.contains(each.first);
  });
  return found;
}

bool libpq_supports(const std::string& keyword) {
  return option_list{PQconninfoParse((keyword + "=''").c_str(), nullptr), PQconninfoFree} !=
         nullptr;
}

std::string to_conninfo(const login_parameters& parameters) {
  std::string text;
  for (const auto& [keyword, value] : parameters) {
    text += keyword + "='" + backslashed(value, "'\\") + "' ";
  }
  return text;
}

}  // namespace lockmark::postgres
