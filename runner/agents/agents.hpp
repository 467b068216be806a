// Load from other machines: the options of those who ask for it, and what they start. `lockmark
// agent` itself is in command_agent.cpp.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "harness/job/job.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark {
struct lock_kind;
}

namespace lockmark::run {
class separate_pool;
struct process_pool_setup;
}  // namespace lockmark::run

namespace lockmark::cli {

struct resolved_target;

// False in a build without LOCKMARK_AGENTS.
bool supports_agents();

// The same options, for a lockmark that this one starts, which then gathers agents of its own;
// empty: none are asked for. Throws usage_error for what gather_agents would refuse, and for agents
// that nobody would start anew.
std::vector<std::string> agent_arguments(const agent_options& asked);

// Throws usage_error for options that gather_agents would refuse. Starts nothing.
void check_agent_options(agent_options asked);

// The text of an option's file. Throws usage_error, with both, if it cannot be opened.
std::string text_of(const std::string& option, const std::string& file);

// The agents of a command, from when they joined until the command ends.
class agent_group {
 public:
  virtual ~agent_group() = default;
  // Divides the job's clients among participants, so that as many agents as possible have some.
  // The total load stays the same.
  virtual void place(config::job& job, const lock_kind& lock) const = 0;
  // Throws usage_error for files or servers that an agent cannot get, and no_server if an agent is
  // lost.
  virtual std::unique_ptr<run::separate_pool> make_pool(const run::process_pool_setup& who,
                                                        const resolved_target& where) = 0;
};

// Waits for them, and tells on stderr whom it waits for. Null: none are asked for. Throws
// usage_error if they do not come.
std::unique_ptr<agent_group> gather_agents(const agent_options& asked, bool quiet);

}  // namespace lockmark::cli
