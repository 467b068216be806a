#include "program/options/resume.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <sstream>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/report/read.hpp"
#include "program/options/combinations.hpp"
#include "program/options/declare.hpp"
#include "runner/console/progress.hpp"
#include "runner/next_step.hpp"
#include "runner/saving/result_folder.hpp"

namespace lockmark::cli {
namespace {

using word_vector = std::vector<std::string>;

constexpr std::string_view unsaved_options = "--out --resume --again";
constexpr std::string_view options_with_secrets =
    "--on --set --baseline --candidate --sweep --launch --push";
// These select rows, outputs or machines, so a resumed command may change them. The folder checks
// that every row still has the same job and target.
constexpr std::string_view changeable_options =
    "--on --targets --topologies --locks --client --scenarios --sweep --quick --repeat --repeats "
    "--format --junit --quiet --lang --order --wide --history --otava --benchmark-json "
    "--bencher-json --commit --prometheus --push --metrics-linger --agents-within --hosts --launch "
    "--listen --invitation --identity --remote-program --send-binary --out --resume --again "
    "--junit-label --bmf-version";

// One side of a gate is a list of words. Unless it has quotes, each word can be judged on its own.
bool is_side_without_secrets(const std::string& side) {
  if (side.find_first_of("'\"") != std::string::npos) return false;
  std::istringstream words(side);
  for (std::string word; words >> word;) {
    const bool is_setting = word.find('=') != std::string::npos;
    if (!is_setting || (!word.starts_with("client=") && without_secrets(word) != word))
      return false;
  }
  return true;
}

struct option_value {
  std::string name;  // empty for an argument
  std::string value;
  bool is_flag = false;
  bool is_path = false;

  std::string word() const { return name.empty() ? value : is_flag ? name : name + "=" + value; }
  // Options with the same key replace each other. Each job key of --set is separate, and so is each
  // limit, because the saved runs were judged by all of them.
  std::string key() const {
    if (matches_any("--fail --require", name)) return word();
    return name == "--set" ? value.substr(0, value.find('=')) : name;
  }
  std::string saved_value() const {
    if (!matches_any(options_with_secrets, name)) return value;
    if (key() == "trace.columns") return value;  // "time=ts:ms,key=@lock" resembles a login
    if (matches_any("--baseline --candidate", name) && is_side_without_secrets(value)) return value;
    return name == "--push" ? without_logins(value) : without_secrets(value);
  }
};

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
    const word_vector words =
        report::from_content(report::read_run(folder / entry->run), [](const auto& content) {
          return content.at("run").at("arguments").template get<word_vector>();
        });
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
      return other.name == option.name && other.value == option.saved_value();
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
             other.value == option.saved_value();
    });
    return option.key() == old.key() && (!only_restores || old.value == option.saved_value());
  };
  std::vector<option_value> kept;
  for (const option_value& old : saved) {
    const auto is_replaced_by = [&](const option_value& option) { return replaces(option, old); };
    if (matches_any(unsaved_options, old.name) || std::ranges::any_of(given, is_replaced_by)) {
      continue;
    }
    if (matches_any(options_with_secrets, old.name) &&
        old.value.find(hidden) != std::string::npos) {
      throw usage_error("--resume: {} {} was saved without its secret; give that option again",
                        old.name, shell_word(printable(old.value)));
    }
    kept.push_back(old);
  }
  return kept;
}

void return_to(const std::string& directory, std::vector<option_value>& given) {
  std::error_code missing;
  if (!std::filesystem::is_directory(directory, missing) ||
      std::filesystem::equivalent(directory, ".", missing)) {
    return;
  }
  for (option_value& option : given) {
    // A job or a client may be a built-in name instead of a file.
    const bool may_be_name =
        option.name.empty() || matches_any("--client --scenarios", option.name);
    if (!option.is_path || (may_be_name && !std::filesystem::exists(option.value, missing)))
      continue;
    option.value = std::filesystem::absolute(option.value).string();
  }
  std::filesystem::current_path(directory);
}

// Arguments come first, because an option with several values would take them.
word_vector command_words(std::vector<option_value> values) {
  std::ranges::stable_partition(values, [](const option_value& v) { return v.name.empty(); });
  word_vector words;
  for (const option_value& option : values) {
    // CLI11 would take the next word as the value of "--NAME=".
    if (option.is_flag || !option.value.empty()) words.push_back(option.word());
  }
  return words;
}

}  // namespace

std::vector<std::string> options_to_save(const CLI::App& command) {
  std::vector<option_value> values = values_of(command);
  std::erase_if(values, [](const option_value& v) { return matches_any(unsaved_options, v.name); });
  for (option_value& option : values) option.value = option.saved_value();
  return command_words(std::move(values));
}

std::vector<std::string> with_saved_options(const std::vector<std::string>& words,
                                            const declaration& declare) {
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

  resume->value = folder_with_index(resume->value, command);
  const std::string folder = resume->value;
  const result_index index = index_to_resume(folder, command);
  auto saved = parse_values(
      command, index.has_only_runs ? options_in_runs(folder, index) : index.options, declare);
  if (!saved) {
    throw usage_error("--resume: the options in {} are not valid in this version of lockmark",
                      index_file(folder, command).string());
  }
  refuse_changes(*given, *saved, command, folder);
  std::vector<option_value> all = remaining_options(std::move(*saved), *given);
  return_to(index.directory, *given);
  all.insert(all.end(), given->begin(), given->end());
  word_vector merged = command_words(std::move(all));
  merged.insert(merged.begin(), words.begin(), words.begin() + 2);
  return merged;
}

}  // namespace lockmark::cli
