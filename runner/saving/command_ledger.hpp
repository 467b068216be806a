// The ledger of a whole command, and COMMAND_verdict.json in its folder.
//
// The file is written before any load, with every obligation unknown. A command that is killed
// therefore leaves "undecided".
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "harness/output/output.hpp"

namespace lockmark::cli {

class command_ledger {
 public:
  // With `resumes`, the failures in the folder's file stay. Writes nothing. Throws usage_error.
  command_ledger(std::string command, const std::filesystem::path& folder, bool resumes);

  // "--require p99<20ms"
  void plan_limit(const std::string& limit);
  // Saves the plan, unless that has been done.
  void begin();
  // From now on, the folder has results of this command.
  void note_load() { has_load_ = true; }
  // Something that belongs to no row went wrong, such as writing a file.
  void note_error(const std::string& why, verdicts::kind of = verdicts::kind::completed);

  // The result with the obligations of the command: while it runs, and once it has ended.
  report::output so_far(report::output result) const;
  report::output ended(report::output result, bool was_interrupted) const;
  // The obligations of a command that has ended with this error.
  verdicts::ledger after_error(const std::string& error, verdicts::kind of,
                               bool was_interrupted) const;

  // Does nothing before begin(). Returns false if the file cannot be written.
  bool save(const verdicts::ledger& obligations) const;
  // The same after an error. Without any load, it restores the file that --resume found.
  void save_error(const verdicts::ledger& obligations) const;

 private:
  std::string command_;
  std::filesystem::path file_;  // empty for `run`, whose ledger is in its run folder
  verdicts::ledger plan_;
  verdicts::ledger own_;
  std::optional<std::string> earlier_text_;
  bool has_begun_ = false;
  bool has_load_ = false;
};

std::filesystem::path verdict_file(const std::filesystem::path& folder, std::string_view command);

// What kept the command in this folder from passing. Empty if there is no file, as in the folders
// of earlier releases. Throws usage_error.
verdicts::ledger saved_findings(const std::filesystem::path& folder, std::string_view command);

// The contents of a verdict file.
std::string verdict_text(const verdicts::ledger& obligations);

}  // namespace lockmark::cli
