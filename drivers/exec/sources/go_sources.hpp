// Finds the local files of a Go adapter's module and workspace. It does not ask go, whose answers
// depend on the platform and the environment.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockmark::exec {

class go_project {
 public:
  // `package` has the other files of the adapter's package.
  go_project(const std::filesystem::path& adapter, const std::vector<std::string>& package);

  // The manifests and the other files of the adapter's package. Some may not exist.
  const std::vector<std::filesystem::path>& own_files() const { return own_files_; }

  // The sources of a local package, the first time that it is imported.
  std::vector<std::filesystem::path> take_package(const std::string& import);

 private:
  void add_modules(const std::filesystem::path& manifest);

  std::vector<std::filesystem::path> own_files_;
  std::vector<std::pair<std::string, std::filesystem::path>> modules_;  // by import path
  std::filesystem::path vendor_;
  std::set<std::string> imports_;
};

}  // namespace lockmark::exec
