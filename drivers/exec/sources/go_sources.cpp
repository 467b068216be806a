#include "drivers/exec/sources/go_sources.hpp"

#include <algorithm>
#include <string_view>

#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/sources/source_references.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::exec {
namespace {

using std::filesystem::path;

// Empty if there is none.
path nearest_folder_with(path folder, const char* name) {
  while (!has_file(folder / name)) {
    if (!folder.has_relative_path()) return {};
    folder = folder.parent_path();
  }
  return folder;
}

bool is_package_source(const path& file) {
  const path type = file.extension();
  const bool is_source = type == ".go" || type == ".s" || type == ".c" || type == ".h";
  return is_source && !file.string().ends_with("_test.go") && !is_hidden_or_installed(file);
}

// The folders in the use directives of a go.work.
std::vector<std::string> used_folders(const std::string& workspace) {
  std::vector<std::string> found;
  bool is_in_block = false;
  for (std::string_view line : split(workspace, '\n')) {
    line = trimmed(line.substr(0, line.find("//")), " \t\r");
    const bool is_directive =
        !is_in_block && line.starts_with("use") && line.find_first_of(" \t(") == 3;
    if (is_directive) line = trimmed(line.substr(3), " \t");
    if (!is_directive && !is_in_block) continue;
    if (line.starts_with('(') || line == ")") {
      is_in_block = line == "(";
    } else if (!line.empty()) {
      found.emplace_back(trimmed(line, "\"`"));
    }
  }
  return found;
}

}  // namespace

go_project::go_project(const path& adapter, const std::vector<std::string>& package)
    : own_files_(package.begin(), package.end()) {
  const auto imports_stub = [](const path& file) {
    return source_text(file).find("/_lockmark\"") != std::string::npos;
  };
  // The launcher cannot add the import path "lockmark" to a vendor folder.
  const bool uses_vendor = imports_stub(adapter) || std::ranges::any_of(own_files_, imports_stub);

  path root = nearest_folder_with(adapter.parent_path(), "go.mod");
  if (!root.empty()) add_modules(root / "go.mod");
  if (!root.empty()) own_files_.push_back(root / "go.sum");
  if (const path top = nearest_folder_with(adapter.parent_path(), "go.work"); !top.empty()) {
    const std::vector<std::string> used = used_folders(source_text(top / "go.work"));
    const auto is_root = [&](const std::string& name) { return normal_path(top / name) == root; };
    if (root.empty() || std::ranges::any_of(used, is_root)) {
      add_modules(top / "go.work");
      for (const std::string& name : used) {
        const path member = sendable_path(top, name);
        if (member.empty() || member == root) continue;
        add_modules(member / "go.mod");
        own_files_.push_back(member / "go.sum");
      }
      root = top;
    }
  }
  if (uses_vendor && !root.empty() && has_file(root / "vendor" / "modules.txt")) {
    vendor_ = root / "vendor";
    own_files_.push_back(vendor_ / "modules.txt");
  }
}

void go_project::add_modules(const path& manifest) {
  own_files_.push_back(manifest);
  for (const auto& [name, folder] : go_modules(source_text(manifest))) {
    const path module = sendable_path(manifest.parent_path(), folder);
    if (module.empty()) continue;
    modules_.emplace_back(name, module);
    own_files_.push_back(module / "go.mod");
  }
}

std::vector<path> go_project::take_package(const std::string& import) {
  std::vector<path> files;
  if (import.starts_with('.') || import.find("..") != std::string::npos) return files;
  if (!imports_.insert(import).second) return files;
  const auto add_folder = [&files](const path& package) {
    if (package.empty()) return;
    for (const path& entry : folder_entries(package)) {
      if (is_package_source(entry)) files.push_back(entry);
    }
  };
  for (const auto& [name, root] : modules_) {
    if (import != name && !import.starts_with(name + "/")) continue;
    add_folder(sendable_path(root, "." + import.substr(name.size())));
  }
  if (!vendor_.empty()) add_folder(sendable_path(vendor_, import));
  return files;
}

}  // namespace lockmark::exec
