// PostgreSQL connection strings. libpq parses its own URIs and keyword strings. The shared readers
// take the forms that it rejects: JDBC, R2DBC, SQLAlchemy, Rails, Prisma, pgx, Npgsql and PDO.
#include <fmt/core.h>
#include <libpq-fe.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

#include "drivers/connection_dialect.hpp"
#include "drivers/postgres/backend.hpp"
#include "drivers/postgres/connection/sslmode.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::connection_string {
namespace {

constexpr std::string_view postgres_harmless_keys =
    "fallbackapplicationname loadbalancehosts hostrecheckseconds m??protocolversion "
    "protocolversion assumeminserverversion *prepare* preferquerymode defaultqueryexecmode "
    "prefersimpleprotocol binary* forcebinary stringtype rewritebatchedinserts *fetchsize "
    "adaptivefetch* autosave cleanupsavepoints escapesyntaxcallmode unknownlength logger* loglevel "
    "logunclosedconnections logservererrordetail logparameters includeerrordetail* multiplexing "
    "noresetonclose connectionpruninginterval servercompatibilitymode pgbouncer supa "
    "uselibpqcompat minmessages advisorylocks statementlimit datestyle extrafloatdigits "
    "defaulttransactionisolation";

using conninfo = std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)>;

// Replaces the parts with libpq's reading of the text, if libpq accepts it. Its error message is
// not used, because it quotes the text.
void reread_with_libpq(parts& given, const std::string& text) {
  const conninfo options(PQconninfoParse(text.c_str(), nullptr), PQconninfoFree);
  if (!options) return;
  parts read{.scheme = given.scheme, .is_url = given.is_url};
  // libpq keeps only the last of several values, which may be the weakest.
  constexpr std::string_view protections = "ssl* require* channelbinding gssencmode";
  for (const parameter& p : given.parameters) {
    if (p.is(protections)) read.parameters.push_back(p);
  }
  for (const PQconninfoOption* o = options.get(); o->keyword != nullptr; ++o) {
    if (o->val == nullptr) continue;
    const parameter p(o->keyword, o->val);
    if (!p.is(protections)) read.parameters.push_back(p);
  }
  given = std::move(read);
}

std::optional<parts> split_postgres_syntax(std::string_view text) {
  const std::string scheme = url_scheme(text);
  if (matches_any("postgres postgresql", scheme)) {
    parts given = read_urls(text);
    // libpq would cut a password at its first '@', and drop all but one of SQLAlchemy's host=.
    const bool has_login = given.login_has_colon || !given.user.empty();
    if (std::ranges::count(text, '@') == (has_login ? 1 : 0) &&
        text.rfind("://") == scheme.size() &&
        std::ranges::count(given.parameters, "host", &parameter::key) <= 1) {
      reread_with_libpq(given, scheme + std::string(text.substr(scheme.size())));
    }
    return given;
  }
  constexpr std::string_view pdo = "pgsql:";
  std::string keywords(text);
  if (lower_case(text).starts_with(pdo) && pair_separator(text.substr(pdo.size())) != 0) {
    keywords.erase(0, pdo.size());
    std::ranges::replace(keywords, ';', ' ');  // as PDO does before it calls libpq
  } else if (pair_separator(text) != ' ') {
    return std::nullopt;
  }
  parts given{.scheme = "postgres", .parameters = split_pairs(keywords, ' ')};
  if (!given.has("host hostaddr dbname service")) {
    throw usage_error(
        "has no host, dbname or service; put the whole connection string in quotes, as in "
        "'host=HOST dbname=NAME'");
  }
  reread_with_libpq(given, keywords);
  return given;
}

// libpq's settings from a service file, the environment and its built-in socket directory. It
// resolves them only for a connection; the invalid target_session_attrs stops that connection
// before any socket is opened.
std::vector<parameter> libpq_defaults(const std::string& service) {
  const std::array<const char*, 3> names{"service", "target_session_attrs", nullptr};
  const std::array<const char*, 3> values{service.c_str(), "invalid", nullptr};
  const std::unique_ptr<PGconn, decltype(&PQfinish)> unopened(
      PQconnectStartParams(names.data(), values.data(), 0), PQfinish);
  const conninfo options(PQconninfo(unopened.get()), PQconninfoFree);
  std::vector<parameter> found;
  const char* const home = std::getenv("HOME");
  const std::string default_passfile = fmt::format("{}/.pgpass", home == nullptr ? "" : home);
  bool has_host = false;
  for (const PQconninfoOption* o = options.get(); o != nullptr && o->keyword != nullptr; ++o) {
    if (o->val == nullptr || (o->compiled != nullptr && std::string_view(o->val) == o->compiled))
      continue;
    const parameter p(o->keyword, o->val);
    if (p.is("passfile") && p.value == default_passfile) continue;
    if (p.is("sslcertmode") && p.value == "allow") continue;  // libpq 16 and later fill this in
    has_host = has_host || p.is("host hostaddr");
    found.push_back(p);
  }
  if (found.empty())
    throw usage_error(
        "needs a service that libpq cannot find or read; check service, PGSERVICE and "
        "pg_service.conf");
  if (!has_host) found.emplace_back("host", PQhost(unopened.get()));
  return found;
}

// Completes a keyword string, or a URI with a service or without a host, as libpq would.
parts with_libpq_defaults(parts given) {
  std::erase_if(given.parameters,
                [](const parameter& p) { return p.is("host port") && p.value.empty(); });
  const auto service = std::ranges::find(given.parameters, "service", &parameter::key);
  const std::string name = service == given.parameters.end() ? "" : service->value;
  const bool has_host = (!given.hosts.empty() && !given.hosts[0].host.empty()) ||
                        given.has("host hostaddr *sock*t unixsock");
  const bool empty = given.path.empty() && given.parameters.empty();
  if (name.empty() && (!given.scheme.starts_with("postg") || (given.is_url && has_host) || empty))
    return given;
  const parts stated = given;
  const bool uses_service = !name.empty() || std::getenv("PGSERVICE") != nullptr;
  std::string default_user;
  for (const parameter& p : libpq_defaults(name)) {
    if (p.is("user")) default_user = p.value;
    const bool overridden = stated.has(p.key) || (p.is("host hostaddr") && has_host) ||
                            (p.is("port") && !stated.hosts.empty() && stated.hosts[0].port != 0) ||
                            (p.is("user") && (!stated.user.empty() || stated.has("username"))) ||
                            (p.is("password") && !stated.password.empty()) ||
                            (p.is("dbname") && (!stated.path.empty() || stated.has("database")));
    // The database defaults to the user's name, which the string may override.
    const bool derived = p.is("dbname") && p.value == default_user && !uses_service &&
                         std::getenv("PGDATABASE") == nullptr;
    // The driver reads the rest of the environment itself.
    const bool wanted = uses_service ? !p.is("service* targetsessionattrs")
                                     : p.is("host hostaddr port user dbname");
    if (wanted && !overridden && !derived) given.parameters.push_back(p);
  }
  return given;
}

// The server splits `options` at unescaped white space.
std::string search_path_option(const parameter& p, const parts& given) {
  std::string schemas = p.value;
  // Prisma's schema is one case-sensitive name; the other parameters are lists in SQL syntax.
  if (p.is("schema") && !given.scheme.starts_with("r2dbc") && all_of(schemas, "_- ") &&
      (schemas != lower_case(schemas) || !all_of(schemas, "_"))) {
    schemas = fmt::format("\"{}\"", schemas);
  }
  return "-c search_path=" + backslashed(schemas, "\\ \t\n\v\f\r");
}

bool read_libpq_parameter(draft& d, parameter p) {
  if (p.is("kerberosservername kerberosservicename")) p.key = "krbsrvname";
  if (p.is("gssencryptionmode")) p.key = "gssencmode";
  if (p.is("channelbinding gssencmode sslnegotiation")) p.value = lower_case(p.value);
  for (const std::string_view name : postgres::libpq_url_parameters) {
    if (p.key != parameter(name, "").key) continue;
    if (!p.value.empty()) assign(d.query[std::string(name)], p);
    return true;
  }
  return false;
}

void read_postgres_parameter(draft& d, const parameter& p, const parts& given) {
  if (p.is("service")) return;
  if (p.is("ssl") && matches_any("postgres postgresql", given.scheme))
    d.tls.verify_only_on_request();
  // PgBouncer rejects search_path as a startup option, and "public" is on the default path.
  const bool default_schema = p.is("schema") && p.value == "public" && given.has("pgbouncer");
  if (default_schema || p.is("sslcompression") ||
      (p.is("sslfactory") && p.value_is("*.libpqfactory"))) {
    d.ignored.push_back(p.name);
  } else if (p.is("options currentschema schema searchpath schemasearchpath")) {
    if (p.value.empty()) return;
    std::string& options = d.query["options"];
    if (!options.empty()) options += ' ';
    options += p.is("options") ? p.value : search_path_option(p, given);
  } else if (p.is("targetsessionattrs targetsessionattributes targetservertype")) {
    if (p.value_is("read*only standby secondary slave")) {
      throw usage_error("selects a read-only server with {}, but locks need the primary", p.name);
    }
    d.ignored.push_back(p.name);
  } else if (p.is("sslrootcert") && p.value == "system") {
    d.tls.at_least(tls_level::verify_full, "sslrootcert=system");
  } else if (p.is("sslfactory") && p.value_is("*.nonvalidatingfactory")) {
    d.tls.at_most(tls_level::require, "sslfactory");
  } else if (p.name == "sslcert" && given.is_url && !given.has("sslkey key sslrootcert ca")) {
    d.read({"sslrootcert", p.value}, "");
    if (!p.value.empty())
      d.notes.emplace_back("using sslcert as the CA certificate, as Prisma does");
  } else if (p.is("hostaddr") && d.hosts.empty() && !given.has("host")) {
    d.hosts = split_hosts(p.value);
  } else if (!read_libpq_parameter(d, p)) {
    d.read(p, postgres_harmless_keys);
  }
}

// libpq takes a socket's directory and a port instead of its file.
void split_socket_files(draft& d) {
  constexpr std::string_view file = "/.s.PGSQL.";
  d.host_parameters = d.servers();
  d.socket.clear();
  for (host_port& h : d.host_parameters) {
    const auto at = h.host.rfind(file);
    if (at == h.host.npos) continue;
    h.port = port_number(h.host.substr(at + file.size()));
    h.host.resize(std::max<std::size_t>(at, 1));
  }
}

draft interpret_postgres(const parts& stated) {
  const parts given = with_libpq_defaults(stated);
  draft d("postgres", given);
  for (const parameter& p : given.parameters) read_postgres_parameter(d, p, given);
  split_socket_files(d);
  // A mode in the URL overrides the environment, so a mode that is only implied must not be weaker.
  if (!d.tls.is_decided() && !given.has("service environment")) {
    for (const parameter& p : libpq_defaults("")) {
      if (p.is("sslmode")) d.tls.read_mode({"PGSSLMODE", p.value});
    }
  }
  // The driver gives lockmark's own URLs libpq's default, so they need no parameter.
  const bool own_url =
      given.is_url && (given.scheme.empty() || matches_any("postgres postgresql", given.scheme));
  d.settle_tls(own_url ? std::nullopt : std::optional(tls_level::prefer));
  return d;
}

void adapt_postgres_url(const config::target& server, config::url& url) {
  const config::tls_access& tls = server.tls;
  std::erase_if(url.query, [](const auto& parameter) { return parameter.first == "environment"; });
  replace_tls_parameters(url, {{"sslmode", postgres::chosen_sslmode(tls)},
                               {"sslrootcert", tls.ca},
                               {"sslcert", tls.cert},
                               {"sslkey", tls.key},
                               {"sslpassword", tls.key_password}});
}

// SSLRequest or GSSENCRequest, which have a length of 8 and a code that starts with 1234.
bool asks_postgres_for_tls(std::string_view first_bytes) {
  using namespace std::string_view_literals;
  return first_bytes.starts_with("\0\0\0\x08\x04\xd2"sv) || starts_tls_handshake(first_bytes);
}

}  // namespace

dialect postgres_dialect() {
  return {.schemes =
              "postgres postgresql postgis pgsql psql pdo[-_]pgsql pgx pgx5 postgres*+*pg* "
              "postgresql+pygresql *dbc*:postgres *dbc*:postgresql *dbc*:postgresql:failover",
          .ports = "5432 6432",
          .socket_paths = "*postgres* *pgsql*",
          .keys = "host username searchpath includeerrordetail rootcertificate",
          .split_own_syntax = split_postgres_syntax,
          .interpret = interpret_postgres,
          .adapt_url = adapt_postgres_url,
          .asks_for_tls = asks_postgres_for_tls};
}

}  // namespace lockmark::connection_string
