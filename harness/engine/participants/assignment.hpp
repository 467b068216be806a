// The job of a participant, sent to it at its start over a socket, because other users can read the
// command line and the environment of a process, and a target may contain a password.
#pragma once

#include <map>
#include <string>

#include "harness/api/driver.hpp"
#include "harness/engine/participants/blocks.hpp"
#include "harness/job/job.hpp"

namespace lockmark::run {

// Descriptor numbers in a participant's process.
inline constexpr int control_fd = 3;
inline constexpr int common_memory_fd = 4;
inline constexpr int own_memory_fd = 5;

// Later orders, as bytes over control_fd, a socket.
enum class order : char { go = 'g', stop = 's', hurry = 'h', close = 'c' };

// The option that carries the URL of a second target to participants. Options are never saved.
inline constexpr const char* resource_option = "resource.target";

struct assignment {
  config::job job;
  std::string lock;
  std::string workload;
  option_values options;  // of the lock, all of them
  std::string target;     // the URL, with its password
  std::string run_id;
  std::uint32_t number = 0;        // of this participant, from 0
  std::uint32_t participants = 1;  // in all
  bool notes_answers = false;      // as in worker_setup
  common_layout common;
  participant_layout own;
  std::string trace_spool;  // config::job::trace_spool, which the text of a job does not contain
  std::string client_log;   // see driver_setup
  std::string folder;       // of an agent's copy of the adapter, and the working directory
  // Start the external client once before the sessions open, so that it has time to compile.
  bool prepares_client = false;
};

std::string to_text(const assignment& a);
// Throws std::runtime_error for malformed text.
assignment read_assignment(const std::string& text);

// Send a text through a socket, and receive it on the other side. False: the other side is gone, or
// does not accept it.
bool send_text(int socket, const std::string& text);
bool receive_text(int socket, std::string& text);

}  // namespace lockmark::run
