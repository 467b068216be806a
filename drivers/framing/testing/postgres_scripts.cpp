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

std::string simple_query(const std::string& sql) {
  return typed('Q', terminated(sql));
}

std::string command_tag(const std::string& tag) {
  return typed('C', terminated(tag));
}

std::vector<turn> after_postgres_login(const std::vector<turn>& turns) {
  std::vector<turn> all{client(big_endian(9, 4) + big_endian(3 << 16, 4) + zeros(1)),
                        server(typed('R', zeros(4)) + typed('Z', "I"))};
  all.insert(all.end(), turns.begin(), turns.end());
  return all;
}

std::vector<turn> postgres_late_errors() {
  const std::string ready = typed('Z', "I");
  const std::string row = typed('D', one_value("t"));
  const std::string update = parse_message("", "UPDATE t") + bind_and_execute("");
  const std::string bound = typed('1') + typed('2');
  return {
      client(simple_query("SELECT 1; SELECT x"), "> 1 SELECT ###### | SELECT 1; SELECT x"),
      server(row + command_tag("SELECT 1") + error_response("x") + ready, "< 1 ERROR 42601 x"),
      client(update + typed('S'), "> 2 UPDATE ###### | UPDATE t"),
      server(bound + command_tag("UPDATE 1") + error_response("commit") + ready,
             "< 2 ERROR 42601 commit"),
      // The error of a pipelined request does not belong to the one before it.
      client(update + typed('H'), "> 3 UPDATE ###### | UPDATE t"),
      client(update + typed('S'), "> 4 UPDATE ###### | UPDATE t"),
      server(bound + command_tag("UPDATE 1") + error_response("y") + ready,
             "< 3 UPDATE 1\n< 4 ERROR 42601 y"),
      client(simple_query("BEGIN; SELECT 1"), "> 5 BEGIN ###### | BEGIN; SELECT 1"),
      server(command_tag("BEGIN") + row + command_tag("SELECT 1") + ready, "< 5 (\"t\")"),
  };
}

std::vector<turn> postgres_copy() {
  const std::string ready = typed('Z', "I");
  const std::string data = typed('d', password + '\n') + typed('c');
  return {
      client(simple_query("TRUNCATE t; COPY t FROM STDIN"),
             "> 1 TRUNCATE ###### | TRUNCATE t; COPY t FROM STDIN"),
      server(command_tag("TRUNCATE TABLE") + typed('G', zeros(3))),
      client(data),
      server(error_response("x") + ready, "< 1 ERROR 42601 x"),
      client(parse_message("", "COPY t FROM STDIN") + bind_and_execute("") + typed('S'),
             "> 2 COPY ###### | COPY t FROM STDIN"),
      server(typed('1') + typed('2') + typed('G', zeros(3))),
      client(data + typed('S'), "> 3 Sync | Sync"),
      server(command_tag("COPY 1") + ready, "< 2 COPY 1\n< 3 OK"),
      client(simple_query("DELETE FROM t"), "> 4 DELETE ###### | DELETE FROM t"),
      server(command_tag("DELETE 1") + ready, "< 4 DELETE 1"),
  };
}

std::vector<turn> postgres_failures() {
  const std::string timeout = "canceling statement due to statement timeout";
  const std::string conflict =
      "could not serialize access due to read/write dependencies among transactions";
  const auto injected = [](const std::string& code, const std::string& text) {
    return typed('E', terminated("SERROR") + terminated("VERROR") + terminated('C' + code) +
                          terminated('M' + text) + '\0');
  };
  const std::string bad_cast = "SELECT 'error injected by lockmark'::integer";
  const std::string before = parse_message("", "BEGIN") + bind_and_execute("") +
                             parse_message("", "DELETE FROM t") + typed('B', zeros(8));
  const std::string begun = typed('1') + typed('2') + command_tag("BEGIN");
  const std::string aborted = typed('Z', "E");
  return {
      client(before + typed('E', zeros(5)) + typed('S'),
             "> 1 DELETE ###### | BEGIN; DELETE FROM t"),
      failure(1, before + typed('E', "error injected by lockmark" + zeros(5)) + typed('S')),
      passed_as(begun + injected("57014", timeout) + aborted,
                server(begun + error_response("x") + aborted, "< 1 ERROR 57014 " + timeout)),
      client(simple_query("ROLLBACK") + simple_query("BEGIN"),
             "> 2 ROLLBACK ###### | ROLLBACK\n> 3 BEGIN ###### | BEGIN"),
      impossible_failure(2),
      impossible_failure(3),
      server(command_tag("ROLLBACK") + typed('Z', "I") + command_tag("BEGIN") + typed('Z', "T"),
             "< 2 ROLLBACK\n< 3 BEGIN"),
      client(simple_query("commit;"), "> 4 COMMIT ###### | commit;"),
      failure(4, simple_query(bad_cast) + simple_query("ROLLBACK")),
      passed_as(injected("40001", conflict) + typed('Z', "I"),
                server(error_response("x") + aborted + command_tag("ROLLBACK") + typed('Z', "I"),
                       "< 4 ERROR 40001 " + conflict)),
      client(simple_query("BEGIN; DELETE FROM t"), "> 5 BEGIN ###### | BEGIN; DELETE FROM t"),
      failure(5, simple_query("BEGIN; " + bad_cast)),
      passed_as(command_tag("BEGIN") + injected("57014", timeout) + aborted,
                server(command_tag("BEGIN") + error_response("x") + aborted,
                       "< 5 ERROR 57014 " + timeout)),
  };
}

std::vector<turn> postgres_advisory_locks() {
  const auto bind = [](const std::string& value) {
    return typed('B', zeros(2) + big_endian(0x10001, 4) + one_value(value) + zeros(2));
  };
  const std::string execute = typed('E', zeros(5)) + typed('S');
  const std::string before = parse_message("", "SAVEPOINT s") + bind_and_execute("") +
                             parse_message("", "SELECT pg_advisory_lock($1)") + bind("abcd");
  const std::string numeric = big_endian(0x20004, 4) + zeros(4) + big_endian(1844 << 16 | 7, 4);
  return {
      client(before + execute,
             "> 1 SAVEPOINT ###### | SAVEPOINT s; SELECT pg_advisory_lock($1) "
             "[\"abcd\" or 1633837924]"),
      impossible_failure(1, 1),
      failure(1, before + typed('E', "error injected by lockmark" + zeros(5)) + typed('S'), 3),
      client(bind(numeric) + execute,
             "> 2 SELECT ###### | SELECT pg_advisory_lock($1) [18440007000000000000]"),
  };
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
          {"PostgresLateErrors", "postgres", after_postgres_login(postgres_late_errors())},
          {"PostgresCopy", "postgres", after_postgres_login(postgres_copy())},
          {"PostgresFailures", "postgres", after_postgres_login(postgres_failures())},
          {"PostgresAdvisoryLocks", "postgres", after_postgres_login(postgres_advisory_locks())},
          {"PostgresCancel",
           "postgres",
           {client(big_endian(16, 4) + big_endian(80877102, 4) + zeros(8))}}};
}

}  // namespace lockmark::framing::testing
