// Reads a run's folder.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::report {

class recorded_run : public stored::run_record {
 public:
  recorded_run() = default;
  // `content` is that of a run.json. Throws usage_error if a field has the wrong type.
  recorded_run(std::string folder_name, nlohmann::ordered_json content);

  const stored::run_record& record() const { return *this; }
  // The document as it was saved, for templates and copies. Changes to the record do not reach it.
  const nlohmann::ordered_json& content() const { return *content_; }

  std::string name;  // of the folder
  // Percentiles that lacked attempts have been replaced by lower bounds.
  bool has_bounded_percentiles = false;

 private:
  std::shared_ptr<const nlohmann::ordered_json> content_ =
      std::make_shared<nlohmann::ordered_json>();
};

// `path` is a run's folder or its run.json. A killed run can be read; its content says that it is
// incomplete. Throws usage_error: no such file, not JSON, an unknown schema version.
recorded_run read_run(const std::filesystem::path& path);

// Reads them on all cores. Throws the error of the first one that cannot be read.
std::vector<recorded_run> read_runs(const std::vector<std::filesystem::path>& paths);

// The same as read_run() from the text of a run.json; `file` only names it and is not read.
recorded_run run_in(std::string_view text, const std::filesystem::path& file);

// Parses a saved result whose `version_field` must be 1.x. `kind` is what the file should be, such
// as "a gate.json". Throws usage_error, which names `file`.
nlohmann::ordered_json parse_result(std::string_view text, const std::string& file,
                                    const char* version_field, std::string_view kind);

// Throws usage_error for a saved result with a missing or malformed field.
[[noreturn]] void refuse_result(const std::string& file, std::string_view why);

// Decodes a part of a saved result. Throws usage_error, which names `file` and the field.
template <class T>
T decode_result(const nlohmann::ordered_json& saved, const std::string& file) {
  try {
    return stored::decode<T>(saved);
  } catch (const nlohmann::ordered_json::exception& e) {
    refuse_result(file, e.what());
  }
}

[[noreturn]] void refuse_content(const recorded_run& run, std::string_view why);

}  // namespace lockmark::report
