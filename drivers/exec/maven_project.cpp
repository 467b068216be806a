#include "drivers/exec/maven_project.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string>
#include <system_error>

#include "drivers/exec/library_files.hpp"
#include "drivers/exec/source_references.hpp"

namespace lockmark::exec {
namespace {

using std::filesystem::path;

path resolved(const path& folder, const std::string& name) {
  const path normal = (folder / name).lexically_normal();
  return normal.has_filename() ? normal : normal.parent_path();
}

path pom_at(const path& place) {
  return is_existing_folder(place) ? place / "pom.xml" : place;
}

// Anybody can put a POM into a folder such as /tmp.
bool may_be_project(const path& folder) {
  using std::filesystem::perms;
  const char* const home = std::getenv("HOME");
  std::error_code unknown;
  const perms mode = std::filesystem::status(folder, unknown).permissions();
  return folder.has_relative_path() && (home == nullptr || folder != home) &&
         (mode & perms::sticky_bit) == perms::none;
}

bool ends_search(const path& folder) {
  for (const char* name :
       {".git", "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts"}) {
    if (is_existing_file(folder / name)) return true;
  }
  return is_existing_folder(folder / ".git");
}

// Empty if there is none.
path nearest_project(path folder) {
  while (!is_existing_file(folder / "pom.xml")) {
    if (ends_search(folder) || !may_be_project(folder.parent_path())) return {};
    folder = folder.parent_path();
  }
  return folder;
}

// The outermost folder whose POM has the project as a module, directly or through other modules.
path build_root(path project) {
  for (path above = project.parent_path(); may_be_project(above); above = above.parent_path()) {
    const auto lists_it = [&](const std::string& name) { return resolved(above, name) == project; };
    if (std::ranges::any_of(read_pom(source_text(above / "pom.xml")).modules, lists_it)) {
      project = above;
    }
  }
  return project;
}

class project_walk {
 public:
  void add_module(const path& pom) {
    if (!is_existing_file(pom) || !is_first_visit(pom, modules_)) return;
    const path folder = pom.parent_path();
    add_pom(pom);
    for (const path& entry : folder_entries(folder / "src")) {
      const path name = entry.filename();
      if (name != "test" && name != "it" && name != "site") add_tree(entry);
    }
    for (const std::string& name : read_pom(source_text(pom)).modules) {
      add_module(pom_at(resolved(folder, name)));
    }
  }

  std::vector<path> take() { return std::move(files_); }

 private:
  // Links can form a loop.
  static bool is_first_visit(const path& place, std::set<path>& visited) {
    std::error_code unknown;
    return visited.insert(std::filesystem::canonical(place, unknown)).second;
  }

  void add_pom(const path& pom) {
    if (!is_existing_file(pom) || !is_first_visit(pom, poms_)) return;
    files_.push_back(pom);
    const path folder = pom.parent_path();
    add_tree(folder / "lombok.config");
    const pom_references named = read_pom(source_text(pom));
    for (const std::string& name : named.inputs) {
      const path input = resolved(folder, name);
      const auto is_hidden = [](const path& part) { return is_hidden_or_installed(part); };
      const bool contains_project = *folder.lexically_relative(input).begin() != "..";
      if (!contains_project && std::ranges::none_of(path(name), is_hidden)) add_tree(input);
    }
    if (!named.parent.empty()) add_pom(pom_at(resolved(folder, named.parent)));
  }

  void add_tree(const path& place) {
    if (files_.size() > max_library_files || is_hidden_or_installed(place)) return;
    if (is_existing_file(place)) {
      if (!is_output_file(place)) files_.push_back(place);
    } else if (is_existing_folder(place) && is_first_visit(place, folders_)) {
      for (const path& entry : folder_entries(place)) add_tree(entry);
    }
  }

  std::set<path> modules_;
  std::set<path> poms_;
  std::set<path> folders_;
  std::vector<path> files_;
};

}  // namespace

std::vector<path> maven_project_files(const path& folder) {
  const path project = nearest_project(folder);
  if (project.empty()) return {};
  project_walk walk;
  walk.add_module(build_root(project) / "pom.xml");
  return walk.take();
}

}  // namespace lockmark::exec
