#include "runner/console/output_file.hpp"

#include <fmt/core.h>

#include <cstdio>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/folder_lock.hpp"

namespace lockmark::cli {
namespace {

// Two commands that write the same file would otherwise share its temporary name.
void with_folder_locked(const std::string& option, const std::filesystem::path& file, auto access) {
  try {
    const folder_lock lock(file.parent_path(), std::chrono::seconds{2});
    access();
  } catch (const file_error& e) {
    throw usage_error("{}: {}", option, e.what());
  }
}

}  // namespace

output_file::output_file(std::string option, std::filesystem::path path)
    : option_(std::move(option)), path_(std::move(path)) {
  if (!path_.empty()) with_folder_locked(option_, path_, [this] { check_writable(path_); });
}

void output_file::remove_stale() const {
  std::error_code ignored;
  if (std::filesystem::is_regular_file(std::filesystem::symlink_status(path_, ignored))) {
    std::filesystem::remove(path_, ignored);
  }
}

void output_file::replace_stale(const std::string& text) const {
  remove_stale();
  std::error_code unknown;
  if (*this && !std::filesystem::exists(std::filesystem::symlink_status(path_, unknown)))
    write(text);
}

void output_file::write(const std::string& text) const {
  with_folder_locked(option_, path_, [&] { write_whole_file(path_, text); });
}

bool save(const std::filesystem::path& file, const std::string& text) {
  try {
    write_whole_file(file, text);
  } catch (const file_error& e) {
    fmt::print(stderr, "lockmark: {}\n", e.what());
    return false;
  }
  return true;
}

}  // namespace lockmark::cli
