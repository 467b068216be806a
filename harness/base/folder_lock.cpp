#include "harness/base/folder_lock.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>

#include <cerrno>

namespace lockmark {

folder_lock::folder_lock(const std::filesystem::path& folder, std::chrono::milliseconds patience)
    : folder_(open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
  constexpr std::chrono::milliseconds step{5};
  while (flock(folder_.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    is_busy_ = patience.count() <= 0;
    if (is_busy_) return;
    poll(nullptr, 0, static_cast<int>(step.count()));  // no simulated clock applies to the holder
    patience -= step;
  }
}

}  // namespace lockmark
