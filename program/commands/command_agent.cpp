// lockmark agent: carries a part of the load of a lockmark on another machine.
#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <iterator>
#include <memory>

#include "harness/base/input_file.hpp"
#include "harness/engine/agents/agent.hpp"
#include "harness/job/values/quantity.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"
#include "runner/agents/agents.hpp"
#include "runner/console/about.hpp"
#include "runner/execution/execute.hpp"

namespace lockmark::cli {
namespace {

struct agent_command_options {
  std::string join;
  std::string invitation;
  std::string name;
  std::string within = "60s";
  std::string keep = "runs";
  std::string buffer = "256";
};

std::string invitation_text(const std::string& file) {
  if (file == "-") {
    std::string typed;
    for (char c = 0; std::cin.get(c) && c != '\n'; typed += c) {
      if (typed.size() < max_config_bytes) continue;
      throw usage_error("--invitation: standard input is larger than the limit of {} MiB",
                        max_config_bytes >> 20);
    }
    return typed;
  }
  if (!file.empty()) return text_of("--invitation", file);
  const char* const word = std::getenv("LOCKMARK_INVITATION");
  if (word != nullptr) return word;
  throw usage_error(
      "--invitation: the coordinator's invitation is required; give a file, use - for standard "
      "input, or set LOCKMARK_INVITATION");
}

std::string default_name() {
  char host[256] = "agent";
  gethostname(host, sizeof host - 1);
  return fmt::format("{}-{}", host, getpid());
}

int run(const context& c, const agent_command_options& g) {
  interrupts();
  if (g.join.empty()) {
    throw usage_error(
        "--join: the coordinator's ADDRESS:PORT is required; lockmark run --agents prints it");
  }
  const auto within = config::parse_duration(g.within);
  if (!within) throw usage_error("--within: {}", within.error().sentence);
  const auto buffer = config::parse_number(g.buffer);
  if (!buffer) throw usage_error("--buffer: {}", buffer.error().sentence);
  if (*buffer <= 0 || *buffer > 1 << 20) {
    throw usage_error("--buffer: expected a size in MiB above 0 and at most 1048576, not '{}'",
                      g.buffer);
  }
  agents::agent_setup s;
  s.buffer_bytes = static_cast<std::size_t>(*buffer * (1 << 20));
  s.join = g.join;
  s.guests = agents::read_invitation(invitation_text(g.invitation));
  s.name = g.name.empty() ? default_name() : g.name;
  s.build = build_text();
  s.within = *within;
  s.keep = g.keep;
  s.lock = [&c](const config::job& job) -> const lock_kind& { return c.known.lock_for(job); };
  s.workload = [&c](const std::string& name) -> const workload_kind& {
    return c.known.workload(name);
  };
  s.interrupts = &interrupts();
  s.tell = [](const std::string& sentence) {
    fmt::print(stderr, "lockmark agent: {}\n", sentence);
  };
  agents::be_agent(real_clock{}, s);
  return 0;
}

}  // namespace

command_action agent_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<agent_command_options>();
  app.add_option("--join", g->join,
                 "address of the coordinator, the lockmark process that leads the run")
      ->type_name("ADDRESS:PORT")
      ->envname("LOCKMARK_JOIN");
  declare(app, "--invitation", g->invitation, "FILE",
          "file that contains the coordinator's invitation, or - for standard input (default: the "
          "value of LOCKMARK_INVITATION)");
  declare(app, "--name", g->name, "NAME", "unique name for this agent (default: HOST-PID)");
  declare(app, "--keep", g->keep, "DIR",
          "folder in which the agent saves its results until the coordinator has received them");
  declare(app, "--buffer", g->buffer, "MIB",
          "buffer size in MiB for results not yet sent to the coordinator; the agent drops keys "
          "from the check if it is half full, and stops its load if it overflows");
  declare(app, "--within", g->within, "TIME", "how long to try to reach the coordinator");
  app.footer(
      "An agent generates its share of the load for each run and exits when the coordinator "
      "finishes.\n\n"
      "Exit status:\n"
      "  0  the coordinator finished normally\n"
      "  2  usage error, or the coordinator rejected the agent or was unreachable\n\n"
      "Example:\n"
      "  lockmark agent --join 10.0.0.5:7070 --invitation invitation.txt");
  return [c, g] { return run(c, *g); };
}

}  // namespace lockmark::cli
