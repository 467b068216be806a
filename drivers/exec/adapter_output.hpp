// Shows an adapter's compiler errors and stack traces, in an error message or in a log.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::exec {

// The text to append to a message: ": TEXT" for one line, and otherwise a colon and indented lines.
// It is empty for blank text. Control characters are replaced, and long text loses its middle.
std::string appended_output(std::string_view text);

// An error that a call threw, as one line. Control characters are escaped as in "\x0a", and long
// text ends with "... (N bytes)". Text in other scripts stays readable.
std::string thrown_error_line(std::string_view text);

// Appends an adapter's standard error to a file, without secrets. Several processes may share one
// file. Write errors are ignored, because the log is optional.
class adapter_log {
 public:
  // An empty `file` disables the log. Each line starts with `source`.
  adapter_log(std::filesystem::path file, std::string source, std::vector<std::string> secrets);

  // Writes the complete lines. A secret could be split between two calls, so the rest waits.
  void add(std::string_view bytes);
  void finish();

 private:
  void write_lines(std::string_view lines);

  std::filesystem::path file_;
  std::string source_;
  std::vector<std::string> secrets_;
  std::string unfinished_;
  std::size_t written_ = 0;
};

}  // namespace lockmark::exec
