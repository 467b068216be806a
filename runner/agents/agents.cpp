#include "runner/agents/agents.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <csignal>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/memory_file.hpp"
#include "harness/base/process/child_process.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/base/process/process.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/engine/agents/coordinator.hpp"
#include "harness/engine/agents/locality.hpp"
#include "harness/job/values/problem.hpp"
#include "harness/job/values/quantity.hpp"
#include "runner/agents/agents_inputs.hpp"
#include "runner/agents/agents_placement.hpp"
#include "runner/console/about.hpp"

namespace lockmark::cli {
namespace {

constexpr std::chrono::seconds termination_time_limit{2};
constexpr int end_by_themselves_ms = 5'000;
constexpr int look_every_ms = 10;

// A program that starts agents elsewhere, such as ssh, mpirun or srun. It ends with this object.
class launched {
 public:
  // `name` is what messages call it. `words` is the program, found by PATH, and its arguments.
  // `input` is what it reads from stdin, and `environment` has NAME=VALUE. Throws
  // std::system_error if the program cannot be started.
  launched(std::string name, std::vector<std::string> words, std::vector<std::string> environment,
           const std::string& input)
      : name_(std::move(name)) {
    const memory_file in(input);  // unlike a pipe, it takes any size without waiting
    child_options options{
        .program = words.at(0),
        .arguments = {words.begin() + 1, words.end()},
        .search_path = true,
        .descriptors = {{STDIN_FILENO, in.descriptor()}, {STDOUT_FILENO, STDERR_FILENO}},
        .inherit_descriptors = true,
        .parent_death_signal = SIGTERM};
    options.environment = std::move(environment);
    process_ = child_process(options);
  }

  // Asks its process group to end, and after two seconds makes it.
  ~launched() {
    if (has_ended()) return;
    process_.signal_group(SIGTERM);
    // Reaping the launcher leaves the rest of its group time to end the agents.
    if (process_.exits_within(termination_time_limit)) process_.wait();
  }

  const std::string& name() const { return name_; }
  bool has_ended() { return process_.status().has_value(); }

  // As shells say that there is no such program: here, or where this launcher starts it.
  bool found_no_program() {
    const auto status = process_.status();
    return status && WIFEXITED(*status) && WEXITSTATUS(*status) == 127;
  }

  // How it failed: "ssh h1 ended with exit status 255"; nothing while it runs, or if it exited 0,
  // as a launcher does that has handed the agents over.
  std::optional<std::string> failed() {
    const int status = process_.status().value_or(0);
    if (status == 0) return std::nullopt;
    return fmt::format("{} {}{}", name_, describe_status(status),
                       found_no_program() ? " (program not found)" : "");
  }

 private:
  const std::string name_;
  child_process process_;
};

// Returns once all have ended, or after five seconds. For those whose agents were dismissed: a
// launcher that is told to end before it has seen its agents end takes that for a failure.
void wait_for(const std::vector<std::unique_ptr<launched>>& all) {
  for (int ms = 0; ms < end_by_themselves_ms; ms += look_every_ms) {
    if (std::ranges::all_of(all, &launched::has_ended)) return;
    poll(nullptr, 0, look_every_ms);
  }
}

// What a host does with the invitation, a line, and the program that follows it. The quotes are
// those of the shell that the user has there, of whatever kind.
std::string brought_program(const std::string& arguments) {
  return fmt::format(
      "sh -c 'read -r invitation && umask 077 && folder=$(mktemp -d) && "
      "trap \"rm -rf $folder\" EXIT && cat >\"$folder/lockmark\" && "
      "chmod 700 \"$folder/lockmark\" && "
      "printf \"%s\\n\" \"$invitation\" | \"$folder/lockmark\" {}'",
      arguments);
}

class gathered final : public agent_group {
 public:
  gathered(const agent_options& asked, bool quiet)
      : asked_(asked), quiet_(quiet), coordinator_(std::in_place, clock_, setup_of(asked)) {
    launch();
    invite();
    coordinator_->wait(interrupts(), [this](bool is_late) { return launch_problem(is_late); });
  }
  ~gathered() override {
    coordinator_.reset();  // dismisses the agents
    wait_for(launched_);
  }

  void place(config::job& job, const lock_kind& lock) const override {
    const auto links = coordinator_->links();
    double fewest_cores = 1'000;
    for (const agents::agent_link* l : links) {
      fewest_cores = std::min(fewest_cores, std::floor(l->facts().cores));
    }
    const auto load_cores = static_cast<std::uint64_t>(std::max(1.0, fewest_cores - 1));
    place_on_agents(job, lock, {.agents = links.size(), .load_cores = load_cores});
  }

  std::unique_ptr<run::separate_pool> make_pool(const run::process_pool_setup& who,
                                                const resolved_target& where) override {
    return coordinator_->make_pool(who, inputs_for_agents(who, where));
  }

 private:
  agents::coordinator_setup setup_of(const agent_options& asked) const {
    agents::coordinator_setup s;
    s.agents = asked.agents;
    if (!asked.listen.empty()) s.listen = asked.listen;
    const auto within = config::parse_duration(asked.within);
    if (!within) throw usage_error("--agents-within: {}", within.error().sentence);
    s.within = *within;
    s.build = build_text();
    if (!asked.identity.empty()) {
      s.who = agents::read_identity(text_of("--identity", asked.identity),
                                    fmt::format("--identity: {}", asked.identity));
    }
    s.tell = [quiet = quiet_](const std::string& sentence) {
      if (!quiet) fmt::print(stderr, "lockmark: {}\n", sentence);
    };
    return s;
  }

  // Each knows where to go, and by whom it was invited. The coordinator listens already: an agent
  // that cannot reach it soon never will, or comes too late.
  void launch() {
    const std::string join = coordinator_->address(), word = coordinator_->invitation_text();
    const std::string input =
        word + "\n" + (asked_.send_binary ? readable_text("/proc/self/exe") : "");
    for (const std::string& host : words_in(asked_.hosts, ",")) {
      const std::string arguments =
          fmt::format("agent --join {} --name {} --within 10s --invitation -", join, host);
      launched_.push_back(std::make_unique<launched>(
          fmt::format("ssh {}", host),
          std::vector<std::string>{"ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", host,
                                   asked_.send_binary
                                       ? brought_program(arguments)
                                       : fmt::format("{} {}", asked_.remote_program, arguments)},
          std::vector<std::string>{}, input));
    }
    if (asked_.launch.empty()) return;
    launched_.push_back(std::make_unique<launched>(
        shown_command(asked_.launch), std::vector<std::string>{"sh", "-c", asked_.launch},
        std::vector{"LOCKMARK_INVITATION=" + word, "LOCKMARK_JOIN=" + join}, ""));
  }

  // For agents that others start.
  void invite() const {
    const std::string word = coordinator_->invitation_text();
    if (!asked_.invitation.empty()) {
      write_whole_file(asked_.invitation, word + "\n");
    }
    if (quiet_ || !launched_.empty()) return;
    fmt::print(
        stderr,
        "lockmark: waiting {} for {} agent{}; run this on each machine that should generate load:\n"
        "  lockmark agent --join {} --invitation {}\n",
        asked_.within, asked_.agents, asked_.agents == 1 ? "" : "s", coordinator_->address(),
        asked_.invitation.empty() ? "FILE" : asked_.invitation);
    if (!asked_.invitation.empty()) return;
    // A word that was made ahead is kept somewhere, and what is printed may be, too.
    if (!asked_.identity.empty()) {
      fmt::print(stderr,
                 "where FILE is the invitation that was created together with --identity\n");
    } else {
      fmt::print(stderr, "where FILE contains this invitation:\n  {}\n", word);
    }
  }

  std::string launch_problem(bool is_late) {
    for (const auto& one : launched_) {
      const bool has_ended = one->has_ended();
      if (const auto how = one->failed()) return *how + advice_for(*one);
      // Until the time is up, it may have handed the agents over to a scheduler.
      if (is_late && has_ended) return fmt::format("{} ended with exit status 0", one->name());
    }
    return {};
  }

  std::string advice_for(launched& failed) const {
    if (!failed.found_no_program() || asked_.send_binary) return {};
    if (asked_.hosts.empty()) return "; check that the launcher and lockmark are on the PATH";
    return fmt::format(
        "; give the path of {} on that host with --remote-program, or copy it there with "
        "--send-binary",
        asked_.remote_program);
  }

  const agent_options asked_;
  const bool quiet_;
  const real_clock clock_;
  std::vector<std::unique_ptr<launched>> launched_;
  std::optional<agents::coordinator> coordinator_;
};

bool asks_for_agents(const agent_options& asked) {
  return asked.agents != 0 || !asked.hosts.empty() || !asked.launch.empty() ||
         !asked.listen.empty() || !asked.identity.empty() || asked.send_binary;
}

// The options with the number of agents that they imply. Throws usage_error.
agent_options checked_agents(agent_options asked) {
  const auto hosts = static_cast<std::uint32_t>(words_in(asked.hosts, ",").size());
  if (hosts > 0 && !asked.launch.empty())
    throw usage_error("--hosts and --launch cannot be used together");
  if (hosts > 0 && asked.agents != 0 && asked.agents != hosts) {
    throw usage_error("--agents {} does not match the number of hosts in --hosts ({})",
                      asked.agents, hosts);
  }
  if (hosts > 0) asked.agents = hosts;
  if (asked.send_binary && hosts == 0) throw usage_error("--send-binary requires --hosts");
  if (asked.agents == 0) {
    throw usage_error(
        "--launch, --listen and --identity require --agents N, the number of agents to wait for");
  }
  if (!asked.listen.empty() && asked.listen.rfind(':') == std::string::npos) {
    throw usage_error(
        "--listen: expected ADDRESS:PORT, such as 10.0.0.5:7070 or 10.0.0.5:0, not '{}'",
        asked.listen);
  }
  const bool all_here = std::ranges::all_of(words_in(asked.hosts, ","), agents::is_loopback);
  if (hosts > 0 && !all_here && asked.listen.empty()) {
    throw usage_error(
        "--hosts: remote agents need an address at which they can reach this machine; add --listen "
        "ADDRESS:0");
  }
  return asked;
}

}  // namespace

bool supports_agents() {
  return true;
}

std::vector<std::string> agent_arguments(const agent_options& asked) {
  if (!asks_for_agents(asked)) return {};
  const agent_options checked = checked_agents(asked);
  if (checked.hosts.empty() && checked.launch.empty()) {
    throw usage_error(
        "--agents: this command starts new agents for each run, so it requires --hosts or "
        "--launch");
  }
  if (!checked.invitation.empty()) {
    throw usage_error(
        "--invitation cannot be used with this command, because each run creates its own "
        "invitation");
  }
  std::vector<std::string> all{"--agents-within", checked.within, "--remote-program",
                               checked.remote_program};
  const auto add = [&all](const char* option, const std::string& value) {
    if (!value.empty()) all.insert(all.end(), {option, value});
  };
  add("--agents", fmt::format("{}", checked.agents));
  add("--hosts", checked.hosts);
  add("--launch", checked.launch);
  add("--listen", checked.listen);
  add("--identity", checked.identity);
  if (checked.send_binary) all.push_back("--send-binary");
  return all;
}

std::string text_of(const std::string& option, const std::string& file) {
  try {
    return read_input_file(file, max_config_bytes);
  } catch (const usage_error& error) {
    throw usage_error("{}: {}", option, error.what());
  }
}

void check_agent_options(agent_options asked) {
  if (asks_for_agents(asked)) checked_agents(asked);
}

std::unique_ptr<agent_group> gather_agents(const agent_options& asked, bool quiet) {
  if (!asks_for_agents(asked)) return nullptr;
  return std::make_unique<gathered>(checked_agents(asked), quiet);
}

}  // namespace lockmark::cli
