#include "deploy/local/shell.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "deploy/local/error.hpp"
#include "deploy/local/process.hpp"

namespace lockmark::local {
namespace {

constexpr off_t most_output = 2000;
constexpr int script_fd = 9;  // above those that a script expects to be free, and one digit

// Not a pipe: background processes would keep it open.
std::string end_of(const unique_fd& file) {
  struct stat known {};
  fstat(file.get(), &known);
  std::string text(static_cast<std::size_t>(std::min<off_t>(known.st_size, most_output)), '\0');
  const auto from = known.st_size - static_cast<off_t>(text.size());
  const ssize_t got = pread(file.get(), text.data(), text.size(), from);
  text.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  while (text.ends_with('\n')) text.pop_back();
  return text;
}

// The command as a file that only this process and its children can open: as an argument of the
// shell it would be readable by every user.
unique_fd script_of(const std::string& command) {
  unique_fd script{memfd_create("command", MFD_CLOEXEC)};
  // First closes the descriptor through which the script was opened.
  const std::string text = fmt::format("exec {}<&-; {}\n", script_fd, command);
  const auto size = static_cast<ssize_t>(text.size());
  if (!script || write(script.get(), text.data(), text.size()) != size) {
    throw start_error(fmt::format("cannot pass the command to /bin/sh: {}", strerror(errno)));
  }
  return script;
}

child_process start_shell(const unique_fd& script, const unique_fd& output) {
  return start_child({.program = "/bin/sh",
                      .arguments = {fmt::format("/dev/fd/{}", script_fd)},
                      .name = "sh",
                      .descriptors = {{STDIN_FILENO, child_options::null_device},
                                      {STDOUT_FILENO, output.get()},
                                      {STDERR_FILENO, output.get()},
                                      {script_fd, script.get()}},
                      .inherit_descriptors = true,
                      .parent_death_signal = 0});
}

}  // namespace

ran run_shell(const std::string& command, duration time_limit) {
  const unique_fd output{memfd_create("output", MFD_CLOEXEC)};
  if (!output)
    throw start_error(fmt::format("cannot capture the output of /bin/sh: {}", strerror(errno)));
  child_process shell = start_shell(script_of(command), output);
  ran result;
  result.in_time = shell.exits_within(std::chrono::ceil<std::chrono::milliseconds>(time_limit));
  if (!result.in_time) shell.signal_group(SIGKILL);
  const int status = shell.wait();
  result.status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  result.output = end_of(output);
  return result;
}

}  // namespace lockmark::local
