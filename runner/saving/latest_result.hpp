// Makes the folder that --out names show the latest result of a command.
//
// Each command saves its result in a subfolder of its own, COMMAND-DATE-TIME-ID. The shared folder
// above it has copies of the latest result's files, and a symbolic link to every run folder. The
// copy of the index names the subfolder. The files are copies and not links, so that each of them
// can be uploaded or moved alone. They change only under a lock on the shared folder.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// All functions may be called from any thread. With an empty `shared`, they do nothing.
class latest_result {
 public:
  latest_result() = default;
  latest_result(std::filesystem::path shared, std::string own_name, std::string command);

  // Whether the shared folder has no result of this command yet.
  [[nodiscard]] bool is_vacant() const;
  // Whether the shared folder shows another result.
  [[nodiscard]] bool is_hidden() const { return !shared_.empty() && !is_latest(); }
  // Makes this result the latest. A result that an earlier release saved directly in the shared
  // folder first moves to a subfolder. Returns why that failed, or an empty text.
  [[nodiscard]] std::string take_over(std::chrono::milliseconds patience) const;
  // Copies the file again if this result is still the latest. Errors are left to take_over().
  void refresh(const std::string& name, std::chrono::milliseconds patience) const;
  // Does nothing on a file system without symbolic links.
  void link_run(const std::string& name) const;

 private:
  [[nodiscard]] bool is_latest() const;
  [[nodiscard]] std::vector<std::string> file_names() const;
  void move_earlier_result() const;
  void copy(const std::string& name) const;

  std::filesystem::path shared_;
  std::string own_name_;
  std::string command_;
};

// "table-20270109-120943-5f1c"
std::string new_folder_name(const std::string& command);
bool is_command_folder(const std::filesystem::path& folder);

// "report.html", or the page that is named after the command.
std::string page_name(const std::string& command);

// The subfolder with the latest result of the command, or else `folder` itself.
std::filesystem::path latest_folder(const std::filesystem::path& folder,
                                    const std::string& command);

// The shared folder above the folder of this index. Empty if it has none, or was moved away.
std::filesystem::path shared_folder(const std::filesystem::path& folder, const result_index& index);

}  // namespace lockmark::cli
