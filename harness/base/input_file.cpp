#include "harness/base/input_file.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

#include "harness/base/errors.hpp"

namespace lockmark {
namespace {

[[noreturn]] void refuse_size(const std::filesystem::path& file, std::uint64_t limit) {
  const bool in_gib = limit >> 30 > 0;
  throw usage_error("{}: is larger than the limit of {} {}; check that it is the right file",
                    file.string(), limit >> (in_gib ? 30 : 20), in_gib ? "GiB" : "MiB");
}

}  // namespace

void check_input_size(const std::filesystem::path& file, std::uint64_t limit) {
  std::error_code unknown;
  const std::uint64_t size = std::filesystem::file_size(file, unknown);
  if (!unknown && size > limit) refuse_size(file, limit);
}

std::string read_input_file(const std::filesystem::path& file, std::uint64_t limit) {
  check_input_size(file, limit);
  std::ifstream in(file, std::ios::binary);
  std::string text;
  std::array<char, 16'384> block;
  while (in.read(block.data(), block.size()), in.gcount() > 0) {
    text.append(block.data(), static_cast<std::size_t>(in.gcount()));
    if (text.size() > limit) refuse_size(file, limit);
  }
  // A directory opens but cannot be read.
  if (!in.is_open() || in.bad()) {
    const int error = errno;
    throw usage_error("{}: cannot be read ({})", file.string(), std::strerror(error));
  }
  return text;
}

void check_text_log(const std::filesystem::path& file) {
  std::error_code missing;
  if (std::filesystem::is_other(file, missing)) {
    throw usage_error("{}: is not a regular file", file.string());
  }
  check_input_size(file, max_log_bytes);
  constexpr std::streamsize max_line = 1 << 20;
  if (std::ifstream(file, std::ios::binary).ignore(max_line, '\n').gcount() >= max_line) {
    throw usage_error("{}: line 1 is longer than the limit of 1 MiB", file.string());
  }
}

}  // namespace lockmark
