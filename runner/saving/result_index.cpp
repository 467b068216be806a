#include "runner/saving/result_index.hpp"

#include <fmt/format.h>

#include "harness/analysis/stored/decode.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/json_depth.hpp"
#include "harness/base/redact.hpp"

namespace lockmark::cli {
namespace {

using index_json = nlohmann::ordered_json;

constexpr std::string_view index_version = "1.2";
constexpr int deepest_index_value = 16;

}  // namespace

std::filesystem::path index_file(const std::filesystem::path& folder, std::string_view command) {
  return folder / fmt::format("{}_runs.json", command);
}

std::string index_text(const result_index& index) {
  index_json saved{{"schema_version", index_version}};
  saved.update(stored::encode(index));
  saved["directory"] = without_home(index.directory);
  return saved.dump(1, ' ', false, index_json::error_handler_t::replace) + "\n";
}

result_index parse_index(std::string_view text, const std::string& file) {
  if (is_nested_deeper(text, deepest_index_value))
    throw usage_error("{}: is nested too deeply", file);
  result_index index;
  try {
    const index_json saved = index_json::parse(text);
    if (!saved.at("runs").is_array()) throw usage_error("{}: has no list of runs", file);
    const std::string version = saved.value("schema_version", "");
    if (!version.empty() && !version.starts_with("1."))
      throw usage_error("{}: has a newer format; this version of lockmark reads only 1.x", file);
    index = stored::decode<result_index>(saved);
    index.directory = with_home(index.directory);
    index.has_only_runs = version.empty();
    if (version.empty() || version == "1.0") {
      index.signature = no_signature;
    } else if (stored::member_of(saved, "signature").is_null()) {
      index.signature = foreign_signature;
    }
  } catch (const index_json::exception&) {
    throw usage_error("{}: is damaged, or was not written by lockmark", file);
  }
  for (const indexed_run& entry : index.runs) checked_run_name(entry.run, file);
  for (failed_run& f : index.failures) f.refutes = verdicts::kind_of_stored_error(f.why);
  if (!index.folder.empty()) checked_run_name(index.folder, file);
  if (index.exit_status < 0 || index.exit_status > 3) index.exit_status.reset();
  if (!index.details.is_object()) index.details = index_json::object();
  return index;
}

std::optional<result_index> read_index(const std::filesystem::path& folder,
                                       std::string_view command) {
  const std::filesystem::path file = index_file(folder, command);
  std::error_code unknown;
  if (!std::filesystem::exists(file, unknown)) return std::nullopt;
  return parse_index(read_input_file(file, max_result_bytes), file.string());
}

std::string checked_run_name(std::string name, const std::string& file) {
  const bool is_plain = !name.empty() && name != "." && name != ".." &&
                        name.find_first_of(std::string_view("/\0", 2)) == std::string::npos;
  if (!is_plain) throw usage_error("{}: names a run outside its own folder", file);
  return name;
}

}  // namespace lockmark::cli
