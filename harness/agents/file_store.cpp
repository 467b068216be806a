#include "harness/agents/file_store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <stdexcept>
#include <system_error>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/unique_fd.hpp"

namespace lockmark::agents {
namespace {

[[noreturn]] void fail_to_store(const std::filesystem::path& path) {
  throw std::runtime_error(
      fmt::format("cannot write {}: {}; set TMPDIR on the agent to a writable folder with enough "
                  "space",
                  path.string(), std::generic_category().message(errno)));
}

void check_listing(const file_listing& listing) {
  if (listing.files.empty() || listing.files.size() > max_files_in_set) {
    throw std::runtime_error(
        fmt::format("the coordinator sent a set of {} files, but a set has 1 to {}",
                    listing.files.size(), max_files_in_set));
  }
  std::uint64_t room = max_trace_bytes;
  for (const file_entry& file : listing.files) {
    if (!is_safe_name(file.name)) {
      throw std::runtime_error(
          "the coordinator sent a file name that is not a relative path without '..'");
    }
    if (file.size > room) {
      throw std::runtime_error(
          fmt::format("the coordinator sent files larger than {} MiB", max_trace_bytes >> 20U));
    }
    room -= file.size;
  }
}

void create_empty(const std::filesystem::path& path, bool executable) {
  create_private_folders(path.parent_path());
  const mode_t mode = executable ? 0700 : 0600;
  const unique_fd file{open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)};
  if (!file || fchmod(file.get(), mode) != 0) fail_to_store(path);
}

void append_chunk(const std::filesystem::path& path, std::string_view bytes) {
  const unique_fd file{open(path.c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC)};
  if (!file) fail_to_store(path);
  while (!bytes.empty()) {
    const auto written = write(file.get(), bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) fail_to_store(path);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
}

[[noreturn]] void fail_changed() {
  throw std::runtime_error("a file changed while the coordinator was sending it; try again");
}

}  // namespace

file_store::~file_store() {
  std::error_code ignored;
  if (!root_.empty()) std::filesystem::remove_all(root_, ignored);
}

std::filesystem::path file_store::new_folder() {
  if (root_.empty()) {
    std::error_code unset;
    const std::filesystem::path parent = std::filesystem::temp_directory_path(unset);
    std::string name = std::filesystem::absolute(unset ? "/tmp" : parent) / "lockmark-agent-XXXXXX";
    if (mkdtemp(name.data()) == nullptr) fail_to_store(name);
    root_ = name;
  }
  std::filesystem::path folder = root_ / fmt::format("{}", ++folders_);
  create_private_folders(folder);
  return folder;
}

std::filesystem::path file_store::receive(const file_listing& listing,
                                          const std::function<void(const chunk_sink&)>& download) {
  if (has(listing)) return received_.at(listing.version);
  check_listing(listing);
  const std::filesystem::path folder = new_folder();
  std::vector<std::uint64_t> missing;
  for (const file_entry& file : listing.files) {
    create_empty(folder / file.name, file.executable);
    missing.push_back(file.size);
  }
  download([&](std::uint32_t file, std::string_view bytes) {
    if (file >= missing.size() || bytes.size() > missing[file]) fail_changed();
    missing[file] -= bytes.size();
    append_chunk(folder / listing.files[file].name, bytes);
  });
  for (const std::uint64_t bytes : missing) {
    if (bytes != 0) fail_changed();
  }
  return received_[listing.version] = folder / listing.files.front().name;
}

}  // namespace lockmark::agents
