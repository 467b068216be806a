#include "drivers/mysql/connection/errors.hpp"

#include <fmt/core.h>

#include "harness/job/target/proxied.hpp"

namespace lockmark::mysql {

bool ends_connection(unsigned error) {
  switch (error) {
    case 1053:  // server shutdown in progress
    case 1927:  // connection was killed (MariaDB)
    case 4031:  // disconnected because of inactivity (MySQL)
    case 1152:  // aborted connection
    case 1184:  // init_connect failed
    case 1153:  // packet bigger than max_allowed_packet
    case 1158:  // network read error
    case 1159:  // network read timeout
    case 1160:  // network write error
    case 1161:  // network write timeout
      return true;
    default:  // the client library's own
      return (error >= 2000 && error < 3000) || (error >= 5000 && error < 6000);
  }
}

bool is_nonsense(unsigned error) {
  switch (error) {
    case 2000:  // unknown: inconsistent rows, a request for a local file
    case 2014:  // out of order: an unexpected second result
    case 2020:  // larger than limits.hpp allows
    case 2027:  // malformed
    case 5027:  // more columns than version 3.4 of the library believes
      return true;
    default: return false;
  }
}

bool is_permanent(unsigned error) {
  switch (error) {
    case 1044:  // no right to use the database
    case 1045:  // wrong user name or password
    case 1049:  // unknown database
    case 1054:  // unknown column
    case 1064:  // syntax
    case 1142:  // no right to use the table
    case 1146:  // no such table
    case 1143:  // no right to use a column
    case 1226:  // an hourly quota of the account is used up
    case 1665:  // binlog_format=STATEMENT at an isolation level below REPEATABLE READ
    case 1820:  // expired password, on a statement
    case 1862:  // expired password, at login
    case 3118:  // locked account (MySQL)
    case 4151:  // locked account (MariaDB)
    case 3159:  // require_secure_transport
    case 1698:  // wrong user name or password, from a plugin
    case 2059:  // a login that the library does not know
    case 2061:  // ... or that failed in it
    case 5010:  // a login that would show the password
      return true;
    default: return false;
  }
}

bool is_permanent(const connect_failure& failure) {
  return is_permanent(failure.error) && !failure.awaits_password &&
         failure.text.find("max_user_connections") == std::string::npos;
}

bool is_for_another_server(unsigned error) {
  switch (error) {
    case 1047:  // Galera: not a member of the primary component
    case 1036:  // a read-only table, as under innodb_read_only
    case 1874:  // innodb_read_only
    case 1290:  // read_only
    case 1792:  // a transaction that may only read
    case 1836:  // read-only mode (MySQL)
      return true;
    default: return false;
  }
}

bool is_conflict(const answer& a) {
  switch (a.error) {
    case 1020:  // the row has changed since the snapshot
    case 3101:  // Group Replication: the transaction failed certification
    case error_number::deadlock:
    case error_number::lock_wait_timeout: return true;
    // "Got error 149 ... during COMMIT" is InnoDB's HA_ERR_LOCK_DEADLOCK: it rolled the transaction
    // back to apply another member's write. With any other number, the outcome is in doubt.
    case error_number::error_during_commit: return a.text.find(" 149 ") != std::string::npos;
    default: return false;
  }
}

namespace {

// The texts of MariaDB Connector/C 3.3, and of mariadb_tls with later versions.
bool reports_other_name(std::string_view text) {
  return text.find("Validation of SSL server certificate failed") != text.npos ||
         text.find("the certificate is not for") != text.npos;
}

}  // namespace

std::string sentence(const endpoint& where, const connect_failure& failure) {
  const auto told = [&](std::string_view what) {
    return fmt::format("{}: {} (error {}: {})", where.shown(), what, failure.error, failure.text);
  };
  switch (failure.error) {
    case connect_failure::timed_out: return fmt::format("{}: the login timed out", where.shown());
    case 1040:
    case 1203:
    case 1226: return told("the server has reached a connection limit");
    case 1044: return told(fmt::format("user '{}' has no access to the database", where.user));
    case 1045:
    case 1698:
      // MariaDB reports a missing TLS connection like a wrong password.
      return told(fmt::format("the server refused the login of user '{}'", where.user)) +
             (where.tls.on || where.tls.preferred
                  ? ""
                  : "; if it requires TLS (require_secure_transport), add ?tls=yes");
    case 1184: return told("the server ended the session, probably because init_connect failed");
    case 1820:
    case 1862:
      return told(fmt::format(
          "the password of user '{}' has expired: set a new one with ALTER USER", where.user));
    case 1049: return told("the database does not exist");
    case 2026:
      if (reports_other_name(failure.text)) {
        return told(fmt::format("TLS failed, because the certificate is not for {}; {}",
                                where.tls.server_name, other_name_advice));
      }
      return told("TLS failed; check the target's tls, ca, cert, key and verify parameters");
    case 5010:
      if (where.tls.on && where.tls.verify) {
        return told(
            "the client library does not allow the account's authentication plugin; use another "
            "one");
      }
      return told(
          "the server requests a cleartext or weakly hashed password, which lockmark sends only "
          "over TLS with a verified certificate; use sslmode=verify-full as the target's TLS mode, "
          "or change the account's authentication plugin");
    case 2059:
    case 2061:
      return told(
          "the server requests an authentication plugin that is unavailable or would expose the "
          "password. Note that MySQL's client library does not include mysql_native_password");
    case 3159: return told("the server requires TLS: add ?tls=yes to the target");
    case 1129:
    case 1130: return told("the server does not accept connections from this host");
    case 2002:
    case 2003: return told("cannot connect to the server");
    case connect_failure::unresolved: return fmt::format("{}: {}", where.shown(), failure.text);
    case 2006:
    case 2013:
    case 2027:
    case 2007:
      return told(
          "the server closed the connection during login, or is not a MySQL or MariaDB server");
    default: return told("cannot log in");
  }
}

std::string cause_of(const answer& a) {
  if (a.unknown == doubt::deadline) return "timed out waiting for a reply";
  if (a.error == 1184) return "the server ended the session because init_connect failed";
  if (a.error == 0) return "the connection was lost";
  return fmt::format("{}error {}: {}", a.unknown ? "the connection was lost: " : "", a.error,
                     a.text);
}

}  // namespace lockmark::mysql
