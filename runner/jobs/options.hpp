// The values of the options that commands share. program/options declares them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runner/jobs/short_options.hpp"

namespace lockmark::cli {

struct agent_options {
  std::uint32_t agents = 0;
  std::string listen;
  std::string within = "60s";
  std::string invitation;  // a file to write it to
  std::string identity;    // a file to read it from
  std::string hosts;       // a,b,c
  std::string launch;
  std::string remote_program = "lockmark";
  bool send_binary = false;
};

struct watching {
  std::string metrics;
  std::string push;
  std::string linger = "20s";
};

struct output_options {
  std::string format;  // empty: text on a terminal, otherwise md
  std::string out;
  std::string junit;
  bool quiet = false;
  bool verbose = false;
};

// Whether this KEY=VALUE selects a lock other than an external client.
bool sets_built_in_lock(const std::string& setting);

// --client selects the user's adapter file or a shipped client as the lock.
struct chosen_client {
  std::string name;  // as the user wrote it
  std::string lock;
  std::vector<std::string> options;  // job settings, such as "options.client=my_lock.py"

  bool is_file() const { return lock == "exec/lock"; }
  // The lock and the options as job settings.
  std::vector<std::string> settings() const;
};

// `given` is an existing file, or a shipped client as NAME or NAME@VERSION. Throws usage_error.
chosen_client read_client(const std::string& given);
// Also throws if a client is given twice.
std::vector<chosen_client> read_clients(const std::vector<std::string>& given);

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
