// COMMAND_runs.json, the index of a result folder. It records what the command was asked to do and
// which runs it has made, for `lockmark report` and --resume. It contains no secrets.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/verdict/ledger.hpp"
#include "harness/base/fields.hpp"

namespace lockmark::cli {

struct indexed_run {
  std::string row;
  std::uint64_t repetition = 0;
  std::string run;  // the name of a folder beside the index
  LOCKMARK_FIELDS(row, repetition, run)

  bool operator==(const indexed_run&) const = default;
};

// A run that could not be made.
struct failed_run {
  std::string row;
  std::string scenario;
  std::string why;
  verdicts::kind refutes = verdicts::kind::completed;  // not saved
  LOCKMARK_FIELDS(row, scenario, why)

  bool operator==(const failed_run&) const = default;
};

// In place of a signature: the index could not be signed, or must never be trusted.
inline constexpr const char* no_signature = "none";
inline constexpr const char* foreign_signature = "foreign";

using texts_by_name = std::map<std::string, std::string>;

struct result_index {
  std::string command;
  std::string started_utc;
  std::string lockmark_version;
  std::string git_revision;
  std::string folder;     // the name of the command's own folder; see latest_result.hpp
  std::string directory;  // relative paths in the options start here
  std::vector<std::string> options;
  std::string signature = no_signature;  // see folder_origin.hpp
  texts_by_name jobs;                    // resolved, as YAML
  texts_by_name targets;                 // redacted
  texts_by_name files;                   // the SHA-256 of each adapter and trace
  texts_by_name hidden_values;           // see hidden_values.hpp
  texts_by_name servers;                 // versions, by topology
  texts_by_name clients;                 // versions of external clients
  std::vector<indexed_run> runs;
  std::vector<failed_run> failures;
  std::optional<int> exit_status;                                     // set once the command ends
  nlohmann::ordered_json details = nlohmann::ordered_json::object();  // specific to the command
  LOCKMARK_FIELDS(command, started_utc, lockmark_version, git_revision, folder, directory, options,
                  signature, jobs, targets, files, hidden_values, servers, clients, exit_status,
                  details, failures, runs)

  // Older versions wrote table_runs.json with nothing but the runs.
  bool has_only_runs = false;
};

std::filesystem::path index_file(const std::filesystem::path& folder, std::string_view command);

std::string index_text(const result_index& index);
// `file` appears in error messages. Throws usage_error.
result_index parse_index(std::string_view text, const std::string& file);
// Nothing if the folder has no index of this command. Throws usage_error.
std::optional<result_index> read_index(const std::filesystem::path& folder,
                                       std::string_view command);

// Returns `name` if it is a single path component, so that a saved file cannot refer to anything
// outside its folder. Otherwise throws a usage_error that names `file`.
std::string checked_run_name(std::string name, const std::string& file);

}  // namespace lockmark::cli
