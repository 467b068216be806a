#include "harness/base/redact.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <functional>

namespace lockmark {
namespace {

constexpr std::string_view blanks = " \t\r\n\v\f";
// Shorter words are not secrets, and occur in every sentence.
constexpr std::size_t shortest_echo = 4;

bool is_plain(std::string_view word) {
  return !word.empty() && std::ranges::all_of(word, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("_-+./~").find(c) != std::string_view::npos;
  });
}

// Cuts off the first word and the blanks around it.
std::string_view take_word(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(blanks));
  text.remove_prefix(word.size());
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return word;
}

void add_pieces(std::string_view word, std::vector<std::string>& pieces) {
  const auto add = [&](std::string_view piece) {
    if (piece.size() >= shortest_echo) pieces.emplace_back(piece);
  };
  add(word);
  // -psecret
  if (word.starts_with('-')) add(word.substr(std::min<std::size_t>(word.size(), 2)));
  while (!word.empty()) {
    const auto end = word.find_first_of("-=:/@,;'\"\\`$(){}[]<>|&");
    add(word.substr(0, end));
    word.remove_prefix(end == word.npos ? word.size() : end + 1);
  }
}

bool is_existing_file(std::string_view word) {
  return is_plain(word) && access(std::string(word).c_str(), F_OK) == 0;
}

// As in "python3 -u my_lock.py", "java -jar lock.jar" and "go run lock.go".
bool is_launcher_word(std::string_view word) {
  const bool is_flag =
      word.size() == 2 && word[0] == '-' && std::isalpha(static_cast<unsigned char>(word[1])) != 0;
  return is_flag || word == "-jar" || word == "-cp" || word == "run";
}

// The part of the text from `from` to `until`, extended to a whole name such as "shop-lock" or
// "5.0.1". A full stop after the name is not part of it.
std::string_view word_around(std::string_view text, std::size_t from, std::size_t until) {
  const auto is_inside = [text](std::size_t at) {
    const char c = text[at];
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.';
  };
  // Longer than any file name. The limit keeps the time linear in a text without separators.
  constexpr std::size_t reach = 256;
  const auto is_escaped = [text](std::size_t at) { return at > 0 && text[at - 1] == '\\'; };
  std::size_t begin = from;
  std::size_t end = until;
  while (begin > 0 && from - begin < reach && is_inside(begin - 1) && !is_escaped(begin - 1))
    --begin;
  while (end < text.size() && end - until < reach && is_inside(end)) ++end;
  while (end > until && text[end - 1] == '.') --end;
  return text.substr(begin, end - begin);
}

bool is_source_file(std::string_view word) {
  constexpr std::array extensions{".py", ".js", ".cjs", ".mjs", ".ts", ".go", ".java", ".jar"};
  return std::ranges::any_of(extensions, [word](const char* e) { return word.ends_with(e); });
}

// A secret shorter than `shortest_part` stays if it is only a part of a word.
std::string hide_secrets(std::string_view text, const std::vector<std::string>& secrets,
                         std::size_t shortest_part) {
  std::string shown(text);
  for (const std::string& secret : secrets) {
    if (secret.empty()) continue;
    for (auto at = shown.find(secret); at != shown.npos; at = shown.find(secret, at)) {
      const std::string_view word = word_around(shown, at, at + secret.size());
      const bool stays =
          word.size() > secret.size() && (secret.size() < shortest_part || is_source_file(word));
      if (!stays) shown.replace(at, secret.size(), hidden);
      at += stays ? 1 : hidden.size();
    }
  }
  return shown;
}

// Empty if it is unknown or the root folder.
std::string_view home_folder() {
  const char* const variable = std::getenv("HOME");
  const std::string_view home = variable == nullptr ? "" : variable;
  return home.starts_with('/') ? home.substr(0, home.find_last_not_of('/') + 1) : "";
}

}  // namespace

bool names_a_secret(std::string_view name) {
  for (const char* location : {"-env", "-file", "_env", "_file"}) {
    if (name.ends_with(location)) return false;
  }
  std::string lower(name);
  std::ranges::transform(lower, lower.begin(), [](unsigned char c) { return std::tolower(c); });
  for (const char* word : {"pass", "pwd", "secret", "token", "credential", "apikey", "api_key",
                           "masterauth", "primaryauth"}) {
    if (lower.find(word) != std::string::npos) return true;
  }
  return false;
}

std::string shown_command(std::string_view command) {
  const std::string_view first = take_word(command);
  if (!is_plain(first) || first.ends_with('/')) return std::string(hidden);
  std::string shown(first.substr(first.rfind('/') + 1));
  while (!command.empty()) {
    const std::string word(take_word(command));
    // An existing file is no secret: in "python3 my_lock.py" the script is the program.
    std::string_view rest = command;
    if (!is_existing_file(word) && !(is_launcher_word(word) && is_existing_file(take_word(rest)))) {
      return shown.append(" ").append(hidden);
    }
    shown += " " + word;
  }
  return shown;
}

bool is_hidden(std::string_view command) {
  return command == hidden || command.ends_with(" ***");
}

std::string without_logins(std::string_view text) {
  std::string shown(text);
  for (auto at = shown.find("://"); at != shown.npos; at = shown.find("://", at + 3)) {
    const auto word_end = std::min(shown.find_first_of(blanks, at), shown.size());
    const auto login_end = shown.substr(0, word_end).rfind('@');
    const auto colon = shown.find(':', at + 3);
    if (login_end == shown.npos || colon == shown.npos || colon > login_end) continue;
    shown.replace(colon + 1, login_end - colon - 1, hidden);
  }
  return shown;
}

std::string without_home(std::string_view text) {
  const std::string_view home = home_folder();
  std::string shown(text);
  if (home.empty()) return shown;
  for (auto at = shown.find(home); at != shown.npos; at = shown.find(home, at + 1)) {
    const std::size_t end = at + home.size();
    const bool begins_path = at == 0 || shown[at - 1] == '/' || !is_plain(shown.substr(at - 1, 1));
    const bool is_whole = shown[end] == '/' || !is_plain(shown.substr(end, 1));
    if (begins_path && is_whole) shown.replace(at, home.size(), "~");
  }
  return shown;
}

std::string with_home(std::string_view path) {
  const bool is_in_home = (path == "~" || path.starts_with("~/")) && !home_folder().empty();
  return is_in_home ? std::string(home_folder()).append(path.substr(1)) : std::string(path);
}

std::size_t find_secret_value(std::string_view text) {
  std::string name;
  bool ended = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (c == '=' && (names_a_secret(name) || name == "auth" || name == "psw")) return i + 1;
    const bool in_name = std::isalnum(c) != 0 || c == '-' || c == '_';
    if (std::isspace(c) == 0 && (ended || !in_name)) name.clear();
    if (in_name) name += static_cast<char>(std::tolower(c));
    ended = !in_name;
  }
  return text.npos;
}

std::string without_credentials(std::string_view value) {
  const auto secret = find_secret_value(value);
  const auto at = value.rfind('@');
  auto colon = value.find(':');
  const auto up_to = [value](std::size_t end) {
    return std::string(value.substr(0, end)).append(hidden);
  };
  // "local:NAME@VERSION" has no login.
  if (at == value.npos || colon > at || value.starts_with("local:")) {
    return secret == value.npos ? std::string(value) : up_to(secret);
  }
  if (value.substr(colon).starts_with("://")) {
    const auto next = value.find(':', colon + 1);
    colon = next < at ? next : colon + 2;
  }
  if (secret != value.npos) return up_to(std::min(secret, colon + 1));
  return up_to(colon + 1).append(value.substr(at));
}

std::vector<std::string> credentials_in(std::string_view value) {
  std::vector<std::string> found;
  const auto at = value.rfind('@');
  const auto scheme_end = value.find("://");
  const auto colon = value.find(':', scheme_end < at ? scheme_end + 3 : 0);
  if (at != value.npos && colon < at) found.emplace_back(value.substr(colon + 1, at - colon - 1));
  for (auto from = find_secret_value(value); from != value.npos; from = find_secret_value(value)) {
    value.remove_prefix(std::min(value.find_first_not_of(blanks, from), value.size()));
    const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
    const std::string ends = is_quoted ? std::string(1, value.front()) : " \t\r\n;&";
    value.remove_prefix(is_quoted ? 1 : 0);
    found.emplace_back(value.substr(0, value.find_first_of(ends)));
    value.remove_prefix(found.back().size());
  }
  return found;
}

std::string without_secrets(std::string_view text, const std::vector<std::string>& secrets) {
  return hide_secrets(text, secrets, shortest_echo);
}

std::string title_without_secrets(std::string_view text, const std::vector<std::string>& secrets) {
  constexpr std::size_t shortest_part = 9;
  return without_logins(hide_secrets(text, secrets, shortest_part));
}

std::vector<std::string> echoes_of(std::string_view command) {
  std::vector<std::string> pieces;
  if (const auto program = take_word(command); !is_plain(program)) add_pieces(program, pieces);
  while (!command.empty()) {
    const std::string word(take_word(command));
    if (access(word.c_str(), F_OK) != 0) add_pieces(word, pieces);
  }
  std::ranges::stable_sort(pieces, std::ranges::greater{}, &std::string::size);
  return pieces;
}

std::string without_echo(std::string_view text, std::string_view command) {
  return without_secrets(text, echoes_of(command));
}

}  // namespace lockmark
