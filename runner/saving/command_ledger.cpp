#include "runner/saving/command_ledger.hpp"

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::cli {
namespace {

verdicts::ledger plan_of_command(const std::string& command) {
  using enum verdicts::kind;
  if (command == "table")
    return verdicts::plan_of_run({}).where([](const auto& o) {
      return o.of != lock_probe;  // --resume may find only runs from before the probe existed
    });
  std::vector<verdicts::kind> kinds{completed};
  if (command == "faults") kinds = {completed, exclusion, progress, load_delivered};
  if (command == "gate") kinds = {completed, exclusion, progress, no_regression};
  if (command == "capacity") kinds = {completed, exclusion, progress, some_rate};
  if (command == "audit") kinds = {completed, conformance};
  verdicts::ledger plan;
  for (const verdicts::kind of : kinds) plan.leave_open(of);
  return plan;
}

bool is_lasting_failure(const verdicts::obligation& o) {
  return o.is == verdicts::state::refuted &&
         (o.of == verdicts::kind::exclusion || o.of == verdicts::kind::progress);
}

// An outdated verdict must not stay.
bool write_if_possible(const std::filesystem::path& file, const std::string& text) {
  try {
    if (!exists(file.parent_path())) create_private_folders(file.parent_path());
    write_whole_file(file, text);
    return true;
  } catch (const std::runtime_error&) {
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
    return false;
  }
}

}  // namespace

command_ledger::command_ledger(std::string command, const std::filesystem::path& folder,
                               bool resumes)
    : command_(std::move(command)),
      file_(command_ == "run" ? "" : verdict_file(folder, command_)),
      plan_(plan_of_command(command_)) {
  if (resumes) own_ = saved_findings(folder, command_).where(is_lasting_failure);
}

void command_ledger::plan_limit(const std::string& limit) {
  plan_.record({.of = verdicts::kind::limit, .subject = limit});
}

void command_ledger::begin() {
  if (std::exchange(has_begun_, true) || file_.empty()) return;
  if (std::error_code unknown; is_regular_file(file_, unknown)) {
    earlier_text_ = read_input_file(file_, max_result_bytes);
  }
  save(so_far({}).obligations);
}

void command_ledger::note_error(const std::string& why, verdicts::kind of) {
  own_.add(verdicts::ledger_of_error(why, of));
}

report::output command_ledger::so_far(report::output result) const {
  result.obligations.leave_open(verdicts::kind::completed, msg<"verdict_unfinished">());
  return ended(std::move(result), false);
}

report::output command_ledger::ended(report::output result, bool was_interrupted) const {
  if (was_interrupted) {
    result.obligations.leave_open(verdicts::kind::completed, msg<"verdict_interrupted">(),
                                  "interrupted");
  }
  result.obligations.add(own_);
  result.obligations.add_missing(plan_);
  result.command = command_;
  return result;
}

verdicts::ledger command_ledger::after_error(const std::string& error, verdicts::kind of,
                                             bool was_interrupted) const {
  report::output nothing;
  if (!was_interrupted) nothing.obligations = verdicts::ledger_of_error(error, of);
  return ended(std::move(nothing), was_interrupted).obligations;
}

bool command_ledger::save(const verdicts::ledger& obligations) const {
  return !has_begun_ || file_.empty() || write_if_possible(file_, verdict_text(obligations));
}

void command_ledger::save_error(const verdicts::ledger& obligations) const {
  if (has_load_ || !has_begun_ || file_.empty()) {
    save(obligations);
  } else if (earlier_text_) {
    write_if_possible(file_, *earlier_text_);
  } else {
    std::error_code ignored;
    std::filesystem::remove(file_, ignored);
  }
}

std::filesystem::path verdict_file(const std::filesystem::path& folder, std::string_view command) {
  return folder / fmt::format("{}_verdict.json", command);
}

verdicts::ledger saved_findings(const std::filesystem::path& folder, std::string_view command) {
  const std::filesystem::path file = verdict_file(folder, command);
  if (std::error_code unknown; !exists(file, unknown)) return {};
  const auto saved = report::parse_result(read_input_file(file, max_result_bytes), file.string(),
                                          "schema_version", "a verdict");
  try {
    // The rows of a table decide again which of their bounds matter.
    return verdicts::read_obligations(stored::decode<stored::conclusion_section>(saved))
        .where([command](const verdicts::obligation& o) {
          return o.is != verdicts::state::proven &&
                 (command != "table" || o.of != verdicts::kind::full_speed);
        });
  } catch (const nlohmann::ordered_json::exception& e) {
    report::refuse_result(file.string(), e.what());
  }
}

std::string verdict_text(const verdicts::ledger& obligations) {
  nlohmann::ordered_json content{{"schema_version", "1.0"}};
  content.update(verdicts::conclusion_json(verdicts::conclude(obligations)));
  return report::json_document(content);
}

}  // namespace lockmark::cli
