// Reads a run's folder.
#pragma once

#include <concepts>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace lockmark::report {

// client.fingerprint and client.partial of a run.json. Empty and false if it has none.
std::string client_fingerprint_in(const nlohmann::ordered_json& content);
bool is_client_fingerprint_partial(const nlohmann::ordered_json& content);

struct recorded_run {
  std::string name;                // of the folder
  nlohmann::ordered_json content;  // of run.json, schema version 1.x
  // Identifies the code of an external client. Empty for a built-in lock and in older results.
  std::string client_fingerprint = client_fingerprint_in(content);
  // Some code is not covered, so equal fingerprints do not prove that the code was identical.
  bool client_fingerprint_partial = is_client_fingerprint_partial(content);
};

// `path` is a run's folder or its run.json. A killed run can be read; its content says that it is
// incomplete. Throws usage_error: no such file, not JSON, an unknown schema version.
recorded_run read_run(const std::filesystem::path& path);

// The same from the text of a run.json; `file` only names it and is not read.
recorded_run run_in(std::string_view text, const std::filesystem::path& file);

// Parses a saved result whose `version_field` must be 1.x. `kind` is what the file should be, such
// as "a gate.json". Throws usage_error, which names `file`.
nlohmann::ordered_json parse_result(std::string_view text, const std::string& file,
                                    const char* version_field, std::string_view kind);

// Throws usage_error for a saved result with a missing or malformed field.
[[noreturn]] void refuse_result(const std::string& file, std::string_view why);

[[noreturn]] void refuse_content(const recorded_run& run, const char* why);

// What `read` makes of a run's content. Throws usage_error if it lacks something.
template <std::invocable<const nlohmann::ordered_json&> Read>
auto from_content(const recorded_run& run, Read read) {
  try {
    return read(run.content);
  } catch (const nlohmann::ordered_json::exception& e) {
    refuse_content(run, e.what());
  }
}

}  // namespace lockmark::report
