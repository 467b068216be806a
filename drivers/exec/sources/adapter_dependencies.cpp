#include "drivers/exec/sources/adapter_dependencies.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "drivers/exec/sources/go_sources.hpp"
#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/sources/node_imports.hpp"
#include "drivers/exec/sources/source_references.hpp"
#include "harness/base/files.hpp"
#include "harness/base/process/child_process.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::exec {

// clients/launcher/*_project.sh, which CMakeLists.txt embeds, because the program must also
// fingerprint a command on a machine that has only the binary.
extern const char* const project_scripts;

namespace {

using std::filesystem::path;

// Asks the launcher's scripts which project an adapter belongs to, so that the fingerprint covers
// the project that the launcher builds.
//
// Calls a shell function with $file and $folder set for the absolute path `adapter`, and returns
// the fields that it prints, which each end with a null byte. Nothing if the call fails.
std::optional<std::vector<std::string>> query_project(const char* function,
                                                      const std::filesystem::path& adapter) {
  const unique_fd output{memfd_create("project", MFD_CLOEXEC)};
  if (!output) return std::nullopt;
  const std::string script =
      fmt::format("{}file=$1 folder=${{1%/*}}\n{}", project_scripts, function);
  const child_options start{
      .program = "bash",
      .arguments = {"--norc", "-euo", "pipefail", "-c", script, "bash", adapter},
      .search_path = true,
      .environment = {"BASH_ENV", "LC_ALL=C"},
      .descriptors = {{STDIN_FILENO, child_options::null_device},
                      {STDOUT_FILENO, output.get()},
                      {STDERR_FILENO, child_options::null_device}}};
  try {
    if (child_process(start).wait() != 0) return std::nullopt;
  } catch (const std::system_error&) {
    return std::nullopt;
  }
  const std::string text = readable_text(fmt::format("/proc/self/fd/{}", output.get()));
  const std::vector<std::string_view> fields = split(text, '\0');
  return std::vector<std::string>(fields.begin(), fields.end());
}

bool is_javascript(const path& file) {
  const path type = file.extension();
  return type == ".js" || type == ".cjs" || type == ".mjs" || is_typescript(file);
}

bool is_server_script(const std::string& name) {
  return name.ends_with(".lua") || name.ends_with(".sql");
}

// Such as "{name}.lua", or ".lua" that is appended to a name.
bool is_script_pattern(const std::string& literal) {
  return is_server_script(literal) &&
         (literal.starts_with('.') || literal.find_first_of("{%*") != std::string::npos);
}

// The folders of the npm workspaces that the package in `root` declares.
std::vector<path> workspaces_of(const path& root) {
  std::vector<path> members;
  for (const std::string& glob : node_workspaces(source_text(root / "package.json"))) {
    const path parent = sendable_path(root, glob.substr(0, glob.find_last_not_of('*') + 1));
    if (parent.empty()) continue;
    for (const path& member : glob.ends_with('*') ? folder_entries(parent) : std::vector{parent}) {
      if (!is_hidden_or_installed(member)) members.push_back(member);
    }
  }
  return members;
}

class dependency_search {
 public:
  explicit dependency_search(const path& adapter)
      : folder_(adapter.parent_path()), import_roots_{folder_}, seen_{adapter} {
    found_.files.push_back(adapter);
    if (adapter.extension() == ".py") add_python_project();
    if (adapter.extension() == ".go") add_go_project(adapter);
    if (is_javascript(adapter)) add_node_manifests(adapter);
    for (std::size_t next = 0; next < found_.files.size() && !is_full(); ++next) {
      scan(path(found_.files[next]));
    }
    // These are not scanned, because a project has many files and its POM names what it needs.
    if (adapter.extension() == ".java") add_maven_project();
    if (!is_full()) return;
    found_.gaps.push_back(fmt::format("there are more than {} local files", max_library_files));
  }

  local_sources take() { return std::move(found_); }

 private:
  bool is_full() const { return found_.files.size() > max_library_files; }

  // Returns whether the file is new.
  bool add(const path& file) {
    if (is_full() || !has_file(file) || !seen_.insert(file).second) return false;
    found_.files.push_back(file);
    return true;
  }

  void add_named(const path& folder, const std::string& name) { add(sendable_path(folder, name)); }

  // `name` is for messages. `place` is an archive or a folder.
  std::vector<path> files_of_library(const path& place, const std::string& name) {
    if (!is_existing_folder(place)) return {place};
    library_listing listing = library_files(place);
    if (!listing.is_complete) {
      found_.gaps.push_back(fmt::format("the folder {} is too large to search", name));
    }
    return std::move(listing.files);
  }

  std::vector<std::string> query(const char* function) {
    auto fields = query_project(function, found_.files.front());
    if (fields) return std::move(*fields);
    found_.gaps.emplace_back("bash could not search for the adapter's project");
    return {};
  }

  void add_maven_project() {
    const std::vector<std::string> fields = query("print_maven_inputs");
    for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
      if (fields[i + 1].empty()) {
        add(fields[i]);
      } else {
        add_tree(sendable_path(fields[i], fields[i + 1]));
      }
    }
  }

  void add_tree(const path& place) {
    if (is_full() || is_hidden_or_installed(place)) return;
    if (!is_output_file(place)) add(place);
    std::error_code unknown;
    if (!is_existing_folder(place) || !trees_.insert(canonical(place, unknown)).second) return;
    for (const path& entry : folder_entries(place)) add_tree(entry);
  }

  void add_python_project() {
    const std::vector<std::string> project = query("print_python_project");
    if (project.empty()) return;
    const path root = project.front();
    import_roots_.push_back(root / "src");
    if (root != folder_) import_roots_.push_back(root);
    add_requirements(root, root / "requirements.txt");
    for (const char* name : {"pyproject.toml", "setup.py", "uv.lock", "poetry.lock"}) {
      add(root / name);
    }
  }

  void add_requirements(const path& project, const path& file) {
    if (!has_file(file) || !manifests_.insert(file).second) return;
    add(file);
    for (const std::string& name : requirement_paths(source_text(file))) {
      if (name.find("${") != std::string::npos) {
        found_.gaps.push_back(fmt::format("a path in {} has a variable", file.filename().string()));
        continue;
      }
      // pip finds nested files beside the one that names them, and libraries from its own folder.
      const path nested = normal_path(file.parent_path() / name);
      const bool is_archive = name.ends_with(".whl") || name.ends_with(".zip") ||
                              name.ends_with(".tar.gz") || name.ends_with(".tgz");
      if (is_archive || !has_file(nested)) {
        add_python_library(project, name);
      } else {
        if (sendable_path(file.parent_path(), name).empty()) {
          if (seen_.insert(nested).second) found_.unsent.push_back(nested);
        }
        add_requirements(project, nested);
      }
    }
  }

  void add_python_library(const path& from, const std::string& name) {
    const path place = normal_path(from / name);
    if (!manifests_.insert(place).second) return;
    const bool is_wheelhouse = is_existing_folder(place) && !is_python_project(place);
    const bool is_sent = !sendable_path(from, name).empty();
    for (const path& file : is_wheelhouse ? folder_entries(place) : files_of_library(place, name)) {
      if (is_wheelhouse && file.extension() != ".whl" && file.extension() != ".gz") continue;
      if (is_sent) add(file);
      if (!is_sent && has_file(file)) found_.unsent.push_back(file);
    }
    if (!is_sent) return;
    // The build reads files such as the README, and may need further local libraries.
    for (const char* manifest : {"pyproject.toml", "setup.cfg", "MANIFEST.in"}) {
      const std::string text = source_text(place / manifest);
      for (const std::string& word : requirement_words(text)) add_named(place, word);
      for (const std::string& literal : string_literals(text)) {
        add_named(place, literal);
        for (const std::string& other : requirement_paths(literal)) {
          if (is_python_project(place / other)) add_python_library(place, other);
        }
      }
    }
  }

  void add_python_module(const std::string& module) {
    for (const path& root : import_roots_) {
      add_named(root, module + ".py");
      const path package = sendable_path(root, module);
      if (!is_existing_folder(package) || !seen_.insert(package).second) continue;
      for (const path& file : files_of_library(package, module)) {
        const path type = file.extension();
        if (type == ".py" || type == ".so" || type == ".lua" || type == ".sql") add(file);
      }
    }
  }

  // Such a path is computed, so this tries the usual starting points.
  void add_import_roots(const path& file, const std::string& text) {
    for (const std::string& name : python_path_additions(text)) {
      for (const char* start : {"./", "../"}) {
        const path root = sendable_path(file.parent_path(), start + name);
        if (!is_existing_folder(root)) continue;
        if (std::ranges::count(import_roots_, root) == 0) import_roots_.push_back(root);
        break;
      }
    }
  }

  void add_node_manifests(const path& adapter) {
    node_imports_ = node_imports(is_typescript(adapter));
    const path manifest = nearest_project_file(folder_, "package.json");
    const path project = manifest.empty() ? folder_ : manifest.parent_path();
    add(project / "package-lock.json");
    std::vector<path> members = workspaces_of(project);
    const bool is_root = !members.empty();
    for (const char* up : {"..", "../..", "../../.."}) {
      if (!members.empty()) break;
      const path root = normal_path(project / up);
      members = workspaces_of(root);
      if (std::ranges::count(members, project) == 0) members.clear();
      if (!members.empty()) add(root / "package.json");
    }
    for (const path& member : members) {
      const std::string name = project_name(source_text(member / "package.json"));
      if (!name.empty()) workspace_[name] = member;
    }
    add_node_dependencies(project);
    if (!is_root) return;
    for (const auto& [name, member] : workspace_) add_node_library(member, name);
  }

  void add_node_dependencies(const path& package) {
    add(package / "package.json");
    for (const auto& [name, place] : node_dependencies(source_text(package / "package.json"))) {
      if (!place.empty()) {
        add_node_library(sendable_path(package, place), name);
      } else if (workspace_.contains(name)) {
        add_node_library(workspace_.at(name), name);
      }
    }
  }

  void add_node_library(const path& place, const std::string& name) {
    if (place.empty() || !manifests_.insert(place).second) return;
    for (const path& file : files_of_library(place, name)) add(file);
    add_node_dependencies(place);
  }

  void add_node_imports(const path& file, const std::string& text) {
    for (const path& manifest : node_imports_.manifests_of(file)) add(manifest);
    for (const std::string& specifier : import_specifiers(text)) {
      for (const auto& [folder, name] : node_imports_.candidates(file, specifier)) {
        if (has_file(folder / name)) add_named(folder, name);
      }
    }
  }

  void add_go_project(const path& adapter) {
    const std::vector<std::string> package = query("print_go_package");
    for (const path& file : go_.emplace(adapter, package).own_files()) add(file);
  }

  void add_go_package(const std::string& import) {
    if (!go_) return;
    for (const path& file : go_->take_package(import)) add(file);
  }

  void add_literal(const path& file, const std::string& literal) {
    if (file.extension() == ".go") add_go_package(literal);
    if (literal.find('.') == std::string::npos) return;
    add_named(file.parent_path(), literal);
    if (!is_javascript(file) || !(literal.starts_with("./") || literal.starts_with("../"))) return;
    for (const char* ending : {".js", ".json", "/index.js", "/package.json"}) {
      add_named(file.parent_path(), literal + ending);
    }
  }

  // Code often builds a path from parts, as in HERE / "scripts" / "release.lua". This tries the
  // parts in every folder that the same file names.
  void add_built_paths(const path& file, const std::vector<std::string>& literals) {
    constexpr std::size_t most_folders = 64;
    std::set<std::string> parts;
    for (const std::string& literal : literals) {
      for (const path& part : path(literal).relative_path()) {
        if (!part.empty() && part != "." && part != "..") parts.insert(part.string());
      }
    }
    std::vector<path> folders{file.parent_path(), normal_path(file.parent_path() / "..")};
    for (std::size_t next = 0; next < std::min(folders.size(), most_folders); ++next) {
      const path folder = folders[next];
      const bool is_named = next > 1;
      for (const std::string& part : parts) {
        const path place = sendable_path(folder, part);
        if (is_existing_folder(place)) {
          if (std::ranges::count(folders, place) == 0) folders.push_back(place);
        } else if (next != 1 && part.find('.') != std::string::npos && !is_adapter_source(place)) {
          add(place);
        }
      }
      const bool computes_name = next == 0 && std::ranges::any_of(parts, is_script_pattern);
      if (!is_named && !computes_name) continue;
      for (const path& entry : folder_entries(folder)) {
        if (is_server_script(entry.string()) && !is_hidden_or_installed(entry)) add(entry);
      }
    }
  }

  void scan(const path& file) {
    if (!is_adapter_source(file) || file.extension() == ".jar") return;
    const std::string text = source_text(file);
    const std::vector<std::string> literals = string_literals(text);
    for (const std::string& literal : literals) add_literal(file, literal);
    add_built_paths(file, literals);
    if (is_javascript(file)) add_node_imports(file, text);
    if (file.extension() == ".py") {
      add_import_roots(file, text);
      for (const std::string& module : python_imports(text)) add_python_module(module);
    }
    if (file.extension() != ".java") return;
    const std::vector<std::string> names = java_names(text);
    for (const std::string& name : std::set(names.begin(), names.end())) {
      add_named(folder_, name + ".java");
      add_named(file.parent_path(), name + ".java");
    }
  }

  const path folder_;
  std::vector<path> import_roots_;
  std::set<path> seen_;
  std::set<path> manifests_;  // requirements files and libraries that have been followed
  std::set<path> trees_;      // canonical, because links can form a loop
  local_sources found_;
  std::optional<go_project> go_;
  std::map<std::string, path> workspace_;  // by package name
  node_imports node_imports_{false};
};

}  // namespace

bool is_adapter_source(const path& file) {
  const path type = file.extension();
  return type == ".py" || type == ".go" || type == ".java" || type == ".jar" || is_javascript(file);
}

local_sources find_local_sources(const path& adapter) {
  return dependency_search(std::filesystem::absolute(adapter).lexically_normal()).take();
}

}  // namespace lockmark::exec
