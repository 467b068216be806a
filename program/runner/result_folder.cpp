#include "program/runner/result_folder.hpp"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>
#include <span>
#include <sstream>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/redact.hpp"
#include "harness/config/redaction.hpp"
#include "harness/gate/metrics.hpp"
#include "harness/report/row.hpp"
#include "harness/result/build_info.hpp"
#include "program/console/output_file.hpp"
#include "program/console/progress.hpp"
#include "program/console/terminal.hpp"

namespace lockmark::cli {
namespace {

std::string sha256_of_file(const std::string& file) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> state(EVP_MD_CTX_new(),
                                                                      EVP_MD_CTX_free);
  EVP_DigestInit_ex(state.get(), EVP_sha256(), nullptr);
  std::ifstream in(file, std::ios::binary);
  std::array<char, 1U << 16U> block{};
  while (in.read(block.data(), block.size()).gcount() > 0) {
    EVP_DigestUpdate(state.get(), block.data(), static_cast<std::size_t>(in.gcount()));
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_DigestFinal_ex(state.get(), digest.data(), &size);
  return fmt::format("{:02x}", fmt::join(std::span(digest).first(size), ""));
}

// The first line of `text` that differs from the same line of `other`.
std::string first_changed_line(const std::string& text, const std::string& other) {
  std::istringstream lines(text);
  std::istringstream other_lines(other);
  std::string other_line;
  for (std::string line; std::getline(lines, line);) {
    if (std::getline(other_lines, other_line) && line == other_line) continue;
    return printable(line.substr(std::min(line.find_first_not_of(' '), line.size())));
  }
  return "nothing";
}

// An index without jobs leaves only the job in run.json to compare.
void check_same_job(const report::recorded_run& run, config::job job) {
  if (!job.trace_file.empty()) return;  // the run derived its keys and rate from the trace
  const std::string difference = report::from_content(run, [&](const auto& content) {
    const std::string yaml = content.at("provenance").at("job");
    job.participants = config::draft_job(yaml, run.name).participants;  // agents change it
    return gate::other_job(run, job);
  });
  if (difference.empty()) return;
  throw usage_error("--resume: the job has changed: {}; restore it, or start again with --out",
                    difference);
}

std::string server_fact(const report::recorded_run& run, const std::string& name) {
  const nlohmann::ordered_json::json_pointer place("/provenance/server/" + name);
  const bool is_known = run.content.contains(place) && run.content.at(place).is_string();
  return is_known ? run.content.at(place).get<std::string>() : "";
}

}  // namespace

result_index index_to_resume(const std::filesystem::path& folder, const std::string& command) {
  std::string problem;
  try {
    if (auto index = read_index(folder, command)) return std::move(*index);
  } catch (const usage_error& e) {
    problem = fmt::format(" ({})", e.what());
  }
  throw usage_error(
      "--resume: {} does not contain a valid {}{}; give the folder of an interrupted lockmark {}",
      folder.string(), index_file({}, command).string(), problem, command);
}

std::string without_secrets(const std::string& value) {
  std::string redacted = config::redacted_argument(value);
  if (redacted.find(hidden) != std::string::npos) return redacted;
  // Redaction also drops the parameters of a URL that it does not display.
  return without_credentials(value);
}

result_folder::result_folder(const std::string& command, const command_options& given,
                             std::filesystem::path path)
    : path_(given.resume.empty() ? std::move(path) : std::filesystem::path(given.resume)) {
  if (!given.resume.empty()) index_ = index_to_resume(path_, command);
  earlier_runs_ = index_.runs.size();
  earlier_status_ = std::exchange(index_.exit_status, std::nullopt);
  index_.failures.clear();  // they are tried again
  index_.command = command;
  index_.options = given.saved;
  index_.lockmark_version = run::this_build().version;
  index_.git_revision = run::this_build().git_revision;
  std::error_code unknown;
  index_.directory = std::filesystem::current_path(unknown).string();
  if (index_.started_utc.empty()) index_.started_utc = iso8601_utc(wall_time_ns());
}

void result_folder::record(texts_by_name& recorded, const std::string& name,
                           const std::string& text, const std::string& what) const {
  const auto [place, is_new] = recorded.try_emplace(name, text);
  if (is_new || place->second == text) return;
  const std::string change =
      &recorded == &index_.files
          ? ""
          : fmt::format(" ('{}' is now '{}')", first_changed_line(place->second, text),
                        first_changed_line(text, place->second));
  throw usage_error(
      "--resume: {} has changed{} since the runs in {} were made; restore it, or start again "
      "with --out",
      printable(what), change, path_.string());
}

void result_folder::record_job(const std::string& name, const config::job& job) {
  record(index_.jobs, name, config::print_job(config::redacted(job)), "the job " + name);
  record_file(job.trace_file);
  const auto adapter = job.options.find("client");
  if (adapter != job.options.end()) record_file(adapter->second);
}

void result_folder::record_target(const std::string& name, const std::string& target) {
  record(index_.targets, name, config::redacted_argument(target), "the target " + name);
}

void result_folder::record_file(const std::string& file) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(file, unknown)) return;  // a pipe can be read only once
  record(index_.files, file, sha256_of_file(file), "the file " + file);
}

void result_folder::require_repeats(std::uint64_t repeats) const {
  const auto last = std::ranges::max_element(index_.runs, {}, &indexed_run::repetition);
  if (last == index_.runs.end() || last->repetition < repeats) return;
  throw usage_error("--resume: {} already has {} runs of a row; give --repeats {} or more",
                    path_.string(), last->repetition + 1, last->repetition + 1);
}

void result_folder::require_failed_rows(const std::set<std::string>& rows) const {
  for (const indexed_run& entry : index_.runs) {
    if (rows.contains(entry.row) || !std::filesystem::exists(path_ / entry.run / "run.json"))
      continue;
    if (!report::row_of(report::read_run(path_ / entry.run)).failed()) continue;
    throw usage_error(
        "--resume: these options would leave out the row '{}', in which the lock failed; include "
        "it, or start again with --out",
        printable(entry.row));
  }
}

std::vector<report::recorded_run> result_folder::earlier_runs(const std::string& row,
                                                              std::uint64_t repetition,
                                                              const config::job& job) const {
  std::vector<report::recorded_run> found;
  for (const indexed_run& entry : std::span(index_.runs).first(earlier_runs_)) {
    if (entry.row != row || entry.repetition != repetition) continue;
    if (!std::filesystem::exists(path_ / entry.run / "run.json")) {
      print_message(fmt::format("lockmark: the saved run {} is missing", printable(entry.run)));
      continue;
    }
    report::recorded_run run = report::read_run(path_ / entry.run);
    // A violation counts even if the run was interrupted afterwards.
    const report::row summary = report::row_of(run);
    if (!summary.complete && !summary.failed()) continue;
    if (index_.has_only_runs) check_same_job(run, job);
    found.push_back(std::move(run));
  }
  return found;
}

void result_folder::add_run(const std::string& row, std::uint64_t repetition,
                            const report::recorded_run& run) {
  index_.runs.push_back({row, repetition, run.name});
  if (const std::string version = server_fact(run, "server.version"); !version.empty()) {
    index_.servers[run.content.at("run").at("topology").get<std::string>()] = version;
  }
  if (const std::string version = server_fact(run, "client.version"); !version.empty()) {
    index_.clients[report::name_of_lock(run)] = version;
  }
}

bool result_folder::save(const std::string& name, const std::string& text) const {
  std::error_code unknown;
  if (!std::filesystem::exists(path_, unknown)) create_private_folders(path_);
  return cli::save(path_ / name, text);
}

bool result_folder::save_index() const {
  return save(index_file({}, index_.command).string(), index_text(index_));
}

}  // namespace lockmark::cli
