#include "harness/job/redaction.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "harness/base/files.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"
#include "harness/base/words.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/option_secrets.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"
#include "harness/job/values/public_value.hpp"

namespace lockmark::config {
namespace {

// "1.command" of the group "faults", or "faults.1.command".
bool names_a_command(std::string_view key) {
  return key.ends_with(".command") || key.ends_with(".undo");
}

// Also accepts spaces in the names of existing files, as --on does.
std::optional<target> target_in(std::string_view text) {
  std::string url(text);
  for (auto at = url.find(' ', url.find('?')); at != url.npos; at = url.find(' ', at)) {
    url.replace(at, 1, "%20");
  }
  const auto read = parse_target(url);
  if (!read) return std::nullopt;
  const auto is_understood = [](const auto& parameter) {
    return parameter.second.find(' ') == std::string::npos || has_file(parameter.second);
  };
  if (url != text && !std::ranges::all_of(read->query, is_understood)) return std::nullopt;
  return *read;
}

bool is_switch(std::string_view value) {
  return is_one_of(value, "true false yes no on off");
}

// A switch such as options.fencing_tokens=true is not a secret.
bool is_option_switch(std::string_view key, std::string_view value) {
  return key.starts_with("options.") && is_switch(value);
}

// Such as "5.0.0-beta.2" or "v4.13".
bool is_version_number(std::string_view text) {
  take_prefix(text, "v");
  const std::size_t end = text.find_first_not_of("0123456789");
  return end > 0 && (end == text.npos || text[end] == '.') && all_of(text, ".-+_");
}

// A label shows free text, so more of its names count as secret.
bool labels_a_secret(std::string_view key, std::string_view value) {
  return key.starts_with("options.") && !is_public_value(value) &&
         matches_any("*key *auth*", lower_case(key));
}

// The key without the name of an operation or a metric. Those names, such as refresh_token, say
// nothing about the value: "operations.NAME.hold=5ms", "NAME.p99=5%" and "NAME.tps>=100".
std::string_view setting_in(std::string_view key) {
  if (key.starts_with("options.")) return key;
  if (key.ends_with('<') || key.ends_with('>')) return {};
  const bool is_tolerance = key.ends_with("p50") || key.ends_with("p99") || key.ends_with("rate");
  return is_tolerance || key.starts_with("operations.") ? key.substr(key.rfind('.') + 1) : key;
}

// Whether a list of settings may have a fault's command, as opposed to "operations.undo.hold=1ms".
bool mentions_a_command(std::string_view text) {
  for (const std::string_view sign : {".command", ".undo"}) {
    for (auto at = text.find(sign); at != text.npos; at = text.find(sign, at + 1)) {
      if (!text.substr(0, at).ends_with("operations")) return true;
    }
  }
  return false;
}

// A client such as "name@3.45.1". After the '@' of a login, only an IPv4 address looks similar.
bool is_name_with_version(std::string_view value) {
  const std::string_view version = cut_at(value, '@').value_or("");
  const bool is_number = !version.empty() && version.front() >= '0' && version.front() <= '9';
  const bool is_address = std::ranges::count(version, '.') == 3 && version.back() <= '9';
  return is_number && !is_address && all_of(value, "-_") && all_of(version, ".-+_");
}

std::string redacted_value(std::string_view name, std::string_view value) {
  if (names_a_command(name)) return shown_command(value);
  const bool is_secret = names_a_secret(setting_in(name)) && !is_option_switch(name, value);
  if (is_secret || labels_a_secret(name, value)) return std::string(hidden);
  if (has_file(value) || is_name_with_version(value)) return std::string(value);
  if (const auto target = target_in(value)) return target->redacted();
  // Text that is neither a target nor a plain value may contain a target or a command.
  const auto has = [value](std::string_view sign) { return value.find(sign) != value.npos; };
  const bool doubtful = has("://") || has("@") || mentions_a_command(value) ||
                        std::ranges::any_of(schemes(), [&](const scheme& s) {
                          return s.form == target_form::command && has(fmt::format("{}:", s.name));
                        });
  return doubtful ? std::string(hidden) : without_credentials(value);
}

// A shell command such as "TOKEN=abc lockmark agent". A variable of any name may hold a secret.
bool sets_a_variable(std::string_view command) {
  constexpr std::string_view capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  if (command.find(' ') == command.npos) return false;
  for (auto equals = command.find('='); equals != command.npos;
       equals = command.find('=', equals + 1)) {
    const std::string_view before = command.substr(0, equals);
    const std::size_t name = before.find_last_not_of(capitals) + 1;
    const bool begins_a_word =
        name == 0 || std::string_view(" ;&(=,'\"").find(before[name - 1]) != command.npos;
    if (name < equals && begins_a_word) return true;
  }
  return false;
}

std::string redacted_option(std::string_view name, std::string_view value) {
  if (is_public_option(name, value)) return std::string(value);
  if (name == "command") return shown_command(value);
  if (name == "client") return has_file(value) ? std::string(value) : without_credentials(value);
  if (name == "config" && has_file(value)) return std::string(value);
  const auto target = name == "server" ? target_in(value) : std::nullopt;
  return target ? target->redacted() : std::string(hidden);
}

// In "where=user:alice,key=id", the filter's values are data from the trace.
std::string redacted_columns(std::string_view columns) {
  std::string shown;
  std::string item;  // up to its first colon
  bool is_quoted = false;
  bool is_hiding = false;
  for (const char c : columns) {
    if (c == '"') is_quoted = !is_quoted;
    if (c == ',' && !is_quoted) {
      item.clear();
      is_hiding = false;
    } else if (c != ' ') {
      item += c;
    }
    if (is_hiding) continue;
    shown += c;
    is_hiding = c == ':' && !is_quoted && lower_case(item).starts_with("where=");
    if (is_hiding) shown += hidden;
  }
  return shown;
}

// The value of a job key with this content, as it may be stored.
std::string redacted_text(key_content content, std::string_view key, std::string_view text) {
  switch (content) {
    case key_content::ordinary:
    case key_content::trace_path: break;
    case key_content::target_url: return redacted_target(text);
    case key_content::column_mapping: return redacted_columns(text);
    case key_content::fault_commands:
      if (names_a_command(key)) return shown_command(text);
      break;
    case key_content::lock_options: return redacted_option(key.substr(key.find('.') + 1), text);
  }
  return std::string(text);
}

// `word` follows `option` on a command line, or is its value after an equals sign.
std::string redacted_value_of(std::string_view option, std::string_view word) {
  if (option == "--launch") return shown_command(word);
  if (option == "--columns") return redacted_columns(word);
  if (option == "--on") return redacted_target(word);
  return redacted_setting(word);
}

}  // namespace

bool is_public_option(std::string_view name, std::string_view value) {
  if (names_a_secret(name)) return value.empty() || is_switch(value);
  return is_public_value(value) || (name == "version" && is_version_number(value));
}

std::vector<std::string> secrets_in_option(std::string_view name, const std::string& value) {
  std::vector<std::string> secrets = credentials_in(value);
  if (redacted_option(name, value) == hidden) secrets.insert(secrets.begin(), value);
  return secrets;
}

job redacted(job whole) {
  for (const job_key& row : job_keys()) {
    if (row.content == key_content::ordinary) continue;
    for (const auto& [key, text] : row.write(whole))
      row.read(whole, key, redacted_text(row.content, key, text));
  }
  return whole;
}

std::vector<std::string> hidden_keys(const job& read) {
  std::vector<std::string> keys;
  for (const key_content content : {key_content::target_url, key_content::column_mapping,
                                    key_content::fault_commands, key_content::lock_options}) {
    for (const auto& [key, text] : settings_with(content, read)) {
      if (content == key_content::fault_commands && !names_a_command(key)) continue;
      const bool has_parts = content == key_content::column_mapping || names_a_target(key);
      if (is_hidden(text) || (has_parts && text.contains(hidden))) keys.push_back(key);
    }
  }
  return keys;
}

bool names_a_target(std::string_view key) {
  const job_key* const row = find_job_key(key);
  return key == "options.server" || (row != nullptr && row->content == key_content::target_url);
}

std::string redacted_setting(std::string_view setting) {
  std::string_view key = setting;
  const std::optional<std::string_view> value = cut_at(key, '=');
  if (!value) return redacted_argument(setting);
  // A setting may be mistyped, so keys that need no special rule are judged like any argument.
  const job_key* const row = key.find_first_of(": @\t\n") == key.npos ? find_job_key(key) : nullptr;
  const key_content content = row != nullptr ? row->content : key_content::ordinary;
  if (content == key_content::target_url || content == key_content::column_mapping ||
      content == key_content::lock_options)
    return fmt::format("{}={}", key, redacted_text(content, key, *value));
  return redacted_argument(setting);
}

std::string redacted_target(std::string_view text) {
  return text.contains('=') && !target_in(text) ? std::string(hidden) : redacted_argument(text);
}

std::string redacted_argument(std::string_view word) {
  if (const auto target = target_in(word)) return target->redacted();
  // The password options of mysql and redis-cli.
  if (word.size() > 2 && (word.starts_with("-p") || word.starts_with("-a"))) {
    return std::string(word.substr(0, 2)).append(hidden);
  }
  const auto equals = word.find('=');
  const auto key = word.substr(0, equals);
  const bool is_key = key.find_first_of(": @\t\n") == key.npos;
  const bool is_setting = is_key && key.find_first_of("abcdefghijklmnopqrstuvwxyz") != key.npos;
  // "User ID=u;Pwd=..." is a connection string, of which only the password is hidden.
  const bool is_login = word.find(';') != word.npos && without_credentials(word) != word;
  if (!is_setting && !is_login && sets_a_variable(word)) return std::string(hidden);
  if (equals == word.npos || !is_key) {
    const bool odd = word.starts_with("faults.") && word.find(' ') != word.npos;
    return odd ? std::string(hidden) : redacted_value("", word);
  }
  const auto value = word.substr(equals + 1);
  if (find_secret_value(word) == equals + 1 &&
      !(names_a_secret(key) && is_option_switch(key, value)))
    return fmt::format("{}={}", key, hidden);
  const bool nested = key.starts_with("--");
  return std::string(key) + '=' + (nested ? redacted_argument(value) : redacted_value(key, value));
}

std::vector<std::string> redacted_arguments(const std::vector<std::string>& words) {
  std::vector<std::string> shown;
  bool hiding = false;
  std::string option;  // the one that the next word belongs to
  for (const std::string& word : words) {
    const std::string name = word.substr(0, word.find('='));
    if (word.starts_with("--")) {
      hiding = false;
      option = name;
    }
    if (hiding) {
      shown.emplace_back(hidden);
    } else if (word.starts_with("--") && name != word && redacted_argument(name) == name) {
      const std::string value = word.substr(name.size() + 1);
      shown.push_back(name + '=');
      shown.back() += names_a_secret(name) ? std::string(hidden) : redacted_value_of(name, value);
    } else {
      shown.push_back(word.starts_with("--") ? redacted_argument(word)
                                             : redacted_value_of(option, word));
    }
    // --on takes several words, and the others one.
    if (word != option && option != "--on") option.clear();
    const bool is_name =
        (name != word || word.starts_with("--")) && name.find_first_of(".:/") == name.npos;
    hiding = hiding || (is_name && names_a_secret(setting_in(name))) || word == "password" ||
             word == "-p" || word == "-a";
  }
  return shown;
}

std::string without_quoted_credentials(std::string message, const std::vector<std::string>& words) {
  for (const std::string_view word : words) {
    const auto equals = word.find('=');
    // A message may quote only the key or the value of KEY=VALUE.
    for (const std::string_view part : {word, word.substr(equals + 1), word.substr(0, equals)}) {
      if (without_credentials(part) == part) continue;
      const auto target = parse_target(part);
      // A URL without a password may be part of a command that the message suggests.
      if (target && target->redacted().find(hidden) == std::string::npos) continue;
      const std::string shown = without_credentials(part);
      for (auto at = message.find(part); at != message.npos;
           at = message.find(part, at + shown.size())) {
        message.replace(at, part.size(), shown);
      }
    }
  }
  return message;
}

}  // namespace lockmark::config
