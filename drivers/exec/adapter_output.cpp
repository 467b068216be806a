#include "drivers/exec/adapter_output.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/utf8.hpp"

namespace lockmark::exec {
namespace {

// The cause is in the first lines of some languages, and in the last lines of others.
constexpr std::size_t lines_at_each_end = 15;
// Maven explains a missing artifact in one sentence of up to about 1,000 characters.
constexpr std::size_t longest_output_line = 2000;
constexpr std::size_t longest_thrown_error = 200;

std::string printable_line(std::string_view line) {
  line = line.substr(0, line.find_last_not_of(white_space) + 1);
  std::string shown{line};
  if (line.size() > longest_output_line) {
    constexpr std::size_t half = longest_output_line / 2;
    shown = fmt::format("{} ... {}", leading_bytes(line, half),
                        line.substr(leading_bytes(line, line.size() - half).size()));
  }
  for (char& c : shown) {
    if (c != '\t' && (static_cast<unsigned char>(c) < ' ' || c == '\x7f')) c = ' ';
  }
  return shown;
}

constexpr std::size_t max_log_bytes = std::size_t{1} << 20U;  // for each process

}  // namespace

std::string appended_output(std::string_view text) {
  std::vector<std::string_view> lines = split(text, '\n');
  std::erase_if(lines, [](std::string_view line) { return trimmed(line).empty(); });
  if (lines.empty()) return {};
  if (lines.size() == 1) return ": " + printable_line(trimmed(lines.front()));
  std::string shown = ":";
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i == lines_at_each_end && lines.size() > (2 * lines_at_each_end) + 1) {
      shown += fmt::format("\n  ... ({} more lines)", lines.size() - (2 * lines_at_each_end));
      i = lines.size() - lines_at_each_end;
    }
    shown += "\n  " + printable_line(lines[i]);
  }
  return shown;
}

std::string thrown_error_line(std::string_view text) {
  std::size_t end = text.size();
  if (end > longest_thrown_error) {
    // A cut between words depends less on the length of the values before it.
    const std::size_t space = text.rfind(' ', longest_thrown_error);
    const bool is_near = space != text.npos && space > longest_thrown_error / 2;
    end = is_near ? space : leading_bytes(text, longest_thrown_error).size();
  }
  std::string line;
  for (const char c : text.substr(0, end)) {
    const auto byte = static_cast<unsigned char>(c);
    line += byte < ' ' || byte == 0x7f ? fmt::format("\\x{:02x}", byte) : std::string(1, c);
  }
  return end < text.size() ? fmt::format("{}... ({} bytes)", line, text.size()) : line;
}

adapter_log::adapter_log(std::filesystem::path file, std::string source,
                         std::vector<std::string> secrets)
    : file_(std::move(file)), source_(std::move(source)), secrets_(std::move(secrets)) {}

void adapter_log::add(std::string_view bytes) {
  if (file_.empty()) return;
  unfinished_ += bytes;
  const std::size_t complete = unfinished_.rfind('\n') + 1;  // 0 without a newline
  write_lines(std::string_view{unfinished_}.substr(0, complete));
  unfinished_.erase(0, complete);
  if (written_ + unfinished_.size() <= max_log_bytes) return;
  write_lines("(the rest of this process's output was dropped after 1 MiB)");
  file_.clear();
}

void adapter_log::finish() {
  if (!file_.empty()) write_lines(std::exchange(unfinished_, {}));
}

void adapter_log::write_lines(std::string_view lines) {
  std::string text;
  for (const std::string_view line : split(lines, '\n')) {
    std::string shown = without_home(without_logins(without_secrets(line, secrets_)));
    const auto secret = find_secret_value(shown);
    if (secret != std::string::npos) shown = shown.substr(0, secret).append(hidden);
    text += fmt::format("[{}] {}\n", source_, shown);
  }
  if (text.empty()) return;
  written_ += text.size();
  try {
    append_to_file(file_, text);
  } catch (const file_error&) {
    written_ = max_log_bytes;
  }
}

}  // namespace lockmark::exec
