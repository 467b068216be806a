#include "drivers/mysql/testing/fake_server.hpp"

#include "harness/base/byte_writer.hpp"

namespace lockmark::mysql::fake {
namespace {

constexpr std::string_view salt = "abcdefgh0123456789AB";

}  // namespace

std::string packet(std::uint8_t number, std::string_view payload) {
  std::string all = little_endian(payload.size(), 3);
  all += static_cast<char>(number);
  return all.append(payload);
}

std::string number(std::uint64_t value) {
  if (value < 251) return little_endian(value, 1);
  if (value < 0x10000) return '\xfc' + little_endian(value, 2);
  if (value < 0x1000000) return '\xfd' + little_endian(value, 3);
  return '\xfe' + little_endian(value, 8);
}

std::string text(std::string_view value) {
  return number(value.size()).append(value);
}

std::string ok(std::uint64_t affected, std::uint8_t number_of_packet) {
  return packet(number_of_packet,
                '\0' + number(affected) + number(0) + little_endian(2, 2) + little_endian(0, 2));
}

std::string error(std::uint16_t code, std::string_view words) {
  return packet(1, ('\xff' + little_endian(code, 2) + "#HY000").append(words));
}

std::string definition(std::string_view name) {
  std::string all = text("def") + text("") + text("") + text("") + text(name) + text("");
  return all + '\x0c' + little_endian(33, 2) + little_endian(255, 4) + '\xfd' +
         little_endian(0, 2) + '\0' + little_endian(0, 2);
}

std::string end_of_rows(std::uint16_t status) {
  return '\xfe' + little_endian(0, 2) + little_endian(status, 2);
}

std::string row(const cells& values) {
  std::string all;
  for (const auto& v : values) all += v ? text(*v) : "\xfb";
  return all;
}

std::string in_packets(const std::vector<std::string>& payloads) {
  std::string all;
  std::uint8_t n = 1;
  for (const std::string& p : payloads) all += packet(n++, p);
  return all;
}

std::string result(const cells& names, const std::vector<cells>& rows, std::uint16_t status) {
  std::vector<std::string> all = {number(names.size())};
  for (const auto& name : names) all.push_back(definition(name.value_or("")));
  all.push_back(end_of_rows(status));
  for (const cells& r : rows) all.push_back(row(r));
  all.push_back(end_of_rows(status));
  return in_packets(all);
}

// Protocol 4.1, logins by plugins, a database at login; TLS only if `flags` say so.
std::string greeting(std::string_view plugin, std::uint32_t flags) {
  const std::uint32_t capabilities = 0x0008a20fU | flags;
  std::string all = "\x0a";
  all += std::string{"5.5.5-10.11.19-MariaDB-fake"} + '\0' + little_endian(7, 4);
  all += std::string{salt.substr(0, 8)} + '\0' + little_endian(capabilities & 0xffff, 2) + '\x21' +
         little_endian(2, 2) + little_endian(capabilities >> 16, 2) + '\x15';
  all += std::string(10, '\0') + std::string{salt.substr(8)} + '\0';
  return packet(0, all.append(plugin) + '\0');
}

std::string other_login(std::string_view plugin) {
  return packet(2, std::string{"\xfe"}.append(plugin) + '\0' + std::string{salt} + '\0');
}

namespace {

using peer = sql::scripted_server::peer;

bool read_packet(const peer& client, std::string& payload) {
  std::string head;
  if (!client.read(head, 4)) return false;
  const auto byte = [&](int i) { return static_cast<std::size_t>(head[i] & 0xff); };
  return client.read(payload, byte(0) | byte(1) << 8 | byte(2) << 16);
}

void serve(const script& says, const peer& client) {
  std::string message;
  if (!client.send(says.first)) return;
  for (bool again = true; again;) {
    if (!read_packet(client, message)) return;
    const reply r = says.login(message);
    if (!client.send(r)) return;
    again = r.bytes.size() > 4 && r.bytes[4] == '\xfe';
  }
  constexpr char quit = 1;
  constexpr char query = 3;
  while (read_packet(client, message)) {
    if (!message.empty() && message[0] == quit) return;
    const bool asked = !message.empty() && message[0] == query;
    const reply r = asked ? says.answer(std::string_view{message}.substr(1)) : reply{ok()};
    if (!client.send(r)) return;
  }
}

}  // namespace

server::server(script says)
    : scripted_server("mysql",
                      [says = std::move(says)](const peer& client) { serve(says, client); }) {}

}  // namespace lockmark::mysql::fake
