#include "drivers/postgres/testing/fake_server.hpp"

#include <fmt/core.h>

#include <map>

namespace lockmark::postgres::fake {
namespace {

constexpr std::uint32_t tls_request = 80877103;

std::uint32_t value_of(std::string_view bytes) {
  std::uint32_t value = 0;
  for (const char c : bytes) value = value << 8 | static_cast<unsigned char>(c);
  return value;
}

// The text up to the next zero, which is cut off.
std::string_view cut_text(std::string_view& rest) {
  const auto end = std::min(rest.find('\0'), rest.size());
  const std::string_view text = rest.substr(0, end);
  rest.remove_prefix(std::min(end + 1, rest.size()));
  return text;
}

std::string terminated(std::string_view text) {
  return std::string{text} + '\0';
}

}  // namespace

std::string number(std::uint32_t value, int bytes) {
  std::string all;
  for (int i = bytes - 1; i >= 0; --i) all += static_cast<char>(value >> (8 * i) & 0xff);
  return all;
}

std::string message(char letter, std::string_view payload) {
  return (letter + number(static_cast<std::uint32_t>(payload.size() + 4), 4)).append(payload);
}

std::string done(std::string_view tag) {
  return message('C', terminated(tag));
}

std::string error(std::string_view sqlstate, std::string_view words, std::string_view severity) {
  return message('E', "S" + terminated(severity) + "V" + terminated(severity) + "C" +
                          terminated(sqlstate) + "M" + terminated(words) + '\0');
}

std::string description(const cells& names) {
  std::string all = number(static_cast<std::uint32_t>(names.size()), 2);
  constexpr std::uint32_t type_text = 25;
  for (const auto& name : names) {
    all += terminated(name.value_or("")) + number(0, 4) + number(0, 2) + number(type_text, 4) +
           number(0xffff, 2) + number(0xffffffff, 4) + number(0, 2);
  }
  return message('T', all);
}

std::string row(const cells& values) {
  std::string all = number(static_cast<std::uint32_t>(values.size()), 2);
  for (const auto& v : values) {
    all += number(v ? static_cast<std::uint32_t>(v->size()) : 0xffffffff, 4) + v.value_or("");
  }
  return message('D', all);
}

std::string result(const cells& names, const std::vector<cells>& rows) {
  std::string all = description(names);
  for (const cells& r : rows) all += row(r);
  return all + done(fmt::format("SELECT {}", rows.size()));
}

std::string parameter(std::string_view name, std::string_view value) {
  return message('S', terminated(name) + terminated(value));
}

std::string welcome() {
  return message('R', number(0, 4)) + parameter("server_version", "15.0") +
         parameter("client_encoding", "UTF8") + message('K', number(7, 4) + number(1, 4)) +
         message('Z', "I");
}

std::string demand_password(std::uint32_t how) {
  return message('R', number(how, 4) + (how == 5 ? "salt" : ""));
}

std::optional<reply> route_answer(std::string_view statement) {
  if (!statement.starts_with("SELECT pg_is_in_recovery()")) return std::nullopt;
  return reply{result({"r", "t", "p"}, {{"f", "off", "7"}})};
}

namespace {

using peer = sql::scripted_server::peer;

// `letter`: of the message; 0 for one without, at the beginning of a login.
bool read_message(const peer& client, char& letter, std::string& payload) {
  std::string head;
  if (!client.read(head, letter == 0 ? 4 : 5)) return false;
  if (letter != 0) letter = head[0];
  return client.read(payload, value_of(head.substr(head.size() - 4)) - 4);
}

bool log_in(const script& says, const peer& client) {
  std::string said;
  char letter = 0;
  do {
    if (!read_message(client, letter, said)) return false;
    if (letter == 0 && value_of(said.substr(0, 4)) == tls_request) {
      if (!client.send({std::string(1, says.tls)})) return false;
      continue;
    }
    const reply r = says.login(said);
    if (!client.send(r)) return false;
    if (r.bytes.ends_with(message('Z', "I"))) return true;
    letter = 'p';
  } while (true);
}

std::string_view without_leading_comment(std::string_view sql) {
  const std::size_t end = sql.find("*/ ");
  return sql.starts_with("/*") && end != sql.npos ? sql.substr(end + 3) : sql;
}

void serve(const script& says, const peer& client) {
  if (!log_in(says, client)) return;
  std::map<std::string, std::string, std::less<>> statements;
  std::string payload, sql, answers;
  bool failed = false;  // all is skipped until the client's next Sync
  for (char letter = 'x'; read_message(client, letter, payload);) {
    std::string_view rest = payload;
    if (letter == 'X') return;
    if (letter == 'S') {
      if (!client.send({answers + message('Z', "I")})) return;
      answers.clear();
      failed = false;
    } else if (letter == 'P' && !failed) {
      const std::string name{cut_text(rest)};
      statements[name] = cut_text(rest);
      answers += message('1', "");
    } else if (letter == 'B' && !failed) {
      cut_text(rest);
      sql = statements[std::string{cut_text(rest)}];
      answers += message('2', "");
    } else if (letter == 'E' && !failed) {
      const reply r = says.answer(without_leading_comment(sql));
      failed = r.bytes.starts_with('E');
      reply whole = r;
      whole.bytes.insert(0, std::exchange(answers, ""));
      if (!client.send(whole)) return;
    }
  }
}

}  // namespace

server::server(script says)
    : scripted_server("postgres",
                      [says = std::move(says)](const peer& client) { serve(says, client); }) {}

}  // namespace lockmark::postgres::fake
