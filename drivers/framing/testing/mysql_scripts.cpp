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
      server(packet(1, "\x01") + column_packet(2) + eof_packet(3)),
      server(packet(4, counted("1")), "< 1 (\"1\")"),
      server(rows + eof_packet(260) + ok_packet(1)),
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
      server(packet(1, "\x01" + zeros(1)) + eof_packet(2)),  // cached metadata
      server(packet(3, zeros(2) + little_endian(1, 8)) + eof_packet(4), "< 2 (1)"),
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

}  // namespace

std::vector<script> mysql_scripts() {
  constexpr std::uint64_t attributes_without_eof = 1U << 27 | 1U << 24;
  return {
      {"MysqlQueries", "mysql", after_mysql_login(0, mysql_queries())},
      {"MysqlPrepared", "mysql+galera", after_mysql_login(0, mysql_prepared())},
      {"MysqlAttributes", "mysql", after_mysql_login(attributes_without_eof, mysql_attributes())}};
}

}  // namespace lockmark::framing::testing
