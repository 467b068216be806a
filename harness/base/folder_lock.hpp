// An advisory lock on a folder, which excludes other threads and other lockmark processes.
#pragma once

#include <chrono>
#include <filesystem>

#include "harness/base/unique_fd.hpp"

namespace lockmark {

class folder_lock {
 public:
  // Waits for at most `patience`, because the holder may be suspended.
  folder_lock(const std::filesystem::path& folder, std::chrono::milliseconds patience);

  // Whether someone else still has the lock. False if the file system has no locks.
  [[nodiscard]] bool is_busy() const { return is_busy_; }

 private:
  unique_fd folder_;
  bool is_busy_ = false;
};

}  // namespace lockmark
