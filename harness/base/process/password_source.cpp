#include "harness/base/process/password_source.hpp"

#include <fmt/format.h>

#include <fstream>

namespace lockmark {

password_result read_password_file(const std::string& path) {
  // A longer file holds no password, and may never end (/dev/zero).
  constexpr std::size_t longest = std::size_t{64} * 1024;
  std::ifstream file(path);
  // A path without a folder may be the password itself, in the wrong place.
  const std::string shown = path.find('/') != path.npos || file.is_open() ? path : "a file";
  std::string text(longest + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  // A directory opens but cannot be read.
  if (!file.is_open() || file.bad()) return {.error = shown + ", which cannot be read"};
  if (text.size() > longest) {
    return {.error = fmt::format("{}, which is larger than {} bytes", shown, longest)};
  }
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) text.pop_back();
  if (text.empty()) return {.error = shown + ", which is empty"};
  return {.value = std::move(text)};
}

}  // namespace lockmark
