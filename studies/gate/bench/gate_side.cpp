#include "studies/gate/bench/gate_side.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "deploy/local/server_settings.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/settings.hpp"
#include "harness/job/target/target.hpp"
#include "runner/jobs/options.hpp"
#include "runner/jobs/short_options.hpp"

namespace lockmark::cli {
namespace {

// An executable file as an absolute path, which is valid in any folder.
std::string program_at(const std::string& name, const std::string& path) {
  std::error_code failed;
  const auto file = std::filesystem::canonical(path, failed);
  const auto all = std::filesystem::perms::owner_exec | std::filesystem::perms::group_exec |
                   std::filesystem::perms::others_exec;
  const bool runs =
      !failed && std::filesystem::is_regular_file(file) &&
      (std::filesystem::status(file).permissions() & all) != std::filesystem::perms::none;
  if (!runs) {
    throw usage_error(
        "--{}: with={} is not an executable file; give the path of a lockmark executable", name,
        path);
  }
  return file.string();
}

bool is_side_key(const std::string& key) {
  const auto matches = [&key](const auto& option) { return matches_glob(option.name, key); };
  return key == "on" || key == "with" || key == "client" || key == "clients" || key == "rate" ||
         std::ranges::any_of(config::job_keys(), matches);
}

}  // namespace

std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words;
  std::string word;
  bool begun = false;
  char quote = '\0';
  int depth = 0;
  for (const char c : text) {
    if (quote != '\0') {
      if (c == quote) {
        quote = '\0';
      } else {
        word += c;
      }
    } else if (c == '\'' || c == '"') {
      quote = c;
      begun = true;
    } else if (c == ' ' && depth == 0) {
      if (begun) words.push_back(std::move(word));
      word.clear();
      begun = false;
    } else {
      depth += c == '(' ? 1 : c == ')' ? -1 : 0;
      word += c;
      begun = true;
    }
  }
  if (begun) words.push_back(std::move(word));
  return words;
}

gate_side read_side(gate_side common, const std::string& name,
                    const std::vector<std::string>& given) {
  gate_side side = std::move(common);
  side.name = name;
  for (const std::string& text : given) {
    bool may_continue = false;  // the previous word may be the start of a connection string
    for (const std::string& word : words_of(text)) {
      const auto equals = word.find('=');
      const bool has_key = equals != 0 && equals < word.find_first_of(":@;");
      const std::string key = word.substr(0, equals);
      if (may_continue && !(has_key && is_side_key(key))) {
        // The word may be part of a password.
        throw usage_error(
            "--{0}: expected a job key after the target; put a connection string with spaces "
            "in quotes: --{0} \"on='host=HOST dbname=NAME'\"",
            name);
      }
      if (!has_key) {
        // It may be a target without its "on=", and so contain a password.
        throw usage_error(
            "--{}: expected on=TARGET, with=PATH or a job's KEY=VALUE (such as lock=redis/lua), "
            "not {}",
            name, config::in_quotes(config::redacted_argument(word)));
      }
      may_continue = find_secret_value(word) != word.npos;
      if (key == "on") {
        side.target = word.substr(equals + 1);
        may_continue = !config::parse_target(side.target);
        continue;
      }
      if (key == "with") {
        side.program = program_at(name, word.substr(equals + 1));
      } else if (key == "client") {
        const std::vector<std::string> client = read_client(word.substr(equals + 1)).settings();
        side.set.insert(side.set.end(), client.begin(), client.end());
        side.own_set.insert(side.own_set.end(), client.begin(), client.end());
      } else if (const auto wrong = config::key_problem(key)) {
        throw usage_error("--{}: {}", name, wrong->sentence);
      } else {
        side.set.push_back(word);
        side.own_set.push_back(word);
      }
      side.own.push_back(config::redacted_argument(word));
    }
  }
  return side;
}

void apply_load_words(gate_side& side, const std::string& clients, config::job job) {
  short_options load;
  const auto take = [&load](const std::string& word) {
    const std::string_view key = key_in(word);
    if (key != "clients" && key != "rate") return false;
    (key == "rate" ? load.rate : load.clients) = word.substr(key.size() + 1);
    return true;
  };
  std::erase_if(side.set, take);
  std::erase_if(side.own_set, take);
  for (const std::string& setting : side.set) config::apply_set(job, setting);
  if (load.clients.empty() && !clients.empty() &&
      job.clients_in_all() != config::parse_count(clients).value())
    load.clients = clients;
  std::ranges::move(settings_of(load, job, side.own_set), std::back_inserter(side.set));
  if (!load.rate.empty()) side.own_set.push_back("load.rate=" + stated_settings(load).at(0).value);
}

std::string side_text(const gate_side& side, const std::string& lock,
                      const resolved_target& where) {
  std::string rest;
  for (const std::string& word : side.own) {
    if (!word.starts_with("lock=")) rest += fmt::format(", {}", word);
  }
  const bool has_settings = !local::settings_in(where.local_name).empty();
  return fmt::format("{} on {}{}", lock,
                     has_settings ? "local:" + where.local_name : where.redacted, rest);
}

}  // namespace lockmark::cli
