// An agent's private temporary folder, which holds the files that its coordinator has sent. It is
// removed when the agent ends, even if the agent is killed.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agents.pb.h"
#include "harness/base/memory_file.hpp"
#include "harness/base/process/child_process.hpp"
#include "harness/engine/agents/run_inputs.hpp"

namespace lockmark::agents {

// Not thread-safe. All methods throw std::runtime_error with a message for the user.
class file_store {
 public:
  // Takes the next bytes of the listing's n-th file.
  using chunk_sink = std::function<void(std::uint32_t file, std::string_view bytes)>;

  // An empty `parent` stands for TMPDIR.
  explicit file_store(std::filesystem::path parent = {}) : parent_(std::move(parent)) {}
  // Removes the folder and everything in it.
  ~file_store();
  file_store(const file_store&) = delete;
  file_store& operator=(const file_store&) = delete;
  file_store(file_store&&) = delete;
  file_store& operator=(file_store&&) = delete;

  // Creates an empty folder with mode 0700.
  std::filesystem::path new_folder();

  // The store for an adapter and its files, which is in memory if the adapter can run there.
  file_store& for_adapter(const wire::Attachment& listing);

  bool has(const wire::Attachment& listing) const { return received_.contains(listing.version()); }
  // Returns the path of the listing's first file. Calls `download` unless this version is stored
  // already. Rejects unsafe names, too many or too large files, and sizes that differ from the
  // listing. For a secret, the path is a link to a file in memory.
  std::filesystem::path receive(const wire::Attachment& listing,
                                const std::function<void(const chunk_sink&)>& download);

 private:
  void create_root();
  void start_cleaner();
  void link_to_memory(const std::filesystem::path& path, std::string_view text);

  std::filesystem::path parent_;
  std::unique_ptr<file_store> in_memory_;
  std::filesystem::path root_;  // empty until it is needed
  std::size_t folders_ = 0;
  std::map<std::string, std::filesystem::path> received_;
  std::vector<memory_file> secrets_;
  unique_fd cleaner_input_;
  child_process cleaner_;
};

}  // namespace lockmark::agents
