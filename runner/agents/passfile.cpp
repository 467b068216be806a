// Each line of the file is HOST:PORT:DATABASE:USER:PASSWORD. A field that is only "*" matches any
// value, a backslash escapes the next character, and the first matching line wins.
#include "runner/agents/passfile.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/strings.hpp"

namespace lockmark::cli {
namespace {

// Removes the first field from the line and returns it without escapes.
std::string take_field(std::string_view& line) {
  std::string field;
  std::size_t at = 0;
  for (; at < line.size() && line[at] != ':'; ++at) {
    if (line[at] == '\\' && at + 1 < line.size()) ++at;
    field += line[at];
  }
  line.remove_prefix(std::min(at + 1, line.size()));
  return field;
}

bool take_match(std::string_view& line, std::string_view value) {
  return take_prefix(line, "*:") || take_field(line) == value;
}

// Empty if there is none.
std::string find_password(std::string_view text, std::string_view host, std::uint16_t port,
                          const passfile_login& login) {
  for (std::string_view line : split(text, '\n')) {
    while (line.ends_with('\r')) line.remove_suffix(1);
    if (take_match(line, host) && take_match(line, std::to_string(port)) &&
        take_match(line, login.database) && take_match(line, login.user)) {
      return take_field(line);
    }
  }
  return {};
}

// libpq looks up its default socket folder as "localhost", but does not reveal which one that is.
std::string password_for(std::string_view text, const host_port& server,
                         const passfile_login& login) {
  std::string password = find_password(text, server.host, server.port, login);
  if (!server.is_unix_socket()) return password;
  const bool is_usual_folder = server.host == "/tmp" || server.host.ends_with("/run/postgresql");
  const std::string of_localhost =
      is_usual_folder ? find_password(text, "localhost", server.port, login) : "";
  return of_localhost.empty() ? password : of_localhost;
}

std::string escaped_field(std::string_view field) {
  return backslashed(field, ":\\*");
}

std::string passfile_line(std::string_view address, const passfile_login& login,
                          const std::string& password) {
  if (password.empty()) return {};
  return fmt::format("{}:{}:{}:{}\n", address, escaped_field(login.database),
                     escaped_field(login.user), escaped_field(password));
}

}  // namespace

// Relays and proxies change the servers' addresses, so a password that all servers share is written
// for any address.
std::string matching_passfile(std::string_view text, const passfile_login& login) {
  std::string lines;
  std::vector<std::string> passwords;
  for (const host_port& server : login.hosts) {
    passwords.push_back(password_for(text, server, login));
    const std::string address = fmt::format("{}:{}", escaped_field(server.host), server.port);
    lines += passfile_line(address, login, passwords.back());
  }
  const bool is_shared = !passwords.empty() &&
                         std::ranges::count(passwords, passwords.front()) == std::ssize(passwords);
  return is_shared ? passfile_line("*:*", login, passwords.front()) : lines;
}

}  // namespace lockmark::cli
