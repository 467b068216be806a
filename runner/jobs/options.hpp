// The values of the options that commands share. program/options declares them.
#pragma once

#include <string>
#include <vector>

#include "runner/agents/agents.hpp"
#include "runner/jobs/short_options.hpp"
#include "runner/live/watching.hpp"

namespace lockmark::cli {

struct output_options {
  std::string format;  // empty: text on a terminal, otherwise md
  std::string out;
  std::string junit;
  bool quiet = false;
};

struct command_options {
  std::vector<std::string> targets;
  std::vector<std::string> locks;    // names, or glob patterns if the command takes several
  std::vector<std::string> clients;  // adapter files and shipped clients
  short_options load;
  std::vector<std::string> set;
  agent_options agents;
  watching metrics;
  output_options output;
  std::string resume;
  // Every option of the command as --NAME=VALUE, without secrets. --resume parses them again.
  std::vector<std::string> saved;

  // For commands that take one target. Empty if none was given.
  std::string target() const { return targets.empty() ? "" : targets.front(); }
  // The same, but throws usage_error if none was given.
  std::string required_target() const;
  // For commands that take one lock: the job settings of --lock or --client. Throws usage_error.
  std::vector<std::string> lock_settings() const;
};

}  // namespace lockmark::cli
