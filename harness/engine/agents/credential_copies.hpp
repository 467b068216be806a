// An agent's copies of the passwords, certificates and keys of a run. They exist only in memory,
// and follow the originals on the coordinator, so that participants can log in after a rotation.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "harness/base/memory_file.hpp"
#include "harness/engine/agents/coordinator_line.hpp"

namespace lockmark::agents {

class credential_copies {
 public:
  credential_copies(const coordinator_line& line, std::uint32_t run);
  ~credential_copies();
  credential_copies(const credential_copies&) = delete;
  credential_copies& operator=(const credential_copies&) = delete;
  credential_copies(credential_copies&&) = delete;
  credential_copies& operator=(credential_copies&&) = delete;

  // Downloads an attachment and returns the path of its copy. Throws std::runtime_error.
  std::filesystem::path add(std::uint32_t attachment);
  // Starts to refresh the copies on a background thread. Call it once, after the last add().
  void follow();

 private:
  struct copy {
    std::uint32_t attachment = 0;
    memory_file file{""};
    std::string text;
  };

  void refresh(copy& one);
  void refresh_until_stopped();

  const coordinator_line& line_;
  std::uint32_t run_;
  std::shared_ptr<grpc::Channel> channel_;
  std::vector<copy> copies_;

  std::mutex mutex_;
  std::condition_variable stopping_;
  std::shared_ptr<grpc::ClientContext> call_;  // the latest one
  bool is_stopped_ = false;
  std::thread thread_;
};

}  // namespace lockmark::agents
