// Hashes the sources and dependencies of a client into the parts of its fingerprint.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "drivers/exec/sources/adapter_dependencies.hpp"
#include "drivers/exec/sources/dependency_list.hpp"
#include "harness/base/client_code.hpp"

namespace lockmark::exec {

struct client_snapshot {
  client_code code;
  std::map<std::filesystem::path, std::string> files;  // the SHA-256 of each file behind the parts

  // The name of a file that no longer has these contents. Empty if there is none.
  std::string changed_file() const;
};

// Reads at most 1 GiB. Files beyond that count by their size, and make the fingerprint partial.
class code_digest {
 public:
  void add(const local_sources& sources);
  // Skips files that were added as sources, so add those first.
  void add(const dependency_list& list);
  void add_gap(std::string reason) { gaps_.insert(std::move(reason)); }

  client_snapshot finish(std::string name) const;

 private:
  struct entry {
    std::set<std::string> versions;
    std::set<std::string> contents;
  };

  std::string digest_of(const std::filesystem::path& file);
  void add_dependency(const listed_dependency& dependency);

  std::map<std::pair<std::string, std::string>, entry> parts_;  // by kind and name
  std::set<std::filesystem::path> sources_;                     // canonical
  std::map<std::filesystem::path, std::string> files_;
  std::set<std::string> gaps_;
  std::uintmax_t bytes_ = 0;
};

}  // namespace lockmark::exec
