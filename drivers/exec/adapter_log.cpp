#include "drivers/exec/adapter_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/base/files.hpp"
#include "harness/base/redact.hpp"

namespace lockmark::exec {
namespace {

constexpr std::size_t max_log_bytes = std::size_t{1} << 20U;  // for each process

}  // namespace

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
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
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
