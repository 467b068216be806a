#include "runner/saving/latest_result.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <random>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/folder_lock.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/output/rows/read.hpp"
#include "runner/saving/command_ledger.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;

std::optional<result_index> readable_index(const fs::path& folder, const std::string& command) {
  try {
    return has_file(index_file(folder, command)) ? read_index(folder, command) : std::nullopt;
  } catch (const usage_error&) {
    return std::nullopt;
  }
}

fs::file_type type_of_entry(const fs::path& entry) {
  std::error_code missing;
  return fs::symlink_status(entry, missing).type();
}

// An index does not list a run that was killed, and the earliest releases wrote no index.
bool belongs_to_result(const fs::path& run, const std::string& command, const result_index& index) {
  if (std::ranges::contains(index.runs, run.filename().string(), &indexed_run::run)) return true;
  if (!has_file(run / "run.json")) return false;
  try {
    const report::recorded_run saved = report::read_run(run);
    const std::vector<std::string>& words = saved.run.arguments;
    return words.size() > 1 && words[1] == command && saved.run.started_utc >= index.started_utc;
  } catch (const usage_error&) {
    return false;
  }
}

// The user has deleted the result that these runs belonged to.
void remove_dangling_run_links(const fs::path& shared) {
  for (const fs::directory_entry& entry : fs::directory_iterator(shared)) {
    std::error_code ignored;
    if (entry.is_symlink(ignored) && !fs::exists(entry, ignored) &&
        is_command_folder(fs::read_symlink(entry, ignored).parent_path())) {
      fs::remove(entry, ignored);
    }
  }
}

}  // namespace

latest_result::latest_result(fs::path shared, std::string own_name, std::string command)
    : shared_(std::move(shared)), own_name_(std::move(own_name)), command_(std::move(command)) {}

// The index comes first, because it decides whose copies the other files are.
std::vector<std::string> latest_result::file_names() const {
  std::vector<std::string> names{index_file({}, command_), verdict_file({}, command_),
                                 page_name(command_)};
  for (const char* ending : {".json", ".md", ".zh.md", ".csv"}) names.push_back(command_ + ending);
  return names;
}

bool latest_result::is_vacant() const {
  return std::ranges::none_of(file_names(),
                              [this](const std::string& name) { return has_file(shared_ / name); });
}

bool latest_result::is_latest() const {
  return !shared_.empty() && latest_folder(shared_, command_) == shared_ / own_name_;
}

std::string latest_result::take_over(std::chrono::milliseconds patience) const {
  if (shared_.empty()) return "";
  const folder_lock lock(shared_, patience);
  if (lock.is_busy()) return "another lockmark command is using the folder";
  try {
    if (!is_vacant() && latest_folder(shared_, command_) == shared_) move_earlier_result();
    remove_dangling_run_links(shared_);
  } catch (const std::runtime_error& e) {
    return e.what();
  }
  std::string problem;
  for (const std::string& name : file_names()) {
    try {
      copy(name);
    } catch (const std::runtime_error& e) {
      problem = e.what();
    }
  }
  return problem;
}

void latest_result::refresh(const std::string& name, std::chrono::milliseconds patience) const {
  if (!is_latest()) return;
  try {
    const folder_lock lock(shared_, patience);
    if (!lock.is_busy() && is_latest()) copy(name);
  } catch (const std::runtime_error&) {
    return;
  }
}

// Never writes through a link, and never leaves the file of another result in place.
void latest_result::copy(const std::string& name) const {
  const fs::path original = shared_ / own_name_ / name;
  const fs::path shown = shared_ / name;
  if (!has_file(original) || type_of_entry(shown) != fs::file_type::regular) fs::remove(shown);
  if (!has_file(original)) return;
  try {
    write_whole_file(shown, readable_text(original));
  } catch (const file_error&) {
    fs::remove(shown);
    throw;
  }
}

// Renaming needs no disk space, and keeps the creation times by which --resume trusts a folder.
void latest_result::move_earlier_result() const {
  const result_index index = readable_index(shared_, command_).value_or(result_index{});
  const latest_result earlier(shared_, new_folder_name(command_), command_);
  std::vector<std::string> runs;
  for (const fs::directory_entry& entry : fs::directory_iterator(shared_)) {
    if (type_of_entry(entry) == fs::file_type::directory &&
        belongs_to_result(entry, command_, index)) {
      runs.push_back(entry.path().filename());
    }
  }
  const fs::path folder = shared_ / earlier.own_name_;
  create_private_folders(folder);
  for (const std::string& run : runs) {
    fs::rename(shared_ / run, folder / run);
    earlier.link_run(run);
  }
  for (const std::string& name : file_names()) {
    if (type_of_entry(shared_ / name) == fs::file_type::regular) {
      fs::rename(shared_ / name, folder / name);
    }
  }
}

void latest_result::link_run(const std::string& name) const {
  if (shared_.empty()) return;
  std::error_code exists_or_unsupported;
  fs::create_directory_symlink(fs::path(own_name_) / name, shared_ / name, exists_or_unsupported);
}

std::string new_folder_name(const std::string& command) {
  constexpr unsigned four_hex_digits = 0xffff;
  return fmt::format("{}-{}-{:04x}", command, compact_utc(wall_time_ns()),
                     std::random_device{}() & four_hex_digits);
}

bool is_command_folder(const fs::path& folder) {
  const fs::path name = (folder.has_filename() ? folder : folder.parent_path()).filename();
  return matches_glob("[a-z]*-[0-9]*-[0-9]*-????", name.string());
}

std::string page_name(const std::string& command) {
  const bool is_general = command == "run" || command == "try" || command == "table";
  return (is_general ? "report" : command) + ".html";
}

fs::path latest_folder(const fs::path& folder, const std::string& command) {
  const std::optional<result_index> index = readable_index(folder, command);
  if (!index || index->folder.empty()) return folder;
  const fs::path own = folder / index->folder;
  const bool is_there =
      type_of_entry(own) == fs::file_type::directory && has_file(index_file(own, command));
  return is_there ? own : folder;
}

fs::path shared_folder(const fs::path& folder, const result_index& index) {
  std::error_code missing;
  const fs::path real = fs::canonical(folder, missing);
  if (index.folder.empty() || real.filename() != index.folder) return {};
  const std::optional<result_index> latest = readable_index(real.parent_path(), index.command);
  return latest && !latest->folder.empty() ? real.parent_path() : fs::path();
}

}  // namespace lockmark::cli
