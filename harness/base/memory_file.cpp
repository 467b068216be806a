#include "harness/base/memory_file.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

namespace lockmark {
namespace {

[[noreturn]] void fail_to_keep() {
  throw std::system_error(errno, std::generic_category(), "cannot keep a file in memory");
}

}  // namespace

memory_file::memory_file(std::string_view text) : file_(memfd_create("lockmark", MFD_CLOEXEC)) {
  if (!file_ || fchmod(file_.get(), S_IRUSR | S_IWUSR) != 0) fail_to_keep();
  while (!text.empty()) {
    const ssize_t written = write(file_.get(), text.data(), text.size());
    if (written <= 0) fail_to_keep();
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  if (lseek(file_.get(), 0, SEEK_SET) != 0) fail_to_keep();
}

void memory_file::replace(std::string_view text) {
  const memory_file next(text);
  if (dup3(next.descriptor(), file_.get(), O_CLOEXEC) < 0) fail_to_keep();
}

// getpid() would be wrong if /proc belongs to another PID namespace.
std::filesystem::path memory_file::path() const {
  return std::filesystem::canonical("/proc/self") / "fd" / std::to_string(file_.get());
}

}  // namespace lockmark
