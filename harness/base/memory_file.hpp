// A file that exists only in memory and disappears with this process, however the process ends.
#pragma once

#include <filesystem>
#include <string_view>

#include "harness/base/unique_fd.hpp"

namespace lockmark {

// It is a regular file with mode 0600, as client libraries require of keys and password files.
// Failures throw std::runtime_error.
class memory_file {
 public:
  explicit memory_file(std::string_view text);

  // Keeps the path. A reader sees either all of the old text or all of the new one.
  void replace(std::string_view text);
  // Other processes of this user can open it too.
  std::filesystem::path path() const;
  int descriptor() const { return file_.get(); }

 private:
  unique_fd file_;
};

}  // namespace lockmark
