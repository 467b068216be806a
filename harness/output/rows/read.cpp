#include "harness/output/rows/read.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <future>
#include <thread>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/json_depth.hpp"
#include "harness/output/text/escape.hpp"

namespace lockmark::report {
namespace {

namespace fs = std::filesystem;
using json = nlohmann::ordered_json;

constexpr std::string_view known_major = "1";
constexpr int deepest_value = 64;

std::string text_in(const fs::path& file) {
  std::error_code unknown;
  if (fs::exists(file, unknown)) return read_input_file(file, max_result_bytes);
  throw usage_error(
      "{}: cannot be read; expected a run.json file or a run folder that contains one",
      file.string());
}

json parse(std::string_view text, const std::string& file) {
  json content;
  try {
    content = json::parse(text);
  } catch (const json::parse_error& e) {
    throw usage_error("{}: invalid JSON at byte {}", file, e.byte);
  } catch (const json::out_of_range&) {
    throw usage_error("{}: contains a number that is too large", file);
  }
  if (is_nested_deeper(text, deepest_value))
    throw usage_error("{}: its JSON is nested too deeply", file);
  return content;
}

// The library's messages start with a code, such as "[json.exception.type_error.302] ".
std::string without_code(std::string_view why) {
  if (why.starts_with("[json.")) why.remove_prefix(why.find(' ') + 1);
  return terminal_text(why);
}

}  // namespace

recorded_run::recorded_run(std::string folder_name, json content)
    : name(std::move(folder_name)), content_(std::make_shared<json>(std::move(content))) {
  try {
    static_cast<stored::run_record&>(*this) = stored::load_run(*content_);
  } catch (const json::exception& e) {
    refuse_content(*this, e.what());
  }
}

json parse_result(std::string_view text, const std::string& file, const char* version_field,
                  std::string_view kind) {
  json content = parse(text, file);
  const json version = content.is_object() ? content.value(version_field, json()) : json();
  if (!version.is_string()) {
    throw usage_error("{}: has no {}; expected {} file written by lockmark", file, version_field,
                      kind);
  }
  const auto number = version.get<std::string>();
  if (number.substr(0, number.find('.')) != known_major) {
    throw usage_error("{}: has {} {}, but this version of lockmark reads only {}.x", file,
                      version_field, terminal_text(number), known_major);
  }
  return content;
}

recorded_run read_run(const fs::path& path) {
  const fs::path file = fs::is_directory(path) ? path / "run.json" : path;
  return run_in(text_in(file), file);
}

std::vector<recorded_run> read_runs(const std::vector<fs::path>& paths) {
  constexpr std::size_t fewest_per_thread = 16;
  const std::size_t each = std::max(
      fewest_per_thread, 1 + (paths.size() / std::max(1U, std::thread::hardware_concurrency())));
  std::vector<recorded_run> runs(paths.size());
  const auto read_from = [&](std::size_t first) {
    for (std::size_t n = first; n < std::min(first + each, paths.size()); ++n)
      runs[n] = read_run(paths[n]);
  };
  std::vector<std::future<void>> others;
  for (std::size_t first = each; first < paths.size(); first += each)
    others.push_back(std::async(std::launch::async, read_from, first));
  read_from(0);
  for (std::future<void>& part : others) part.get();
  return runs;
}

recorded_run run_in(std::string_view text, const fs::path& file) {
  json content = parse_result(text, file.string(), "schema_version", "a run.json");
  recorded_run run(fs::weakly_canonical(file).parent_path().filename().string(),
                   std::move(content));
  for (const char* section : {"run", "verdict", "counts", "quantiles", "durations", "handoff",
                              "fairness", "cost_per_acquire", "safety", "harness", "provenance"}) {
    if (stored::member_of(run.content(), section).empty())
      refuse_content(run, fmt::format("{} is missing", section));
  }
  return run;
}

void refuse_result(const std::string& file, std::string_view why) {
  throw usage_error("{}: is damaged: {}", file, without_code(why));
}

void refuse_content(const recorded_run& run, std::string_view why) {
  throw usage_error("run {}: invalid run.json: {}", run.name, without_code(why));
}

}  // namespace lockmark::report
