#include "runner/saving/junit_names.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <regex>
#include <string_view>

#include "drivers/exec/sources/sha256.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/output/junit/junit.hpp"

namespace lockmark::cli {
namespace {

// These choose outputs, machines or the length of the measurement, or differ in every pipeline.
constexpr std::string_view options_outside_junit_names =
    "--format --out --junit --quiet --verbose --brief --lang --order --wide --otava "
    "--benchmark-json "
    "--bencher-json --bmf-version --commit --prometheus --push --metrics-linger --resume --again "
    "--agents-within --hosts --launch --listen --invitation --identity --remote-program "
    "--send-binary --password-command --parallel --quick --full --repeat --repeats --seed --prefix";

std::string junit_option_name(const std::string& word) {
  return word.starts_with("--") ? word.substr(0, word.find('=')) : "";
}

// Turns "--NAME", "VALUE" into "--NAME=VALUE".
std::vector<std::string> with_attached_values(const std::vector<std::string>& words) {
  std::vector<std::string> all;
  for (const std::string& word : words) {
    const bool lacks_value =
        !all.empty() && all.back().starts_with("--") && all.back().find('=') == std::string::npos;
    if (lacks_value && !word.starts_with("--")) {
      all.back() += "=" + word;
    } else {
      all.push_back(word);
    }
  }
  return all;
}

// Replaces `folder` where it is at the start of a path.
void replace_leading_folder(std::string& text, std::string folder, std::string_view replacement) {
  if (!folder.ends_with('/')) folder += '/';
  if (folder.size() == 1 || !folder.starts_with('/')) return;
  for (auto at = text.find(folder); at != std::string::npos; at = text.find(folder, at + 1)) {
    if (at == 0 || std::string_view(" =:,('\"").find(text[at - 1]) != std::string_view::npos) {
      text.replace(at, folder.size(), replacement);
    }
  }
}

std::string without_volatile_parts(std::string text, const std::string& directory) {
  static const std::regex target(R"(\bon[= ]|://)");
  static const std::regex port(R"(:\d{1,5}\b|[ &;]?\b[Pp]ort=\d+)");
  static const std::regex temporary_folder(R"((^|[ =:,('"])(/var)?/tmp/[^/ ]+/)");
  static const std::regex temporary_name(R"(\btmp\.[0-9A-Za-z]{6,}|\d{8}-\d{6})");
  // A decimal number counts as an ID only inside a name, so that uniform(1000000) stays.
  static const std::regex id(R"((?:([-_/@])|\b(?=\d*[a-f]))[0-9a-f]{7,}(?![0-9A-Za-z]))");
  // std::regex needs stack space for each character of a match.
  constexpr std::size_t longest_text = 1000;
  text.resize(std::min(text.size(), longest_text));
  replace_leading_folder(text, directory, "");
  for (const char* variable : {"RUNNER_TEMP", "TMPDIR"}) {
    if (const char* folder = std::getenv(variable)) replace_leading_folder(text, folder, "/tmp/");
  }
  if (std::regex_search(text, target)) text = std::regex_replace(text, port, "");
  text = std::regex_replace(text, temporary_folder, "$1/tmp/*/");
  text = std::regex_replace(text, temporary_name, "*");
  return std::regex_replace(text, id, "$1*");
}

// GitLab stores at most 255 characters of a suite name, so a long label ends with a digest.
std::string shortened_junit_label(const std::string& label) {
  constexpr std::size_t longest_label = 180;
  if (label.size() <= longest_label) return label;
  const std::string digest = exec::sha256_of_text(label);
  const std::size_t space = label.rfind(' ', longest_label - 13);
  return label.substr(0, space == std::string::npos ? 0 : space + 1) + "... " +
         digest.substr(digest.size() - 8);
}

}  // namespace

std::string junit_label(const std::vector<std::string>& options, const std::string& suite,
                        const std::string& directory) {
  std::vector<std::string> words;
  for (const std::string& word : with_attached_values(options)) {
    const std::string name = junit_option_name(word);
    if (name == "--junit-label") return word.substr(std::min(name.size() + 1, word.size()));
    const bool repeats_suite = name.empty() && (" " + suite).ends_with(" " + word);
    // Only in `gate` does --metrics name metrics. Elsewhere it is an address.
    const bool is_address = name == "--metrics" && word.find(':') != std::string::npos;
    if (repeats_suite || is_address || word.starts_with("--set=seed=") ||
        word.starts_with("--set=prefix=") || matches_any(options_outside_junit_names, name)) {
      continue;
    }
    words.push_back(without_volatile_parts(word, directory));
  }
  std::ranges::stable_sort(words, {}, junit_option_name);
  return shortened_junit_label(joined(distinct(words), {}, " "));
}

std::vector<report::test_case> with_junit_names(std::vector<report::test_case> cases,
                                                const std::vector<std::string>& options,
                                                std::string directory) {
  std::error_code unknown;
  if (directory.empty()) directory = std::filesystem::current_path(unknown).string();
  std::map<std::string, std::string> suites;
  for (report::test_case& c : cases) {
    std::string& suite = suites[c.scenario];
    if (suite.empty()) {
      const std::string label = junit_label(options, c.scenario, directory);
      suite = c.scenario.empty() ? "lockmark" : without_volatile_parts(c.scenario, directory);
      if (!label.empty()) suite += " (" + label + ")";
    }
    c.scenario = suite;
    // A single word is the ID of a metric or of an audit case.
    if (c.name.find(' ') != std::string::npos) c.name = without_volatile_parts(c.name, directory);
  }
  return cases;
}

std::string junit_text(const report::output& result, const std::vector<std::string>& options) {
  return report::junit_xml(with_junit_names(report::junit_cases(result), options));
}

}  // namespace lockmark::cli
