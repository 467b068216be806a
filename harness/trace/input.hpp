// The text of a trace file, in chunks.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace lockmark::trace {

// Returns the next bytes, or an empty string at the end.
using byte_source = std::function<std::string()>;

// Reads a plain or gzip-compressed file. Throws usage_error, as does the returned source.
byte_source open_file(const std::string& path);

// Splits the bytes into lines of UTF-8. It removes a byte order mark, converts UTF-16, and accepts
// LF, CRLF and CR as line endings.
class line_reader {
 public:
  static constexpr std::size_t max_line_bytes = std::size_t{1} << 20U;

  // `name` identifies the file in errors.
  line_reader(byte_source source, std::string name);

  // Returns false at the end. Throws usage_error for a line that is too long.
  bool next(std::string& line);
  // Of the last line, from 1.
  std::uint64_t number() const { return number_; }

  // Throws a usage_error of the form "trace FILE:LINE: cause".
  [[noreturn]] void fail(std::uint64_t line, std::string_view cause) const;

 private:
  enum class encoding : std::uint8_t { utf8, utf16_le, utf16_be };

  bool fill();
  void decode();

  byte_source source_;
  std::string name_;
  encoding encoding_ = encoding::utf8;
  std::string raw_;  // not decoded yet
  std::string text_;
  std::size_t at_ = 0;
  bool after_cr_ = false;
  std::uint64_t number_ = 0;
};

}  // namespace lockmark::trace
