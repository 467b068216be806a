// The text of a trace file, in chunks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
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

  // A small compressed file can expand to gigabytes that contain no request.
  static constexpr std::uint64_t max_lines_without_request = 10'000'000;
  static constexpr std::uint64_t max_bytes_without_request = std::uint64_t{1} << 30U;

  // `name` identifies the file in errors.
  line_reader(byte_source source, std::string name);

  // Returns false at the end. Throws usage_error for a line that is too long.
  bool next(std::string& line);
  // The next part of a line of any length, without the line ending. The view is valid until the
  // next call. Returns nothing at the end.
  std::optional<std::string_view> next_piece();
  // Of the last line or piece, from 1.
  std::uint64_t number() const { return number_; }
  // Whether a line ending followed the last line or piece.
  bool line_ended() const { return line_ended_; }

  // Restarts the count for the two limits above. Reading throws usage_error beyond them.
  void note_request() {
    last_request_line_ = number_;
    bytes_since_request_ = 0;
  }

  // Returns at least this much of the unread text, unless the file ends first.
  std::string_view peek(std::size_t bytes);

  // Throws a usage_error of the form "trace FILE:LINE: cause". A mapping follows on its own
  // line, as an option that can be pasted into a shell.
  [[noreturn]] void fail(std::uint64_t line, std::string_view cause,
                         std::string_view mapping = {}) const;

 private:
  void convert_from(const char* encoding);
  bool read_more();
  void decode();

  byte_source source_;
  std::string name_;
  std::shared_ptr<void> converter_;  // of iconv; null for UTF-8
  std::string raw_;                  // not decoded yet
  std::string text_;
  std::size_t at_ = 0;
  bool after_cr_ = false;
  bool line_ended_ = true;
  std::uint64_t number_ = 0;
  std::uint64_t last_request_line_ = 0;
  std::uint64_t bytes_since_request_ = 0;
};

}  // namespace lockmark::trace
