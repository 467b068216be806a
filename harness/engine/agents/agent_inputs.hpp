// Makes the inputs of one run available on an agent: downloads its files and relays connections to
// the coordinator's local servers. Both happen on a background thread.
#pragma once

#include <atomic>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "agents.pb.h"
#include "harness/engine/agents/coordinator_line.hpp"
#include "harness/engine/agents/credential_copies.hpp"
#include "harness/engine/agents/file_store.hpp"
#include "harness/engine/agents/relay.hpp"
#include "harness/measure/recorder.hpp"

namespace lockmark::agents {

// The texts of run_inputs, with the paths and addresses of this machine.
struct local_inputs {
  std::map<std::uint32_t, std::string> targets;  // by participant
  std::map<std::string, std::string> options;
  std::string trace_spool;
  std::string adapter_folder;    // of the copy of options.client; empty if there is none
  bool has_new_adapter = false;  // it may have to be built
};

class agent_inputs {
 public:
  // Nobody else may use `store` until result() is ready or this object is destroyed.
  agent_inputs(const coordinator_line& line, file_store& store, wire::Assignment assignment);
  // Cancels downloads and closes the relayed connections.
  ~agent_inputs();
  agent_inputs(const agent_inputs&) = delete;
  agent_inputs& operator=(const agent_inputs&) = delete;
  agent_inputs(agent_inputs&&) = delete;
  agent_inputs& operator=(agent_inputs&&) = delete;

  // Null until everything is ready. Throws if preparing has failed.
  const local_inputs* result() const;
  // Why the relay can no longer be trusted. Empty if it can. REQUIRES: result() was not null.
  std::string trouble() const;
  // Replaces the addresses of the relay's listeners by those of the servers behind them.
  // REQUIRES: result() was not null.
  void name_servers(run::interval& measured) const;

 private:
  void work();
  void download_files();
  void download(std::uint32_t attachment, const file_store::chunk_sink& sink);
  void open_listeners();
  void run_relay();
  const std::shared_ptr<grpc::Channel>& channel();
  std::shared_ptr<grpc::ClientContext> new_call();

  const coordinator_line& line_;
  file_store& store_;
  const wire::Assignment assignment_;
  std::shared_ptr<grpc::Channel> channel_;
  std::optional<credential_copies> credentials_;
  std::unique_ptr<relay> relay_;
  std::map<std::string, std::string> servers_;  // by the address of their listener
  local_inputs inputs_;
  std::exception_ptr failure_;
  std::atomic<bool> done_{false};  // publishes the four members above
  std::atomic<bool> broken_{false};

  std::mutex mutex_;
  std::shared_ptr<grpc::ClientContext> call_;  // the latest one
  bool cancelled_ = false;
  std::thread thread_;
};

}  // namespace lockmark::agents
