#include "runner/agents/launched.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "harness/base/process.hpp"
#include "harness/unique_fd.hpp"

namespace lockmark::cli {
namespace {

constexpr std::chrono::seconds termination_time_limit{2};
constexpr int end_by_themselves_ms = 5'000;
constexpr int look_every_ms = 10;

// Whatever its size, nobody has to wait until it is read.
unique_fd memory_file(const std::string& text) {
  unique_fd file{memfd_create("lockmark", MFD_CLOEXEC)};
  std::size_t written = 0;
  while (file.get() >= 0 && written < text.size()) {
    const ssize_t n = write(file.get(), text.data() + written, text.size() - written);
    if (n <= 0) break;
    written += static_cast<std::size_t>(n);
  }
  if (file.get() < 0 || written < text.size() || lseek(file.get(), 0, SEEK_SET) != 0) {
    throw std::system_error(errno, std::generic_category(),
                            "cannot allocate memory for the data to send to agents");
  }
  return file;
}

}  // namespace

launched::launched(std::string name, std::vector<std::string> words,
                   const std::map<std::string, std::string>& environment, const std::string& input)
    : name_(std::move(name)) {
  const unique_fd in = memory_file(input);
  child_options options{.program = words.at(0),
                        .arguments = {words.begin() + 1, words.end()},
                        .search_path = true,
                        .descriptors = {{STDIN_FILENO, in.get()}, {STDOUT_FILENO, STDERR_FILENO}},
                        .inherit_descriptors = true,
                        .parent_death_signal = SIGTERM};
  for (const auto& [variable, value] : environment) {
    options.environment.push_back(fmt::format("{}={}", variable, value));
  }
  process_ = child_process(options);
}

bool launched::has_ended() {
  return process_.status().has_value();
}

bool launched::found_no_program() {
  const auto status = process_.status();
  return status && WIFEXITED(*status) && WEXITSTATUS(*status) == 127;
}

std::optional<std::string> launched::failed() {
  const int status = process_.status().value_or(0);
  if (status == 0) return std::nullopt;
  if (found_no_program()) return fmt::format("{} could not be executed", name_);
  return fmt::format("{} {}", name_, describe_status(status));
}

launched::~launched() {
  if (has_ended()) return;
  process_.signal_group(SIGTERM);
  // Reaping the launcher leaves the rest of its group time to end the agents.
  if (process_.exits_within(termination_time_limit)) process_.wait();
}

void wait_for(const std::vector<std::unique_ptr<launched>>& all) {
  for (int ms = 0; ms < end_by_themselves_ms; ms += look_every_ms) {
    if (std::ranges::all_of(all, &launched::has_ended)) return;
    poll(nullptr, 0, look_every_ms);
  }
}

}  // namespace lockmark::cli
