// MySQL and MariaDB connection strings: JDBC, R2DBC, SQLAlchemy, Rails, Prisma, Node.js, Go,
// ADO.NET and PDO.
#include <nlohmann/json.hpp>

#include "drivers/connection_dialect.hpp"
#include "drivers/mysql/backend.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::connection_string {
namespace {

constexpr std::string_view mysql_harmless_keys =
    // Character sets and type conversion.
    "characterset* *collation useunicode utf8 loc parsetime timetruncate *datetime* serverzoneid "
    "preserveinstants sendfractionalseconds yearisdatetype tinyint1isbit treattinyasboolean "
    "transformedbitisboolean *bignumber* datestrings decimalnumbers typecast guidformat oldguids "
    "binaryprefix jdbccomplianttruncation "
    // Statements and results.
    "*prepstmt* *prepare* *batch* usebulkstmts allowmultiqueries multistatements "
    "multiplestatements interpolateparams namedplaceholders allowuservariables *foundrows "
    "useaffectedrows columnswithalias usecursorfetch defaultfetchsize maxallowedpacket *metadata* "
    "useinformationschema null*meanscurrent nullnamepatternmatchesall databaseterm *localinfile* "
    "allowallfiles autodeserialize "
    // Session state, which the driver sets itself.
    "autocommit elidesetautocommits uselocal*state *isolation* sqlmode sessionvariables "
    "initcommand strict createdatabaseifnotexist pinglobaltxtophysicalconnection usexatransactions "
    // Connections and logging.
    "*compress* failover* loadbalance* rejectreadonly checkconnliveness connectionreset "
    "connectionattributes programname interactive* waitforconnections queuelimit pipelining "
    "tcprcvbuf tcpsndbuf usepure raiseonwarnings useconfigs permitmysqlscheme maintaintimestats "
    "logger profilesql logslowqueries slowquerythresholdmillis dumpqueriesonexception debug";

// Go's driver: [user[:password]@][network[(address)]]/database[?query]. The login is not encoded,
// except after the "mysql://" that migration tools put in front.
std::optional<parts> split_go_dsn(std::string_view text) {
  const std::string scheme = url_scheme(text);
  if (scheme == "mysql") text.remove_prefix(scheme.size() + 3);
  if (!scheme.empty() && scheme != "mysql" && scheme.find(':') == scheme.npos) return std::nullopt;
  const bool other_url = !scheme.empty() && scheme != "mysql";
  if (text.find('=') < text.find_first_of(":@(")) return std::nullopt;
  const auto close = text.ends_with(')') ? text.size() - 1 : text.rfind(")/");
  const bool has_address = close != text.npos;
  const auto open = has_address ? text.rfind('(', close) : text.rfind('/');
  if (open == text.npos || (scheme == "mysql" && text.find('?') < open)) return std::nullopt;
  const auto at = text.rfind('@', open);
  const std::string_view network = text.substr(0, open).substr(at + 1);
  if (!network.empty() && !matches_any(has_address ? "tcp tcp[46] unix" : "tcp", network))
    return std::nullopt;
  if ((other_url && network.empty()) || (!has_address && (!scheme.empty() || at == text.npos)))
    return std::nullopt;
  const std::string_view rest = text.substr(has_address ? close + 1 : open);
  if (rest.substr(0, rest.find('?')).find('@') != rest.npos) return std::nullopt;
  parts given = read_urls(rest);
  given.hosts = split_hosts(has_address ? text.substr(open + 1, close - open - 1) : "");
  if (network == "unix" && (given.hosts.empty() || !given.hosts[0].is_unix_socket())) {
    throw usage_error("has a socket path that is not absolute");
  }
  if (given.hosts.empty()) given.hosts.emplace_back();
  if (given.hosts[0].host.empty()) given.hosts[0].host = "127.0.0.1";
  std::string_view login = at == text.npos ? "" : text.substr(0, at);
  given.password = cut_at(login, ':').value_or("");
  given.user = login;
  if (scheme == "mysql") {
    given.user = percent_decoded(given.user).value_or(given.user);
    given.password = percent_decoded(given.password).value_or(given.password);
  }
  return given;
}

std::optional<parts> split_mysql_syntax(std::string_view text) {
  constexpr std::string_view pdo = "mysql:";
  if (matches_any("mysql:host=* mysql:dbname=* mysql:unix_socket=* mysql:port=* mysql:charset=* "
                  "mysql:user=*",
                  lower_case(text))) {
    return parts{.scheme = "mysql", .parameters = split_pairs(text.substr(pdo.size()), ';')};
  }
  return split_go_dsn(text);
}

draft interpret_mysql(const parts& given) {
  draft d(given.scheme.ends_with("+galera") ? "mysql+galera" : "mysql", given);
  for (const parameter& p : given.parameters) {
    // MySQL's connectors encrypt without verifying; MariaDB's verify.
    if (p.is("usessl encrypt") && !matches_any("*mariadb*", given.scheme))
      d.tls.verify_only_on_request();
    // These permit or select the standard password logins, which the client library negotiates.
    const bool standard_login =
        p.is("allowpublickeyretrieval getserverpublickey allownativepasswords")
            ? p.enabled()
            : p.is("authplugin") && p.value_is("mysql_native_password");
    if (standard_login ||
        (p.is("protocol connectionprotocol") && p.value_is("tcp socket* unix*"))) {
      d.ignored.push_back(p.name);
    } else if (p.name == "sslcert" && !given.has("sslkey key sslca ca")) {
      d.read({"sslca", p.value}, "");
      if (!p.value.empty())
        d.notes.emplace_back("using sslcert as the CA certificate, as Prisma does");
    } else if (p.is("socket") && p.value_is("(*)")) {  // MySQL Shell
      d.socket = p.value.substr(1, p.value.size() - 2);
    } else {
      d.read(p, mysql_harmless_keys);
    }
  }
  // Connector/J and the R2DBC and .NET drivers use TLS if the server offers it, as the driver does
  // for a URL without a mode.
  const bool prefers_tls =
      matches_any("*dbc:*mysql*", given.scheme) || (!given.is_url && given.scheme.empty());
  d.settle_tls(prefers_tls ? std::optional(tls_level::prefer) : std::nullopt);
  return d;
}

// Node.js's mysql2 ignores the other TLS parameters. It takes certificates instead of file names.
std::string tls_options_for_node(const config::tls_access& tls) {
  nlohmann::json options{{"rejectUnauthorized", tls.verify},
                         {"verifyIdentity", tls.verify && tls.verify_name}};
  if (tls.verify && !tls.ca.empty()) options["ca"] = readable_text(tls.ca);
  return options.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

// The TLS parameters are those of MySQL's own URI syntax, and that of mysql2.
void adapt_mysql_url(const config::target& server, config::url& url) {
  const config::tls_access& tls = server.tls;
  const char* const verified = tls.verify_name ? "VERIFY_IDENTITY" : "VERIFY_CA";
  const char* const required = tls.verify ? verified : "REQUIRED";
  url.scheme = "mysql";
  std::erase_if(url.query, [](const auto& parameter) { return parameter.first == "writers"; });
  replace_tls_parameters(url, {{"ssl-mode", tls.on ? required : ""},
                               {"ssl-ca", tls.ca},
                               {"ssl-cert", tls.cert},
                               {"ssl-key", tls.key},
                               {"ssl", tls.on ? tls_options_for_node(tls) : ""}});
}

// Protocol::HandshakeV10 of a server with CLIENT_SSL and the capabilities that clients insist on.
constexpr char greeting_with_tls[] =
    "\x4a\0\0\0"
    "\x0a"
    "8.0.14\0"
    "\1\0\0\0"
    "saltsalt\0"
    "\xff\xff\xff\2\0\xff\x01\x15"
    "\0\0\0\0\0\0\0\0\0\0"
    "saltsaltsalt\0"
    "mysql_native_password";

// The capabilities follow the header of the client's first packet.
bool asks_mysql_for_tls(std::string_view first_bytes) {
  constexpr unsigned client_ssl = 0x08;  // in their second byte
  return first_bytes.size() > 5 && (static_cast<unsigned char>(first_bytes[5]) & client_ssl) != 0;
}

}  // namespace

dialect mysql_dialect() {
  return {.schemes =
              "mysql mysql2 mariadb trilogy pdo[-_]mysql mysqli mysql+galera mariadb+galera "
              "mysql+*mysql* mariadb+*mysql* m*+mariadbconnector m*+asyncmy mysql+pyodbc "
              "*dbc*:mysql *dbc*:mysql:* *dbc*:mariadb *dbc*:mariadb:*",
          .ports = "3306",
          .socket_paths = "*mysql* *maria*",
          .keys =
              "uid pwd user charset characterset allowuservariables allowpublickeyretrieval "
              "*zerodatetime treattinyasboolean sslca",
          .split_own_syntax = split_mysql_syntax,
          .interpret = interpret_mysql,
          .adapt_url = adapt_mysql_url,
          .tls_offer = {greeting_with_tls, sizeof greeting_with_tls},
          .asks_for_tls = asks_mysql_for_tls};
}

}  // namespace lockmark::connection_string
