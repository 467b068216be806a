#include "harness/job/trace/record_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "harness/base/errors.hpp"

namespace lockmark::trace {

void fail_temporary_file(std::string_view action) {
  throw usage_error(
      "trace: cannot {} the temporary copy, which takes 16 to 56 bytes per row: {}; set TMPDIR to "
      "a folder with enough space",
      action, std::generic_category().message(errno));
}

unique_fd create_temporary_file() {
  std::error_code ignored;
  const std::filesystem::path folder = std::filesystem::temp_directory_path(ignored);
  std::string name = (folder.empty() ? "/tmp" : folder) / "lockmark-trace-XXXXXX";
  unique_fd file{mkostemp(name.data(), O_CLOEXEC)};
  if (file.get() < 0) fail_temporary_file("create");
  unlink(name.c_str());
  return file;
}

std::string path_of_descriptor(int file) {
  return fmt::format("/proc/{}/fd/{}", getpid(), file);
}

void read_bytes(int file, std::uint64_t offset, std::span<std::byte> bytes) {
  if (pread(file, bytes.data(), bytes.size(), static_cast<off_t>(offset)) != std::ssize(bytes))
    fail_temporary_file("read");
}

void write_bytes(int file, std::uint64_t offset, std::span<const std::byte> bytes) {
  errno = ENOSPC;  // the cause of a short write
  if (pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset)) != std::ssize(bytes))
    fail_temporary_file("write");
}

}  // namespace lockmark::trace
