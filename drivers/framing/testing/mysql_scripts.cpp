#include <zlib.h>

#include "drivers/framing/testing/scripts.hpp"

namespace lockmark::framing::testing {
namespace {

std::string packet(std::uint64_t sequence, const std::string& body) {
  return little_endian(body.size(), 3) + little_endian(sequence, 1) + body;
}

std::string counted(const std::string& text) {
  return little_endian(text.size(), 1) + text;
}

std::string ok_packet(std::uint64_t sequence, std::uint64_t affected = 0) {
  return packet(sequence, zeros(1) + little_endian(affected, 1) + zeros(5));
}

std::string eof_packet(std::uint64_t sequence) {
  return packet(sequence, "\xfe" + zeros(4));
}

std::string column_packet(std::uint64_t sequence) {  // a BIGINT
  return packet(sequence, counted("def") + zeros(3) + counted("c") + zeros(1) + "\x0c" + zeros(6) +
                              "\x08" + zeros(5));
}

std::string query_packet(const std::string& sql) {
  return packet(0, "\x03" + sql);
}

// A login with an authentication switch, followed by `turns`.
std::vector<turn> after_mysql_login(std::uint64_t capabilities, const std::vector<turn>& turns) {
  std::vector<turn> all{
      server(packet(0, "\n8.0.36" + zeros(14) + "\xff\xff" + zeros(3) + "\xff\xff" + zeros(24))),
      client(packet(1, little_endian(0x200 | capabilities, 4) + zeros(28) + "root" + zeros(2))),
      server(packet(2, "\xfemysql_clear_password" + zeros(1))),
      client(packet(3, password + zeros(1))),
      server(ok_packet(4)),
  };
  all.insert(all.end(), turns.begin(), turns.end());
  return all;
}

std::vector<turn> mysql_queries() {
  std::string rows;  // enough for the sequence id to wrap around
  for (std::uint64_t sequence = 5; sequence < 260; ++sequence) rows += packet(sequence, "\xfb");
  return {
      client(query_packet("/* x */ select GET_LOCK('k',\n  2)") + packet(0, "\x0e"),
             "> 1 SELECT ###### | select GET_LOCK('k', 2)"),
      client(query_packet("DO 1; DO 2"), "> 2 DO ###### | DO 1; DO 2"),
      client(query_packet("CREATE USER u IDENTIFIED BY '" + password + "'"),
             "> 3 CREATE ###### | CREATE (hidden)"),
      server(packet(1, "\x01") + column_packet(2) + eof_packet(3) + packet(4, counted("1")) + rows +
                 eof_packet(260) + ok_packet(1),
             "< 1 (\"1\")"),
      server(ok_packet(1, 2) + ok_packet(2), "< 2 OK, 2 affected"),
      server(packet(1, "\xff\x28\x04#42000near " + password), "< 3 ERROR 1064"),
  };
}

std::vector<turn> mysql_prepared() {
  const std::string id = little_endian(7, 4);
  const std::string execute = "\x17" + id + zeros(1) + little_endian(1, 4) + zeros(1);
  const std::string types = "\x01\xfd" + zeros(1) + "\x03" + zeros(1);
  return {
      client(packet(0, "\x16SELECT f(?, ?)"), "> 1 PREPARE SELECT ###### | PREPARE SELECT f(?, ?)"),
      server(packet(1, zeros(1) + id + little_endian(1, 2) + little_endian(2, 2) + zeros(3)),
             "< 1 OK"),
      server(column_packet(2) + column_packet(3) + eof_packet(4)),
      server(column_packet(5) + eof_packet(6)),
      client(packet(0, execute + types + counted("k") + little_endian(~0U, 4)),
             "> 2 SELECT ###### | SELECT f(?, ?) [\"k\", -1]"),
      server(packet(1, "\x01" + zeros(1)) + eof_packet(2) +  // cached metadata
                 packet(3, zeros(2) + little_endian(1, 8)) + eof_packet(4),
             "< 2 (1)"),
      client(packet(0, execute + zeros(1) + counted("j") + zeros(4)) + packet(0, "\x19" + id),
             "> 3 SELECT ###### | SELECT f(?, ?) [\"j\", 0]"),
      client(query_packet("COMMIT"), "> 4 COMMIT ###### | COMMIT"),
      server(packet(1, "\xff\xbd\x04#40001Deadlock"), "< 3 ERROR 1213 Deadlock"),
      server(ok_packet(1), "< 4 OK, 0 affected"),
  };
}

std::vector<turn> mysql_attributes() {
  const std::string attribute = "\x01\x01" + zeros(1) + "\x01\xfd" + zeros(1) + counted("a");
  return {
      client(query_packet(attribute + counted(password) + "SELECT c FROM t"),
             "> 1 SELECT ###### | SELECT c FROM t"),
      server(packet(1, "\x01") + column_packet(2) + packet(3, "\xfe" + zeros(6)), "< 1 no rows"),
  };
}

std::vector<turn> mysql_late_errors() {
  const std::string more = little_endian(8, 2);
  const std::string result =
      packet(1, "\x01") + column_packet(2) + eof_packet(3) + packet(4, counted("1"));
  const std::string error = "\xff\xb5\x04#HY000Timeout";
  return {
      client(query_packet("DO 1; DO x"), "> 1 DO ###### | DO 1; DO x"),
      server(packet(1, zeros(3) + more + zeros(2)) + packet(2, error), "< 1 ERROR 1205 Timeout"),
      client(query_packet("CALL p()"), "> 2 CALL ###### | CALL p()"),
      server(result + packet(5, "\xfe" + zeros(2) + more) + packet(6, error),
             "< 2 ERROR 1205 Timeout"),
      client(query_packet("SELECT c"), "> 3 SELECT ###### | SELECT c"),
      server(result + packet(5, error), "< 3 ERROR 1205 Timeout"),
      // The error of a pipelined request does not belong to the one before it.
      client(query_packet("SELECT c") + query_packet("DO x"),
             "> 4 SELECT ###### | SELECT c\n> 5 DO ###### | DO x"),
      server(result + eof_packet(5) + packet(1, error), "< 4 (\"1\")\n< 5 ERROR 1205 Timeout"),
  };
}

std::string interrupted_packet() {
  return packet(1, "\xff\x25\x05#70100Query execution was interrupted");
}

std::string unknown_statement_packet() {
  return packet(1, "\xff\xdb\x04#HY000Unknown statement");
}

std::vector<turn> mysql_failures() {
  const std::string execute =
      "\x17" + little_endian(7, 4) + zeros(1) + little_endian(1, 4) + zeros(1);
  const std::string types = "\x01\xfd" + zeros(1);
  const std::string deadlock = "Deadlock found when trying to get lock; try restarting transaction";
  return {
      client(query_packet("START TRANSACTION"), "> 1 START ###### | START TRANSACTION"),
      impossible_failure(1),
      server(ok_packet(1), "< 1 OK, 0 affected"),
      client(packet(0,
                    "\x16"
                    "DO ?"),
             "> 2 PREPARE DO ###### | PREPARE DO ?"),
      server(packet(1, zeros(1) + little_endian(7, 6) + little_endian(1, 5)) + column_packet(2) +
                 eof_packet(3),
             "< 2 OK"),
      client(packet(0, execute + types + counted("k")), "> 3 DO ###### | DO ? [\"k\"]"),
      failure(3, packet(0, "\x1a" + zeros(4))),
      passed_as(interrupted_packet(), server(unknown_statement_packet(),
                                             "< 3 ERROR 1317 Query execution was interrupted")),
      // The server has not seen the types yet.
      passed_as(
          packet(0, execute + types + counted("j")),
          client(packet(0, execute + zeros(1) + counted("j")), "> 4 DO ###### | DO ? [\"j\"]")),
      server(ok_packet(1), "< 4 OK, 0 affected"),
      client(query_packet("COMMIT"), "> 5 COMMIT ###### | COMMIT"),
      failure(5, query_packet("ROLLBACK")),
      passed_as(packet(1, "\xff\xbd\x04#40001" + deadlock),
                server(ok_packet(1), "< 5 ERROR 1213 " + deadlock)),
      client(query_packet("SET @@autocommit=0"), "> 6 SET ###### | SET @@autocommit=0"),
      impossible_failure(6),
      client(query_packet("SELECT GET_LOCK('k', 1)"),
             "> 7 SELECT ###### | SELECT GET_LOCK('k', 1)"),
      impossible_failure(7, 1),
      impossible_failure(7, 2),
      client(query_packet("DELETE FROM t"), "> 8 DELETE ###### | DELETE FROM t"),
      failure(8, query_packet("ROLLBACK"), 2),
  };
}

std::string plain_frame(std::uint64_t sequence, const std::string& packets) {
  return little_endian(packets.size(), 3) + little_endian(sequence, 1) + zeros(3) + packets;
}

std::string zlib_frame(std::uint64_t sequence, const std::string& packets) {
  uLongf size = compressBound(packets.size());
  std::string payload = zeros(size);
  compress(reinterpret_cast<Bytef*>(payload.data()), &size,
           reinterpret_cast<const Bytef*>(packets.data()), packets.size());
  return little_endian(size, 3) + little_endian(sequence, 1) + little_endian(packets.size(), 3) +
         payload.substr(0, size);
}

std::vector<turn> mysql_compressed() {
  const std::string result = packet(1, "\x01") + column_packet(2) + eof_packet(3) +
                             packet(4, counted("1")) + eof_packet(5);
  return {
      client(zlib_frame(0, query_packet("SELECT c")), "> 1 SELECT ###### | SELECT c"),
      server(zlib_frame(1, result.substr(0, 20)) + plain_frame(2, result.substr(20)),
             "< 1 (\"1\")"),
      client(plain_frame(0, query_packet("DO 1")), "> 2 DO ###### | DO 1"),
      failure(2, plain_frame(0, packet(0, "\x1a" + zeros(4)))),
      passed_as(plain_frame(1, interrupted_packet()),
                server(zlib_frame(1, unknown_statement_packet()),
                       "< 2 ERROR 1317 Query execution was interrupted")),
  };
}

}  // namespace

std::vector<script> mysql_scripts() {
  constexpr std::uint64_t attributes_without_eof = 1U << 27 | 1U << 24;
  return {
      {"MysqlQueries", "mysql", after_mysql_login(0, mysql_queries())},
      {"MysqlPrepared", "mysql+galera", after_mysql_login(0, mysql_prepared())},
      {"MysqlLateErrors", "mysql", after_mysql_login(0, mysql_late_errors())},
      {"MysqlFailures", "mysql", after_mysql_login(0, mysql_failures())},
      {"MysqlCompressed", "mysql", after_mysql_login(1U << 5, mysql_compressed())},
      {"MysqlAttributes", "mysql", after_mysql_login(attributes_without_eof, mysql_attributes())}};
}

}  // namespace lockmark::framing::testing
