// In place of agents.cpp, where lockmark is built without LOCKMARK_AGENTS, and so without gRPC.
#include "runner/agents/agents.hpp"

namespace lockmark::cli {
bool supports_agents() {
  return false;
}

std::vector<std::string> agent_arguments(const agent_options&) {
  return {};
}

void check_agent_options(agent_options) {}

std::unique_ptr<agent_group> gather_agents(const agent_options&, bool) {
  return nullptr;
}

}  // namespace lockmark::cli
