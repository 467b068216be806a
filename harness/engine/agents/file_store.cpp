#include "harness/engine/agents/file_store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <stdexcept>
#include <system_error>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::agents {
namespace {

constexpr const char* memory_folder = "/dev/shm";

[[noreturn]] void fail_to_store(const std::filesystem::path& path) {
  if (path.string().starts_with(memory_folder)) {
    throw std::runtime_error(
        fmt::format("cannot write {}: {}; give the agent a writable {} with enough space",
                    path.string(), std::generic_category().message(errno), memory_folder));
  }
  throw std::runtime_error(
      fmt::format("cannot write {}: {}; set TMPDIR on the agent to a writable folder with enough "
                  "space",
                  path.string(), std::generic_category().message(errno)));
}

void check_listing(const wire::Attachment& listing) {
  if (listing.files().empty() || std::cmp_greater(listing.files_size(), max_files_in_set)) {
    throw std::runtime_error(
        fmt::format("the coordinator sent a set of {} files, but a set has 1 to {}",
                    listing.files().size(), max_files_in_set));
  }
  if (listing.is_secret() && listing.files().size() > 1) {
    throw std::runtime_error("the coordinator sent a secret that consists of several files");
  }
  std::uint64_t room = max_trace_bytes;
  for (const wire::Attachment::File& file : listing.files()) {
    if (!is_safe_name(file.name())) {
      throw std::runtime_error(
          "the coordinator sent a file name that is not a relative path without '..'");
    }
    if (file.size() > room) {
      throw std::runtime_error(
          fmt::format("the coordinator sent files larger than {} MiB", max_trace_bytes >> 20U));
    }
    room -= file.size();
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

void file_store::create_root() {
  std::error_code unset;
  const std::filesystem::path parent =
      parent_.empty() ? std::filesystem::temp_directory_path(unset) : parent_;
  std::string name = std::filesystem::absolute(unset ? "/tmp" : parent) / "lockmark-agent-XXXXXX";
  if (mkdtemp(name.data()) == nullptr) fail_to_store(name);
  root_ = name;
  start_cleaner();
}

// The cleaner waits for the end of its input, which comes when this process dies.
void file_store::start_cleaner() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return;
  const unique_fd input{ends[0]};
  cleaner_input_ = unique_fd{ends[1]};
  const child_options options{.program = "/bin/sh",
                              .arguments = {"-c", R"(read -r _; rm -rf "$0")", root_.string()},
                              .directory = "/",
                              .descriptors = {{STDIN_FILENO, input.get()},
                                              {STDOUT_FILENO, child_options::null_device},
                                              {STDERR_FILENO, child_options::null_device}},
                              .parent_death_signal = 0};
  try {
    cleaner_ = child_process(options);
  } catch (const std::system_error&) {
    cleaner_input_.reset();  // an agent also works on a machine without a shell
  }
}

// The link keeps the file's name, from which a client may infer the format.
void file_store::link_to_memory(const std::filesystem::path& path, std::string_view text) {
  create_private_folders(path.parent_path());
  if (symlink(secrets_.emplace_back(text).path().c_str(), path.c_str()) != 0) fail_to_store(path);
}

// Configuration files come with an adapter's sources, and builds copy them into a cache beside
// those. Links to memory are therefore not enough, and the whole folder must be in memory.
// Containers forbid execution there, which only Java does not need.
file_store& file_store::for_adapter(const wire::Attachment& listing) {
  struct statvfs facts{};
  const bool allows_execution =
      statvfs(memory_folder, &facts) == 0 && (facts.f_flag & (ST_NOEXEC | ST_RDONLY)) == 0;
  const bool is_java = !listing.files().empty() && listing.files(0).name().ends_with(".java");
  if (!allows_execution && !is_java) return *this;
  if (!in_memory_) in_memory_ = std::make_unique<file_store>(memory_folder);
  return *in_memory_;
}

std::filesystem::path file_store::new_folder() {
  if (root_.empty()) create_root();
  std::filesystem::path folder = root_ / fmt::format("{}", ++folders_);
  create_private_folders(folder);
  return folder;
}

std::filesystem::path file_store::receive(const wire::Attachment& listing,
                                          const std::function<void(const chunk_sink&)>& download) {
  if (has(listing)) return received_.at(listing.version());
  check_listing(listing);
  const std::filesystem::path folder = new_folder();
  std::vector<std::uint64_t> missing;
  for (const wire::Attachment::File& file : listing.files()) {
    if (!listing.is_secret()) create_empty(folder / file.name(), file.executable());
    missing.push_back(file.size());
  }
  std::string secret;
  download([&](std::uint32_t file, std::string_view bytes) {
    if (file >= missing.size() || bytes.size() > missing[file]) fail_changed();
    missing[file] -= bytes.size();
    if (listing.is_secret()) {
      secret += bytes;
    } else {
      append_chunk(folder / listing.files(static_cast<int>(file)).name(), bytes);
    }
  });
  for (const std::uint64_t bytes : missing) {
    if (bytes != 0) fail_changed();
  }
  const std::filesystem::path first = folder / listing.files(0).name();
  if (listing.is_secret()) link_to_memory(first, secret);
  return received_[listing.version()] = first;
}

}  // namespace lockmark::agents
