#include "program/commands/report/saved_result.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "studies/audit/report/formats.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/claims/report.hpp"
#include "studies/gate/report/outcome.hpp"
#include "studies/faults/fault_matrix.hpp"
#include "studies/table/saved_table.hpp"
#include "runner/console/terminal.hpp"
#include "runner/next_step.hpp"
#include "runner/runner.hpp"

namespace lockmark::cli {
namespace {

using path_list = std::vector<std::filesystem::path>;
using saved_json = nlohmann::ordered_json;

constexpr std::array commands_with_results{"table",  "capacity", "gate",
                                           "faults", "claims",   "audit"};

bool has_file(const std::filesystem::path& file) {
  std::error_code unknown;
  return std::filesystem::is_regular_file(file, unknown);
}

// Sorted by name, which for run folders is their starting time.
path_list subfolders_of(const std::filesystem::path& folder) {
  path_list all;
  std::error_code unreadable;
  for (const auto& entry : std::filesystem::directory_iterator(folder, unreadable)) {
    if (entry.is_directory(unreadable)) all.push_back(entry.path());
  }
  std::ranges::sort(all);
  return all;
}

path_list run_folders_of(const std::filesystem::path& folder) {
  path_list all = subfolders_of(folder);
  std::erase_if(all, [](const auto& one) { return !has_file(one / "run.json"); });
  return all;
}

std::vector<saved_result> results_in(const std::filesystem::path& folder) {
  std::vector<saved_result> all;
  for (const char* command : commands_with_results) {
    const std::filesystem::path file = folder / fmt::format("{}.json", command);
    // The index alone means that the command was stopped before it wrote a result.
    const auto index = has_file(file) ? std::nullopt : read_index(folder, command);
    const bool has_begun =
        (index && !index->has_only_runs) || has_file(verdict_file(folder, command));
    if (has_file(file) || has_begun) all.push_back({command, file});
  }
  return all;
}

report::recorded_run run_beside(const std::filesystem::path& file, const saved_json& name) {
  return report::read_run(file.parent_path() /
                          checked_run_name(name.get<std::string>(), file.string()));
}

report::output open_capacity(const std::filesystem::path& file, const std::string& text) {
  std::vector<report::recorded_run> runs;
  for (const std::filesystem::path& folder : run_folders_of(file.parent_path())) {
    const bool is_cited = text.find(folder.filename().string()) != std::string::npos;
    if (is_cited) runs.push_back(report::read_run(folder));
  }
  return capacity::read_output(text, file.string(), runs);
}

report::output open_faults(const std::filesystem::path& file, const std::string& text) {
  std::vector<report::recorded_run> runs;
  if (const auto index = read_index(file.parent_path(), "faults")) {
    for (const saved_json& name : index->details.at("runs")) runs.push_back(run_beside(file, name));
    return fault_result(runs, index->details.at("skipped"), index->failures);
  }
  // Older versions did not list their runs, and the folder may also hold those of earlier commands.
  std::size_t count = 0;
  for (const saved_json& cell : saved_json::parse(text))
    count += cell.at("runs").get<std::size_t>();
  const path_list folders = run_folders_of(file.parent_path());
  if (folders.size() < count) {
    throw usage_error("{}: describes {} runs, but its folder has only {}", file.string(), count,
                      folders.size());
  }
  for (const auto& folder : std::span(folders).last(count))
    runs.push_back(report::read_run(folder));
  return fault_result(runs, {}, {});
}

claims::answer answer_named(const saved_json& name) {
  using enum claims::answer;
  for (const claims::answer known : {confirmed, refuted, depends}) {
    if (name == claims::name_of(known)) return known;
  }
  return inconclusive;
}

// Uses the saved wording and verdict, because a later version may define the claim differently.
claims::tested saved_claim(const saved_json& saved, const std::filesystem::path& file) {
  claims::claim what;
  saved.at("claim").get_to(what.id);
  saved.at("says").get_to(what.says);
  saved.at("predicts").get_to(what.predicts);
  saved.at("mind").get_to(what.mind);
  claims::runs_by_label runs;
  for (const saved_json& x : saved.at("experiments")) {
    what.experiments.push_back(
        {x.at("label"), x.at("job"), x.at("topology"), x.at("lock"), x.at("set")});
    for (const saved_json& name : x.at("runs")) {
      runs[what.experiments.back().label].push_back(run_beside(file, name));
    }
  }
  return {
      what,
      claims::evidence(std::move(runs)),
      {answer_named(saved.at("verdict")), saved.at("because"),
       answer_named(saved.value("explanation", saved_json())), saved.value("explained_by", "")}};
}

report::output open_claims(const context& c, const std::filesystem::path& file,
                           const std::string& text) {
  std::vector<claims::tested> all;
  for (const saved_json& saved : saved_json::parse(text)) all.push_back(saved_claim(saved, file));
  const auto index = read_index(file.parent_path(), "claims");
  return with_failures(claims::output_of(all, own_name(c)),
                       index ? index->failures : std::vector<failed_run>{});
}

report::output read_result(const context& c, const saved_result& saved, const result_view& view) {
  const std::filesystem::path folder = saved.file.parent_path();
  if (!has_file(saved.file)) {
    const std::string advice = saved.command == "audit"
                                   ? "run the audit again"
                                   : fmt::format("continue with {} {} --resume {}", own_name(c),
                                                 saved.command, shell_word(folder.string()));
    throw usage_error("UNDECIDED: {} has no result yet; {}", folder.string(), advice);
  }
  if (saved.command == "table") return read_table(folder).output(view.in, view.wide);
  const std::string text = read_input_file(saved.file, max_result_bytes);
  if (saved.command == "capacity") return open_capacity(saved.file, text);
  if (saved.command == "faults") return open_faults(saved.file, text);
  if (saved.command == "claims") return open_claims(c, saved.file, text);
  if (saved.command == "gate")
    return gate::output_of(gate::read_outcome(text, saved.file.string()));
  const audit::audit_result audited = audit::read_audit(text, saved.file.string());
  return audit::output_of(audited, view.verbose || audited.cases.size() == 1);
}

}  // namespace

std::optional<saved_result> find_result(const std::filesystem::path& path) {
  if (has_file(path)) {
    for (const char* command : commands_with_results) {
      const std::string name = fmt::format("{}.json", command);
      if (path.filename() != name && path.filename() != index_file({}, command)) continue;
      return saved_result{command, (path.has_parent_path() ? path.parent_path() : ".") / name};
    }
    return std::nullopt;
  }
  if (has_file(path / "run.json")) return std::nullopt;
  std::vector<saved_result> found = results_in(path);
  if (found.empty() && run_folders_of(path).empty()) {
    for (const std::filesystem::path& folder : subfolders_of(path)) {
      std::ranges::copy(results_in(folder), std::back_inserter(found));
    }
  }
  if (found.size() <= 1) return found.empty() ? std::nullopt : std::optional(found.front());
  throw usage_error("{} contains several results; choose from {}", path.string(),
                    joined(found, [](const saved_result& r) { return r.file.string(); }));
}

std::vector<std::filesystem::path> runs_in(const std::filesystem::path& path) {
  path_list inside = has_file(path / "run.json") ? path_list{} : run_folders_of(path);
  return inside.empty() ? path_list{path} : inside;
}

std::optional<saved_result> table_of_runs(const std::vector<std::filesystem::path>& runs) {
  std::set<std::filesystem::path> given;
  for (const auto& run : runs) given.insert(std::filesystem::weakly_canonical(run / "run.json"));
  const std::filesystem::path folder = given.begin()->parent_path().parent_path();
  const auto index = has_file(folder / "table.json") ? read_index(folder, "table") : std::nullopt;
  if (!index) return std::nullopt;
  std::set<std::filesystem::path> listed;
  for (const indexed_run& entry : index->runs) listed.insert(folder / entry.run / "run.json");
  if (listed != given) return std::nullopt;
  return saved_result{"table", folder / "table.json"};
}

report::output with_saved_findings(report::output result, const context& c,
                                   const saved_result& saved) {
  const std::filesystem::path folder = saved.file.parent_path();
  const auto index = read_index(folder, saved.command);
  if (index && !index->has_only_runs && !index->exit_status) {
    const std::string note =
        fmt::format("The command has not finished; continue with {} {} --resume {}", own_name(c),
                    saved.command, shell_word(folder.string()));
    print_message("lockmark: " + note);
    result.obligations.leave_open(verdicts::kind::completed, note);
  }
  result.obligations.add(saved_findings(folder, saved.command));
  result.command = saved.command;
  return result;
}

report::output open_result(const context& c, const saved_result& saved, const result_view& view) {
  try {
    return with_saved_findings(read_result(c, saved, view), c, saved);
  } catch (const saved_json::exception&) {
    throw usage_error("{}: is damaged, or was not written by lockmark", saved.file.string());
  }
}

report::output fault_result(const std::vector<report::recorded_run>& runs,
                            std::vector<std::string> skipped,
                            const std::vector<failed_run>& failures) {
  for (const failed_run& f : failures) {
    skipped.push_back(fmt::format("{}: could not run: {}", f.row, f.why));
  }
  return with_failures(report::faults_output(runs, skipped), failures);
}

}  // namespace lockmark::cli
