#include "program/options/resume.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/password_command.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"
#include "harness/job/redaction.hpp"
#include "harness/output/rows/read.hpp"
#include "program/options/combinations.hpp"
#include "program/options/declare.hpp"
#include "program/options/foreign_folder.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/short_options.hpp"
#include "runner/next_step.hpp"
#include "runner/saving/folder_origin.hpp"
#include "runner/saving/latest_result.hpp"
#include "runner/saving/result_folder.hpp"
#include "studies/gate/bench/gate_side.hpp"

namespace lockmark::cli {
namespace {

using word_vector = std::vector<std::string>;

constexpr std::string_view unsaved_options = "--out --resume --again --yes";
constexpr std::string_view options_with_secrets =
    "--on --set --columns --baseline --candidate --sweep --launch --push";
// These select rows, outputs or machines, so a resumed command may change them. The folder checks
// that every row still has the same job and target.
constexpr std::string_view changeable_options =
    "--on --targets --topologies --locks --client --scenarios --sweep --quick --repeat --repeats "
    "--format --junit --quiet --lang --order --wide --history --otava --benchmark-json "
    "--bencher-json --commit --prometheus --push --metrics-linger --agents-within --hosts --launch "
    "--listen --invitation --identity --remote-program --send-binary --out --resume --again "
    "--junit-label --bmf-version --yes --verbose --brief";

// One side of a gate is a list of words. Unless it has quotes, each word can be judged on its own.
bool is_side_without_secrets(const std::string& side) {
  if (side.find_first_of("'\"") != std::string::npos) return false;
  return std::ranges::all_of(words_in(side, white_space), [](const std::string& word) {
    return word.contains('=') && (word.starts_with("client=") || without_secrets(word) == word);
  });
}

// Options with the same key replace each other. Each job key of --set is separate, and so is each
// limit, because the saved runs were judged by all of them.
std::string key_of(const option_value& option) {
  if (matches_any("--fail --require", option.name)) return option.name + "=" + option.value;
  return option.name == "--set" ? option.value.substr(0, option.value.find('=')) : option.name;
}

// A target that needs no secret stays as it was typed, so that --resume can use it.
std::string saved_target(const std::string& target) {
  return config::redacted_target(target) == hidden ? std::string(hidden) : without_secrets(target);
}

std::string saved_setting(const std::string& setting) {
  const std::string shown = config::redacted_setting(setting);
  if (!shown.contains(hidden)) return setting;
  const bool is_target = config::names_a_target(key_in(setting));
  return is_target && !shown.ends_with(hidden) ? without_secrets(setting) : shown;
}

std::string saved_side(const std::string& side) {
  const auto is_hidden_target = [](const std::string& word) {
    return word.starts_with("on=") && config::redacted_target(word.substr(3)) == hidden;
  };
  if (std::ranges::any_of(words_of(side), is_hidden_target)) return std::string(hidden);
  if (is_side_without_secrets(side)) return side;
  const std::string shown = without_secrets(side);
  const auto has_secret = [](const std::string& word) { return without_secrets(word) != word; };
  // Only the first key of a side with several words is judged by its name.
  return shown == side && std::ranges::any_of(words_of(side), has_secret) ? std::string(hidden)
                                                                          : shown;
}

// Only an address and a group are saved. A login, a query or another path may have a token.
std::string saved_push_url(const std::string& url) {
  const std::string_view address = std::string_view(url).substr(0, url.find("/metrics/job/"));
  const auto scheme_end = address.find("://");
  const auto path = address.find('/', scheme_end == address.npos ? 0 : scheme_end + 3);
  const bool has_path = path != address.npos && path + 1 < address.size();
  return has_path || url.find_first_of("@?#") != url.npos ? std::string(hidden) : url;
}

std::string saved_value(const option_value& option) {
  const auto& [name, value, is_flag, is_path] = option;
  if (!matches_any(options_with_secrets, name)) return value;
  if (name == "--set") return saved_setting(value);
  if (name == "--sweep") return without_secrets(value);
  if (name == "--push") return saved_push_url(value);
  if (name == "--on") return saved_target(value);
  if (matches_any("--baseline --candidate", name)) return saved_side(value);
  const std::string shown = config::redacted_arguments({name, value}).back();
  return shown.contains(hidden) ? shown : value;
}

std::vector<option_value> values_of(const CLI::App& command) {
  std::vector<option_value> all;
  for (const CLI::Option* option : command.get_options()) {
    const word_vector& names = option->get_lnames();
    std::string name = names.empty() ? "" : "--" + names.front();
    if (option->check_lname("prometheus")) name = "--prometheus";
    const bool is_flag = option->get_expected_max() == 0;
    const bool is_path = matches_any("FILE DIR JOB RUN", option->get_type_name());
    for (const std::string& value : option->results()) {
      if (is_flag && !option->as<bool>()) continue;
      all.push_back({name, is_flag ? "" : value, is_flag, is_path});
    }
  }
  return all;
}

// Nothing if the words are not a valid command line.
std::optional<std::vector<option_value>> parse_values(const std::string& command, word_vector words,
                                                      const declaration& declare) {
  CLI::App app("", command);
  const command_action owner = declare(app);
  for (CLI::Option* option : app.get_options()) {
    // The other half of the options may be in the folder.
    for (CLI::Option* needed : option->get_needs()) option->remove_needs(needed);
  }
  std::ranges::reverse(words);
  try {
    app.parse(words);
  } catch (const CLI::ParseError&) {
    return std::nullopt;
  }
  return values_of(app);
}

// Older versions recorded the command line only in the runs.
word_vector options_in_runs(const std::filesystem::path& folder, const result_index& index) {
  for (auto entry = index.runs.rbegin(); entry != index.runs.rend(); ++entry) {
    if (!std::filesystem::exists(folder / entry->run / "run.json")) continue;
    const word_vector words = report::read_run(folder / entry->run).run.arguments;
    if (words.size() >= 2) return {words.begin() + 2, words.end()};
  }
  throw usage_error("--resume: {} has no runs; start the command again with --out",
                    folder.string());
}

// A gate creates its folder inside the one that --out names.
std::string folder_with_index(const std::string& folder, const std::string& command) {
  std::error_code missing;
  if (std::filesystem::exists(index_file(folder, command), missing)) return folder;
  word_vector found;
  for (const auto& entry : std::filesystem::directory_iterator(folder, missing)) {
    if (entry.is_symlink(missing)) continue;
    if (std::filesystem::exists(index_file(entry, command), missing)) found.push_back(entry.path());
  }
  if (found.size() <= 1) return found.empty() ? folder : found.front();
  std::ranges::sort(found);
  throw usage_error("--resume: {} contains several results; choose from {}", folder, joined(found));
}

void refuse_changes(const std::vector<option_value>& given, const std::vector<option_value>& saved,
                    const std::string& command, const std::string& folder) {
  for (const option_value& option : given) {
    if (option.name.empty() || matches_any(changeable_options, option.name)) continue;
    const auto is_same = [&option](const option_value& other) {
      return other.name == option.name &&
             (other.value == option.value || other.value == saved_value(option));
    };
    if (std::ranges::any_of(saved, is_same)) continue;
    throw usage_error(
        "--resume: the {} command in {} was started with different settings; omit {}, or start "
        "again with --out",
        command, folder, option.name);
  }
}

// The saved options that no given option replaces.
std::vector<option_value> remaining_options(std::vector<option_value> saved,
                                            const std::vector<option_value>& given) {
  // A secret replaces only the value that it was removed from, so other targets stay.
  const auto replaces = [&saved](const option_value& option, const option_value& old) {
    const bool only_restores = std::ranges::any_of(saved, [&option](const option_value& other) {
      return other.name == option.name && other.value != option.value &&
             other.value == saved_value(option);
    });
    return key_of(option) == key_of(old) && (!only_restores || old.value == saved_value(option));
  };
  std::vector<option_value> kept;
  for (const option_value& old : saved) {
    const auto is_replaced_by = [&](const option_value& option) { return replaces(option, old); };
    if (matches_any(unsaved_options, old.name) || std::ranges::any_of(given, is_replaced_by)) {
      continue;
    }
    if (matches_any(options_with_secrets, old.name) &&
        old.value.find(hidden) != std::string::npos) {
      throw usage_error(
          "--resume: {} {} may contain a secret, so it was not saved; give that option again",
          old.name, shell_word(printable(old.value)));
    }
    kept.push_back(old);
  }
  return kept;
}

constexpr std::string_view file_parameters =
    "*password-file ca cert key passfile sslcert sslkey sslrootcert sslcrl sslcrldir";

bool is_other_file_there(const std::filesystem::path& file,
                         const std::filesystem::path& destination) {
  std::error_code missing;
  return std::filesystem::exists(file, missing) &&
         !std::filesystem::equivalent(file, destination / file, missing);
}

std::string anchored_target(const std::string& target, const std::filesystem::path& destination) {
  std::string_view base = target;
  std::optional<std::string_view> rest = cut_at(base, '?');
  std::string result(base);
  for (char separator = '?'; rest; separator = '&') {
    std::string_view pair = *rest;
    rest = cut_at(pair, '&');
    std::string_view name = pair;
    const auto file = percent_decoded(cut_at(name, '=').value_or(""));
    result += separator;
    if (matches_any(file_parameters, name) && file && is_other_file_there(*file, destination)) {
      result += fmt::format("{}={}", name,
                            percent_encoded(std::filesystem::absolute(*file).string(), "-._~/"));
    } else {
      result += pair;
    }
  }
  return result;
}

// The shell command, made to run in the current directory wherever it is started.
std::string anchored_command(const std::string& command) {
  return fmt::format("cd {} || exit; {}", shell_word(std::filesystem::current_path().string()),
                     command);
}

// A value that means the same in `destination` as the option's value does here.
std::string anchored_value(const option_value& option, const std::filesystem::path& destination) {
  if (option.name == "--launch") return anchored_command(option.value);
  if (option.name == "--on") return anchored_target(option.value, destination);
  // A job or a client may be a built-in name instead of a file.
  const bool may_be_name = option.name.empty() || matches_any("--client --scenarios", option.name);
  std::error_code missing;
  if (!option.is_path || (may_be_name && !std::filesystem::exists(option.value, missing)))
    return option.value;
  return std::filesystem::absolute(option.value).string();
}

// The password command of the environment stays with the user's own folders, as their options do.
void return_to(const std::string& directory, std::vector<option_value>& given,
               bool anchors_password_command) {
  std::error_code missing;
  if (!std::filesystem::is_directory(directory, missing) ||
      std::filesystem::equivalent(directory, ".", missing)) {
    return;
  }
  for (option_value& option : given) option.value = anchored_value(option, directory);
  if (anchors_password_command && has_password_command()) {
    const std::string command = anchored_command(std::getenv(password_command_variable));
    ::setenv(password_command_variable, command.c_str(), 1);
  }
  std::filesystem::current_path(directory, missing);
}

// The command's reports are written anew, so a link in their place would redirect them.
void remove_result_links(const std::filesystem::path& folder, const std::string& command) {
  const std::string results =
      fmt::format("{0}.* {0}_*.json report.html benchmark.json bencher.json", command);
  std::error_code unknown;
  for (const auto& entry : std::filesystem::directory_iterator(folder, unknown)) {
    if (!entry.is_symlink(unknown) || !matches_any(results, entry.path().filename().string()))
      continue;
    const std::string name = printable(entry.path().string());
    if (entry.path() == index_file(folder, command)) {
      throw usage_error("--resume: {} is a symbolic link; replace it with the file", name);
    }
    const std::string target = printable(std::filesystem::read_symlink(entry, unknown).string());
    if (!std::filesystem::remove(entry, unknown)) {
      throw usage_error("--resume: {} is a symbolic link; remove it", name);
    }
    print_message(
        fmt::format("lockmark: warning: removed the symbolic link {} to {}", name, target));
  }
}

// An argument such as "--launch=COMMAND" would be an option when the words are parsed again.
bool has_disguised_option(const std::vector<option_value>& saved) {
  return std::ranges::any_of(
      saved, [](const option_value& v) { return v.name.empty() && v.value.starts_with('-'); });
}

// Arguments come first, because an option with several values would take them.
word_vector command_words(std::vector<option_value> values) {
  std::ranges::stable_partition(values, [](const option_value& v) { return v.name.empty(); });
  word_vector words;
  for (const option_value& option : values) {
    if (option.is_flag) words.push_back(option.name);
    // CLI11 would take the next word as the value of "--NAME=".
    if (option.value.empty()) continue;
    words.push_back(option.name.empty() ? option.value : option.name + "=" + option.value);
  }
  return words;
}

}  // namespace

std::vector<std::string> options_to_save(const CLI::App& command) {
  std::vector<option_value> values = values_of(command);
  std::erase_if(values, [](const option_value& v) { return matches_any(unsaved_options, v.name); });
  for (option_value& option : values) option.value = saved_value(option);
  return command_words(std::move(values));
}

std::vector<std::string> with_saved_options(const std::vector<std::string>& words,
                                            const declaration& declare,
                                            bool has_typed_password_command) {
  const std::string& command = words.at(1);
  const auto is_resume = [](const std::string& word) { return word.starts_with("--resume"); };
  if (std::ranges::none_of(words, is_resume) || !refusal_text(command, {"--resume"}).empty()) {
    return words;
  }
  // The caller reports a malformed command line when it parses the words.
  auto given = parse_values(command, {words.begin() + 2, words.end()}, declare);
  if (!given) return words;
  const auto resume = std::ranges::find(*given, "--resume", &option_value::name);
  if (resume == given->end()) return words;
  word_vector names;
  for (const option_value& option : *given) names.push_back(option.name);
  if (!refusal_text(command, names).empty()) return words;

  const std::filesystem::path named = folder_with_index(resume->value, command);
  const std::filesystem::path named_place = std::filesystem::absolute(named);
  resume->value = latest_folder(named, command);
  const std::string folder = resume->value;
  const result_index index = index_to_resume(folder, command);
  const bool is_own = is_own_folder(folder, index);
  if (!is_own) refuse_special_files(folder, index);
  auto saved = parse_values(
      command, index.has_only_runs ? options_in_runs(folder, index) : index.options, declare);
  if (!saved || has_disguised_option(*saved)) {
    throw usage_error("--resume: the options in {} are not valid in this version of lockmark",
                      index_file(folder, command).string());
  }
  refuse_changes(*given, *saved, command, folder);
  std::vector<option_value> all = remaining_options(std::move(*saved), *given);
  const std::filesystem::path place = std::filesystem::absolute(folder);
  return_to(index.directory, *given, has_typed_password_command || !is_own);
  if (!is_own) skip_outside_outputs(named_place, all);
  require_consent(place, index, is_own ? exposed_inputs(place, index, all) : all,
                  std::ranges::count(names, "--yes") > 0);
  remove_result_links(place, command);
  all.insert(all.end(), given->begin(), given->end());
  word_vector merged = command_words(std::move(all));
  merged.insert(merged.begin(), words.begin(), words.begin() + 2);
  return merged;
}

}  // namespace lockmark::cli
