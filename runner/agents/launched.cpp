#include "runner/agents/launched.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "harness/base/memory_file.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark::cli {
namespace {

constexpr std::chrono::seconds termination_time_limit{2};
constexpr int end_by_themselves_ms = 5'000;
constexpr int look_every_ms = 10;

}  // namespace

launched::launched(std::string name, std::vector<std::string> words,
                   const std::map<std::string, std::string>& environment, const std::string& input)
    : name_(std::move(name)) {
  const memory_file in(input);  // unlike a pipe, it takes any size without waiting
  child_options options{
      .program = words.at(0),
      .arguments = {words.begin() + 1, words.end()},
      .search_path = true,
      .descriptors = {{STDIN_FILENO, in.descriptor()}, {STDOUT_FILENO, STDERR_FILENO}},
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
  return fmt::format("{} {}{}", name_, describe_status(status),
                     found_no_program() ? " (program not found)" : "");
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
