#include "drivers/framing/testing/scripts.hpp"

namespace lockmark::framing::testing {
namespace {

std::string typed(char type, const std::string& body = "") {
  return type + big_endian(body.size() + 4, 4) + body;
}

std::string terminated(const std::string& text) {
  return text + '\0';
}

std::string one_value(const std::string& value) {
  return big_endian(1, 2) + big_endian(value.size(), 4) + value;
}

std::string parse_message(const std::string& name, const std::string& sql) {
  return typed('P', terminated(name) + terminated(sql) + zeros(2));
}

std::string bind_and_execute(const std::string& name, const std::string& values = zeros(2)) {
  return typed('B', zeros(1) + terminated(name) + zeros(2) + values + zeros(2)) +
         typed('E', zeros(5));
}

std::string error_response(const std::string& text) {
  return typed('E', terminated("SERROR") + terminated("C42601") + terminated('M' + text) + '\0');
}

}  // namespace

std::vector<script> postgres_scripts() {
  const std::string ready = typed('Z', "I");
  const std::string selected = typed('C', terminated("SELECT 1"));
  std::vector<turn> turns{
      client(big_endian(8, 4) + big_endian(80877103, 4)),
      server("N"),
      client(big_endian(16, 4) + big_endian(3 << 16, 4) + terminated("user") + "u" + zeros(2)),
      server(typed('R', big_endian(3, 4))),
      client(typed('p', terminated(password))),
      server(typed('R', zeros(4)) + typed('K', zeros(8)) + ready),
      client(typed('Q', terminated("SELECT f(42)")), "> 1 SELECT ###### | SELECT f(42)"),
      server(typed('T', zeros(2)) + typed('D', one_value("t")) + selected + ready, "< 1 (\"t\")"),
      client(parse_message("", "BEGIN") + bind_and_execute("") +
                 parse_message("s", "SELECT f($1)") + bind_and_execute("s", one_value("k")) +
                 typed('S'),
             "> 2 SELECT ###### | BEGIN; SELECT f($1) [\"k\"]"),
      server(typed('1') + typed('2') + typed('C', terminated("BEGIN")) + typed('1') + typed('2')),
      server(typed('D', one_value("\x01")) + selected + ready, "< 2 (1)"),
      server(typed('A', zeros(4) + terminated("locks") + terminated("k")), "! NOTIFY locks k"),
      client(parse_message("", "SELECT 1") + typed('H'),
             "> 3 PREPARE SELECT ###### | PREPARE SELECT 1"),
      server(typed('1'), "< 3 OK"),
      client(bind_and_execute("s", one_value(big_endian(300, 8))) + typed('H') + typed('S'),
             "> 4 SELECT ###### | SELECT f($1) [300]\n> 5 Sync | Sync"),
      server(error_response("bad") + ready, "< 4 ERROR 42601 bad\n< 5 OK"),
      client(typed('Q', terminated("-- ping"))),
      server(typed('I') + ready),
      client(parse_message("", "ALTER ROLE u PASSWORD $1") +
                 bind_and_execute("", one_value(password)) + typed('S'),
             "> 6 ALTER ###### | ALTER (hidden)"),
      server(error_response(password) + ready, "< 6 ERROR 42601"),
      client(typed('X')),
  };
  return {{"PostgresQueries", "postgresql", std::move(turns)},
          {"PostgresCancel",
           "postgres",
           {client(big_endian(16, 4) + big_endian(80877102, 4) + zeros(8))}}};
}

}  // namespace lockmark::framing::testing
