#include "runner/saving/result_index.hpp"

#include <fmt/format.h>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/json_depth.hpp"

namespace lockmark::cli {
namespace {

using index_json = nlohmann::ordered_json;

constexpr std::string_view index_version = "1.1";
constexpr int deepest_index_value = 16;

indexed_run indexed_run_of(const index_json& entry, const std::string& file) {
  const index_json& repetition = entry.at("repetition");
  if (!repetition.is_number_unsigned()) {
    throw usage_error("{}: a repetition is not a whole number", file);
  }
  return {entry.at("row").get<std::string>(), repetition.get<std::uint64_t>(),
          checked_run_name(entry.at("run").get<std::string>(), file)};
}

void read_description(const index_json& saved, const std::string& file, result_index& index) {
  const auto version = saved.at("schema_version").get<std::string>();
  if (!version.starts_with("1.")) {
    throw usage_error("{}: has a newer format; this version of lockmark reads only 1.x", file);
  }
  saved.at("command").get_to(index.command);
  saved.at("started_utc").get_to(index.started_utc);
  saved.at("lockmark_version").get_to(index.lockmark_version);
  saved.at("git_revision").get_to(index.git_revision);
  saved.at("directory").get_to(index.directory);
  saved.at("options").get_to(index.options);
  if (version != "1.0") index.signature = saved.value("signature", foreign_signature);
  saved.at("jobs").get_to(index.jobs);
  saved.at("targets").get_to(index.targets);
  saved.at("files").get_to(index.files);
  saved.at("servers").get_to(index.servers);
  saved.at("clients").get_to(index.clients);
  for (const index_json& failure : saved.at("failures")) {
    index.failures.push_back({failure.at("row").get<std::string>(),
                              failure.at("scenario").get<std::string>(),
                              failure.at("why").get<std::string>()});
  }
  const index_json& status = saved.at("exit_status");
  if (status.is_number_unsigned() && status.get<std::uint64_t>() <= 3) {
    index.exit_status = status.get<int>();
  }
  if (saved.at("details").is_object()) index.details = saved.at("details");
}

}  // namespace

std::filesystem::path index_file(const std::filesystem::path& folder, std::string_view command) {
  return folder / fmt::format("{}_runs.json", command);
}

std::string index_text(const result_index& index) {
  index_json saved{{"schema_version", index_version},
                   {"command", index.command},
                   {"started_utc", index.started_utc},
                   {"lockmark_version", index.lockmark_version},
                   {"git_revision", index.git_revision},
                   {"directory", index.directory},
                   {"options", index.options},
                   {"signature", index.signature},
                   {"jobs", index.jobs},
                   {"targets", index.targets},
                   {"files", index.files},
                   {"servers", index.servers},
                   {"clients", index.clients},
                   {"exit_status", index.exit_status ? index_json(*index.exit_status) : nullptr},
                   {"details", index.details},
                   {"failures", index_json::array()},
                   {"runs", index_json::array()}};
  for (const failed_run& f : index.failures) {
    saved["failures"].push_back({{"row", f.row}, {"scenario", f.scenario}, {"why", f.why}});
  }
  for (const indexed_run& r : index.runs) {
    saved["runs"].push_back({{"row", r.row}, {"repetition", r.repetition}, {"run", r.run}});
  }
  return saved.dump(1, ' ', false, index_json::error_handler_t::replace) + "\n";
}

result_index parse_index(std::string_view text, const std::string& file) {
  if (is_nested_deeper(text, deepest_index_value))
    throw usage_error("{}: is nested too deeply", file);
  result_index index;
  try {
    const index_json saved = index_json::parse(text);
    if (!saved.at("runs").is_array()) throw usage_error("{}: has no list of runs", file);
    for (const index_json& entry : saved.at("runs")) {
      index.runs.push_back(indexed_run_of(entry, file));
    }
    index.has_only_runs = !saved.contains("schema_version");
    if (!index.has_only_runs) read_description(saved, file, index);
  } catch (const index_json::exception&) {
    throw usage_error("{}: is damaged, or was not written by lockmark", file);
  }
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
