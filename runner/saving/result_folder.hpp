// The folder of one command: its index, its runs and its report files.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/base/client_code.hpp"
#include "harness/base/folder_lock.hpp"
#include "harness/job/job.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/jobs/options.hpp"
#include "runner/saving/latest_result.hpp"
#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

class result_folder {
 public:
  // Chooses a new subfolder of --out, or opens the folder of --resume. Without a command, it is
  // --out itself. Creates nothing. Throws usage_error.
  result_folder(const std::string& command, const command_options& given);

  const std::filesystem::path& path() const { return path_; }
  const latest_result& latest() const { return latest_; }
  result_index& index() { return index_; }
  // The exit status of a resumed command that had already ended.
  std::optional<int> earlier_status() const { return earlier_status_; }

  // These record the command's inputs. With --resume, they throw usage_error if an input differs
  // from the recorded one of the same name. A job includes its adapter file and its trace.
  void record_job(const std::string& name, const config::job& job);
  void record_target(const std::string& name, const std::string& target);
  void record_file(const std::string& file);

  // These throw usage_error if an earlier run in the folder had other code under the same name.
  void record_client(const client_code& code, const std::string& build = "");
  void record_client(const report::recorded_run& run);
  // Throws usage_error if the job's client no longer has the code of this resumed run.
  void require_same_client(const report::recorded_run& run, const config::job& job);

  // Throws usage_error if the folder has more repetitions of a row. Leaving them out could hide a
  // violation.
  void require_repeats(std::uint64_t repeats) const;

  // Throws usage_error if a saved run with a violation or a stuck lock belongs to none of these
  // rows.
  void require_failed_rows(const std::set<std::string>& rows) const;

  // The complete runs that --resume found for this row and repetition, oldest first. Throws
  // usage_error if one of them used another job.
  std::vector<report::recorded_run> earlier_runs(const std::string& row, std::uint64_t repetition,
                                                 const config::job& job) const;
  void add_run(const std::string& row, std::uint64_t repetition, const report::recorded_run& run);

  // Both print the reason and return false if the file cannot be written.
  bool save(const std::string& name, const std::string& text);
  bool save_index();
  // Removes the folder of a new command that has measured nothing, unless --out shows it.
  void discard() const;

 private:
  struct first_client {
    client_code code;
    bool is_resumed = false;
  };

  void open_to_resume(const std::string& command);
  std::string other_build(const report::recorded_run& run) const;
  [[noreturn]] void refuse_resumed_client(const client_code& now, const client_code& earlier) const;
  void record(texts_by_name& recorded, const std::string& name, const std::string& text,
              const std::string& what) const;

  std::filesystem::path path_;
  std::optional<folder_lock> lock_;  // keeps --resume out while the command runs
  latest_result latest_;
  result_index index_;
  std::size_t earlier_runs_ = 0;
  std::optional<int> earlier_status_;
  std::map<std::pair<std::string, std::string>, first_client> clients_;  // by name and build
  bool has_earlier_clients_ = false;
  bool is_own_ = true;
  std::set<std::pair<std::string, std::string>> unchanged_clients_;  // names and fingerprints
};

// The index of the folder that --resume names. Throws usage_error if there is none.
result_index index_to_resume(const std::filesystem::path& folder, const std::string& command);

// The value as it may be saved: unchanged, or with its secrets replaced by ***.
std::string without_secrets(const std::string& value);

}  // namespace lockmark::cli
