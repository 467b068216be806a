// Writes each agent's assignment for a run, with the files and relays that this agent needs.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "agents.pb.h"
#include "harness/engine/agents/agent_link.hpp"
#include "harness/engine/agents/run_inputs.hpp"
#include "harness/engine/participants/process_worker_pool.hpp"

namespace lockmark::agents {

// Throws usage_error if a file cannot be read or the set exceeds a limit. The version changes
// whenever one of the files does.
wire::Attachment list_files(const file_set& set);

class assignment_writer {
 public:
  // `inputs` must outlive this.
  assignment_writer(const run::process_pool_setup& who, const run_inputs& inputs,
                    std::uint32_t run);

  // For the agent that runs these participants. Throws usage_error if files exceed their limits,
  // or if the agent would need a relay that is not possible.
  std::pair<wire::Assignment, run_access> write(const host_facts& agent,
                                                const std::vector<std::uint32_t>& numbers);

 private:
  const run_inputs& inputs_;
  wire::Assignment common_;
  std::map<std::size_t, wire::Attachment> listings_;
};

}  // namespace lockmark::agents
