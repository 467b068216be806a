// Makes the inputs of one run available on an agent: downloads its files and relays connections to
// the coordinator's local servers. Both happen on a background thread.
//
// Copies of passwords, certificates and keys exist only in memory. They follow the originals on the
// coordinator, so that participants can log in after a rotation.
#pragma once

#include <atomic>
#include <exception>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "agents.pb.h"
#include "harness/engine/agents/coordinator_line.hpp"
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
  // Nobody else may use `store` until result() is ready or this object is destroyed. Destroying it
  // cancels downloads and closes the relayed connections.
  agent_inputs(const coordinator_line& line, file_store& store, wire::Assignment assignment);

  // Null until everything is ready. Throws if preparing has failed.
  const local_inputs* result() const;
  // Why the relay can no longer be trusted. Empty if it can. REQUIRES: result() was not null.
  std::string trouble() const;
  // Replaces the addresses of the relay's listeners by those of the servers behind them.
  // REQUIRES: result() was not null.
  void name_servers(run::interval& measured) const;

 private:
  struct credential_copy {
    std::uint32_t attachment = 0;
    memory_file file{""};
    std::string text{};
  };

  void work(const std::stop_token& stop);
  void download_files(const std::stop_token& stop);
  void download(const std::stop_token& stop, std::uint32_t attachment,
                const file_store::chunk_sink& sink);
  void refresh(const std::stop_token& stop, credential_copy& copy);
  void follow_credentials(const std::stop_token& stop);
  void open_listeners();
  void run_relay(const std::stop_token& stop);

  const coordinator_line& line_;
  file_store& store_;
  const wire::Assignment assignment_;
  std::shared_ptr<grpc::Channel> channel_;  // for downloads; follower_ takes it over
  std::vector<credential_copy> credentials_;
  std::unique_ptr<relay> relay_;
  std::map<std::string, std::string> servers_;  // by the address of their listener
  local_inputs inputs_;
  std::exception_ptr failure_;
  std::atomic<bool> done_{false};  // publishes the four members above
  std::atomic<bool> broken_{false};

  std::jthread follower_;  // of the credentials
  std::jthread thread_;
};

}  // namespace lockmark::agents
