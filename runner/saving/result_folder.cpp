#include "runner/saving/result_folder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <sstream>

#include "drivers/exec/sources/sha256.hpp"
#include "harness/analysis/saving/build_info.hpp"
#include "harness/analysis/verdict/ledger.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/target/url.hpp"
#include "harness/output/rows/row.hpp"
#include "runner/clients/client_check.hpp"
#include "runner/console/output_file.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/job_difference.hpp"
#include "runner/saving/folder_origin.hpp"
#include "runner/saving/hidden_values.hpp"

namespace lockmark::cli {
namespace {

constexpr std::chrono::seconds lock_patience{2};

// A killed run is not in the index, so a resumed command would repeat it and might then pass.
void refuse_killed_violations(const std::filesystem::path& folder, const result_index& index,
                              const std::string& command) {
  std::error_code unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(folder, unreadable)) {
    if (!std::filesystem::exists(entry.path() / "timeline.jsonl.part", unreadable)) continue;
    report::recorded_run saved;
    try {
      saved = report::read_run(entry.path());
    } catch (const usage_error&) {
      continue;
    }
    // Other commands may share the folder. A gate has a folder of its own.
    const std::vector<std::string>& words = saved.run.arguments;
    const bool is_ours = command == "gate" || (words.size() > 1 && words[1] == command &&
                                               saved.run.started_utc >= index.started_utc);
    if (!is_ours || saved.violations() == 0 || saved.run.status != "running") continue;
    throw usage_error(
        "--resume: the run in {} was killed after a safety violation, which resuming would hide; "
        "start again with --out, or move that folder away to resume anyway",
        printable(entry.path().string()));
  }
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
  job.participants =
      config::draft_job(run.provenance.job, run.name).participants;  // agents change it
  const std::string difference = other_job(run, job);
  if (difference.empty()) return;
  throw usage_error("--resume: the job has changed: {}; restore it, or start again with --out",
                    difference);
}

// A redacted URL has *** even for a password from a file, a variable or the password command.
// `value` may have a key before the URL, as in "on=redis://...".
bool hides_only_an_external_password(std::string_view value, const std::string& redacted) {
  const auto equals = value.substr(0, value.find("://")).find('=');
  const auto url = config::split_url(equals == value.npos ? value : value.substr(equals + 1));
  const auto first = redacted.find(hidden);
  return url && url->password.empty() && first != redacted.npos &&
         first == redacted.rfind(hidden) && first - 1 == redacted.find(":***@");
}

}  // namespace

result_index index_to_resume(const std::filesystem::path& folder, const std::string& command) {
  std::string problem;
  try {
    if (auto index = read_index(folder, command)) {
      if (index->has_only_runs) index->command = command;
      if (index->command == command) return std::move(*index);
    }
  } catch (const usage_error& e) {
    problem = fmt::format(" ({})", e.what());
  }
  throw usage_error(
      "--resume: {} does not contain a valid {}{}; give the folder of an interrupted lockmark {}",
      folder.string(), index_file({}, command).string(), problem, command);
}

std::string without_secrets(const std::string& value) {
  std::string redacted = config::redacted_argument(value);
  if (hides_only_an_external_password(value, redacted)) return value;
  if (redacted.find(hidden) != std::string::npos) return redacted;
  // Redaction also drops the parameters of a URL that it does not display.
  return without_credentials(value);
}

result_folder::result_folder(const std::string& command, const command_options& given)
    : path_(given.output.out.empty() ? "." : given.output.out) {
  if (!given.resume.empty()) {
    path_ = given.resume;
    open_to_resume(command);
  } else if (!command.empty()) {
    index_.folder = new_folder_name(command);
    if (command != "gate") latest_ = {path_, index_.folder, command};
    path_ /= index_.folder;
  }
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

void result_folder::open_to_resume(const std::string& command) {
  if (lock_.emplace(path_, lock_patience).is_busy()) {
    throw usage_error("--resume: a running lockmark command is using {}; wait for it, or stop it",
                      printable(path_.string()));
  }
  index_ = index_to_resume(path_, command);
  is_own_ = is_own_folder(path_, index_);
  refuse_killed_violations(path_, index_, command);
  latest_ = {shared_folder(path_, index_), index_.folder, command};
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
  const std::string text = config::print_job(config::redacted(job));
  if (const auto saved = index_.jobs.find(name); saved != index_.jobs.end()) {
    if (saved->second != text && is_less_redacted(saved->second, job)) saved->second = text;
  }
  record(index_.jobs, name, text, "the job " + name);
  check_hidden_values(index_, is_own_, "the job " + name, hidden_values_of(job));
  record_file(job.trace_file);
  // Runs of earlier releases have no fingerprint, so this is all that --resume can compare.
  const auto adapter = job.options.find("client");
  if (adapter != job.options.end()) record_file(adapter->second);
}

void result_folder::record_target(const std::string& name, const std::string& target) {
  const std::string text = shown_target(target);
  // Earlier releases did not translate a connection string.
  if (const auto saved = index_.targets.find(name); saved != index_.targets.end()) {
    if (saved->second == config::redacted_argument(target)) saved->second = text;
  }
  record(index_.targets, name, text, "the target " + name);
  check_hidden_values(index_, is_own_, "the target " + name, hidden_values_of(target));
}

void result_folder::record_file(const std::string& file) {
  if (!has_file(file)) return;  // a pipe can be read only once
  record(index_.files, file, exec::sha256_of_file(file), "the file " + file);
}

// A side of a gate may be another lockmark, which brings its own helper libraries and adapters.
std::string result_folder::other_build(const report::recorded_run& run) const {
  const run::build_info& own = run::this_build();
  const auto text = [](const std::string& value) { return value.empty() ? "unknown" : value; };
  const std::string build =
      text(run.provenance.lockmark_version) + " " + text(run.provenance.git_revision);
  const bool is_own = build == fmt::format("{} {}", own.version, own.git_revision);
  return is_own || index_.command != "gate" ? "" : build;
}

void result_folder::refuse_resumed_client(const client_code& now,
                                          const client_code& earlier) const {
  throw usage_error(
      "--resume: the client {} has changed since the runs in {} were made ({}); restore it, or "
      "start again with --out",
      printable(now.name), path_.string(), code_differences(now, "now", earlier, "in those runs"));
}

void result_folder::record_client(const client_code& code, const std::string& build) {
  if (!std::exchange(has_earlier_clients_, true)) {
    for (const indexed_run& entry : std::span(index_.runs).first(earlier_runs_)) {
      if (!std::filesystem::exists(path_ / entry.run / "run.json")) continue;
      const report::recorded_run run = report::read_run(path_ / entry.run);
      if (const auto earlier = run.client) {
        clients_.try_emplace({earlier->name, other_build(run)}, first_client{*earlier, true});
      }
    }
  }
  const first_client& first =
      clients_.try_emplace({code.name, build}, first_client{code, false}).first->second;
  if (first.code.fingerprint == code.fingerprint) return;
  if (first.is_resumed) refuse_resumed_client(code, first.code);
  throw other_code_error(
      "{}the client {} has changed during this command ({}); start again, and leave its files "
      "unchanged until the command ends",
      verdicts::other_code_mark, printable(code.name),
      code_differences(code, "now", first.code, "in the earlier runs"));
}

void result_folder::record_client(const report::recorded_run& run) {
  if (const auto code = run.client) record_client(*code, other_build(run));
}

void result_folder::require_same_client(const report::recorded_run& run, const config::job& job) {
  const std::optional<client_code> earlier = run.client;
  if (!earlier || !other_build(run).empty()) return;
  if (unchanged_clients_.contains({earlier->name, earlier->fingerprint})) return;
  const auto now = inspect_client(job, "");
  if (now && now->code.fingerprint != earlier->fingerprint) {
    refuse_resumed_client(now->code, *earlier);
  }
  unchanged_clients_.emplace(earlier->name, earlier->fingerprint);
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
  const std::string server = stored::value_named(run.provenance.server, "server.version");
  if (!server.empty()) index_.servers[run.run.topology] = server;
  const std::string client = stored::value_named(run.provenance.server, "client.version");
  if (!client.empty()) index_.clients[report::name_of_lock(run)] = client;
}

bool result_folder::save(const std::string& name, const std::string& text) {
  std::error_code unknown;
  if (!std::filesystem::exists(path_, unknown)) create_private_folders(path_);
  if (!lock_) lock_.emplace(path_, lock_patience);
  if (!cli::save(path_ / name, text)) return false;
  latest_.refresh(name, lock_patience);
  return true;
}

bool result_folder::save_index() {
  result_index saved = index_;
  saved.signature = is_own_ ? signature_of(saved) : foreign_signature;
  return save(index_file({}, saved.command).string(), index_text(saved));
}

void result_folder::discard() const {
  if (index_.command.empty() || !latest_.is_hidden()) return;
  std::error_code ignored;
  std::filesystem::remove(index_file(path_, index_.command), ignored);
  std::filesystem::remove(path_, ignored);
}

}  // namespace lockmark::cli
