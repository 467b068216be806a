// A file requested by the user in addition to the usual output.
#pragma once

#include <filesystem>
#include <string>

namespace lockmark::cli {

class output_file {
 public:
  // An empty path: no file. Checks now, not after an hour's run, that the file can be written;
  // throws usage_error that begins with the option's name.
  output_file(std::string option, std::filesystem::path path);

  explicit operator bool() const { return !path_.empty(); }

  // Removes the file of an earlier command, so that CI cannot publish it if this one is killed.
  void remove_stale() const;
  // The same, but leaves this text in its place. Does nothing to a pipe or a device.
  void replace_stale(const std::string& text) const;

  // The file gets its name once it is complete. REQUIRES: a file was requested. Throws usage_error.
  void write(const std::string& text) const;

 private:
  std::string option_;
  std::filesystem::path path_;
};

// If the file cannot be written, prints the reason and returns false. The command can then still
// show its result, but must end with an error.
[[nodiscard]] bool save(const std::filesystem::path& file, const std::string& text);

}  // namespace lockmark::cli
