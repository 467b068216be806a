#include "harness/engine/agents/assignment_writer.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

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
      if (!listings_.contains(set)) listings_.emplace(set, list_files(inputs_.files[set]));
      attachment = listings_.at(set);
    }
  }
  return {std::move(a), std::move(access)};
}

wire::Attachment list_files(const file_set& set) {
  if (set.files.size() > max_files_in_set) {
    throw usage_error(
        "--agents: {} needs more than {} files, which is the limit for sending to agents; publish "
        "its libraries as packages",
        set.purpose, max_files_in_set);
  }
  wire::Attachment listing;
  listing.set_is_secret(set.is_secret);
  listing.set_is_adapter(set.is_adapter);
  std::string state;
  std::uint64_t total = 0;
  for (const sent_file& file : set.files) {
    struct stat about{};
    if (stat(file.source.c_str(), &about) != 0 || !S_ISREG(about.st_mode) ||
        access(file.source.c_str(), R_OK) != 0) {
      throw usage_error("--agents: cannot send {}, because {} is not a readable file", set.purpose,
                        file.source.string());
    }
    const auto size = static_cast<std::uint64_t>(about.st_size);
    total += size;
    if (total > set.max_bytes) {
      throw usage_error(
          "--agents: {} exceeds the limit of {} MiB for sending to agents ({} has {} MiB); make it "
          "smaller, or run without agents",
          set.purpose, set.max_bytes >> 20U, file.name, size >> 20U);
    }
    wire::Attachment::File& entry = *listing.add_files();
    entry.set_name(file.name);
    entry.set_size(size);
    entry.set_executable((about.st_mode & S_IXUSR) != 0);
    state += fmt::format("{} {} {} {} {} {} {}\n", file.source.string(), file.name, about.st_dev,
                         about.st_ino, size, about.st_ctim.tv_sec, about.st_ctim.tv_nsec);
  }
  listing.set_version(fmt::format("{:016x}", std::hash<std::string>{}(state)));
  return listing;
}

}  // namespace lockmark::agents
