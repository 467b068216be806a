#include "harness/engine/agents/assignment_writer.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/engine/agents/local_check.hpp"

namespace lockmark::agents {
namespace {

// Each participant may have its own proxies, and an agent gets only those of its participants.
std::vector<endpoint> endpoints_to_relay(const run_inputs& inputs, const host_facts& agent,
                                         const std::vector<std::uint32_t>& numbers) {
  std::vector<endpoint> needed;
  for (const std::uint32_t number : numbers) {
    for (const endpoint& each : inputs.targets.at(number).endpoints) {
      const bool is_direct =
          each.address.is_unix_socket() ? agent.shares_files : agent.shares_network;
      if (!is_direct && std::ranges::find(needed, each) == needed.end()) needed.push_back(each);
    }
  }
  return needed;
}

}  // namespace

assignment_writer::assignment_writer(const run::process_pool_setup& who, const run_inputs& inputs,
                                     std::uint32_t run)
    : inputs_(inputs) {
  common_.set_run(run);
  common_.set_run_id(who.run_id);
  common_.set_job(config::print_job(who.job));
  common_.set_lock(std::string(who.lock.name));
  common_.set_workload(std::string(who.workload.name));
  for (const auto& [name, value] : inputs.options) (*common_.mutable_options())[name] = value;
  common_.set_holders(who.holders);
  common_.set_participants(static_cast<std::uint32_t>(who.job.participants));
  common_.set_notes_answers(who.notes_answers);
  common_.set_shown_target(who.shown_target);
  common_.set_topology(who.topology);
  common_.set_checks_locally(can_check_locally(who));
  common_.set_trace_spool(inputs.trace_spool);
  common_.set_keeps_ports(inputs.keeps_ports);
}

std::pair<wire::Assignment, run_access> assignment_writer::write(
    const host_facts& agent, const std::vector<std::uint32_t>& numbers) {
  if (!agent.shares_network && !inputs_.relay_problem.empty()) {
    throw usage_error("--agents: {} cannot use this target: {}", agent.label(),
                      inputs_.relay_problem);
  }
  wire::Assignment a = common_;
  for (const std::uint32_t number : numbers) {
    a.add_numbers(number);
    a.add_targets(inputs_.targets.at(number).url);
  }
  run_access access{.files = inputs_.files,
                    .endpoints = endpoints_to_relay(inputs_, agent, numbers)};
  for (const endpoint& each : access.endpoints) {
    wire::Endpoint& relayed = *a.add_relayed();
    relayed.set_host(each.address.host);
    relayed.set_port(each.address.port);
    relayed.set_is_socket_folder(each.is_socket_folder);
  }
  for (std::size_t set = 0; set < inputs_.files.size(); ++set) {
    wire::Attachment& attachment = *a.add_attachments();
    // In its own folder, an adapter keeps its installed packages and its compiled form.
    if (inputs_.files[set].is_adapter && agent.shares_files) {
      attachment.set_shared_path(inputs_.files[set].files.front().source.string());
    } else if (inputs_.files[set].credential) {
      attachment.set_is_credential(true);
    } else {
      attach(set, attachment);
    }
  }
  return {std::move(a), std::move(access)};
}

void assignment_writer::attach(std::size_t set, wire::Attachment& to) {
  if (!listings_.contains(set)) listings_.emplace(set, list_files(inputs_.files[set]));
  const file_listing& listing = listings_.at(set);
  to.set_version(listing.version);
  to.set_is_secret(listing.is_secret);
  to.set_is_adapter(inputs_.files[set].is_adapter);
  for (const file_entry& entry : listing.files) {
    wire::Attachment::File& file = *to.add_files();
    file.set_name(entry.name);
    file.set_size(entry.size);
    file.set_executable(entry.executable);
  }
}

}  // namespace lockmark::agents
