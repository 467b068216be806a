#include "drivers/exec/sources/library_files.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <system_error>

#include "drivers/exec/sources/adapter_files.hpp"
#include "drivers/exec/sources/source_references.hpp"
#include "harness/base/files.hpp"
#include "harness/base/run_id.hpp"
#include "harness/base/words.hpp"

namespace lockmark::exec {
namespace {

using std::filesystem::path;

constexpr std::size_t max_visited_entries = 100'000;

bool is_code_or_manifest(const path& file) {
  return is_one_of(
             file.extension().native(),
             ".py .pyx .pxd .js .cjs .mjs .ts .java .class .jar .properties .go .c .h .cc .cpp "
             ".hpp .rs .lua .sql .proto .so .node .wasm .cts .mts .tsx") ||
         is_one_of(file.filename().native(),
                   "pyproject.toml setup.cfg MANIFEST.in package.json Cargo.toml Cargo.lock "
                   "CMakeLists.txt meson.build");
}

// A variable may also name the project's own folder, whose sources must still count.
bool is_cache(const path& entry) {
  const auto is_entry = [&entry](const path& cache) {
    std::error_code missing;
    return std::filesystem::equivalent(cache, entry, missing);
  };
  return is_existing_folder(entry) && std::ranges::any_of(cache_folders(), is_entry) &&
         std::ranges::none_of(folder_entries(entry), is_code_or_manifest);
}

bool contains_home(const path& folder) {
  const char* const home = std::getenv("HOME");
  std::error_code unknown;
  const path real = std::filesystem::canonical(folder, unknown);
  if (unknown || !real.has_relative_path()) return true;
  if (home == nullptr) return false;
  return (std::filesystem::canonical(home, unknown).string() + "/")
      .starts_with(real.string() + "/");
}

// Empty if the folder has no manifest with a name.
std::string library_name(const path& folder) {
  for (const char* manifest : {"pyproject.toml", "setup.cfg", "setup.py", "package.json"}) {
    if (std::string name = project_name(source_text(folder / manifest)); !name.empty()) return name;
  }
  return "";
}

class library_walk {
 public:
  explicit library_walk(const path& root)
      : root_(root), name_(library_name(root)), is_python_project_(is_python_project(root)) {
    visit(root, root.string().find("/node_modules/") != std::string::npos);
  }

  library_listing take() { return std::move(found_); }

 private:
  bool is_skipped(const path& folder, bool is_in_package) const {
    const std::string name = folder.filename();
    if (name.ends_with(".egg-info") || is_run_id(name.substr(0, name.find('-')))) return true;
    if (is_in_package) return false;
    if (folder.parent_path() == root_) {
      if (is_one_of(name, "test tests docs examples")) return true;
      if (is_python_project_ && is_one_of(name, "build dist")) return true;
    }
    return !name_.empty() && library_name(folder) == name_;  // another checkout
  }

  static bool is_result_index(const path& file) { return file.string().ends_with("_runs.json"); }

  void visit(const path& folder, bool is_in_package) {
    std::error_code unknown;
    if (!visited_.insert(std::filesystem::canonical(folder, unknown)).second) return;
    const std::vector<path> entries = folder_entries(folder);
    is_in_package = is_in_package || has_file(folder / "__init__.py");
    const bool has_data = is_in_package && std::ranges::none_of(entries, is_result_index);
    for (const path& entry : entries) {
      if (++entries_ > max_visited_entries || found_.files.size() >= max_library_files) {
        found_.is_complete = false;
        return;
      }
      if (is_hidden_or_installed(entry)) continue;
      if (has_file(entry)) {
        const bool is_data = has_data && !is_output_file(entry);
        if (is_data || is_code_or_manifest(entry)) found_.files.push_back(entry);
      } else if (is_existing_folder(entry) && !is_skipped(entry, is_in_package)) {
        const bool holds_code =
            folder == root_ && is_one_of(entry.filename().native(), "src lib dist");
        if (contains_home(entry)) continue;  // a link
        visit(entry, is_in_package || holds_code);
      }
    }
  }

  const path root_;
  const std::string name_;
  const bool is_python_project_;
  std::set<path> visited_;
  std::size_t entries_ = 0;
  library_listing found_;
};

}  // namespace

library_listing library_files(const path& folder) {
  if (contains_home(folder)) return {.files = {}, .is_complete = false};
  return library_walk(folder.has_filename() ? folder : folder.parent_path()).take();
}

bool is_hidden_or_installed(const path& entry) {
  const std::string name = entry.filename();
  if (name.empty() || name == "." || name == "..") return false;
  return name.starts_with('.') || name == "node_modules" || name == "__pycache__" ||
         has_file(entry / "pyvenv.cfg") || has_file(entry / "conda-meta" / "history") ||
         has_file(entry / "CACHEDIR.TAG") || is_cache(entry);
}

path normal_path(const path& place) {
  const path normal = place.lexically_normal();
  return normal.has_filename() ? normal : normal.parent_path();
}

path sendable_path(path folder, const std::string& name) {
  constexpr std::size_t longest = 255;
  if (name.size() > longest || name.starts_with('/') || name.find('\0') != std::string::npos)
    return {};
  for (const path& part : path(name)) {
    folder /= part;
    if (is_hidden_or_installed(folder)) return {};
  }
  return normal_path(folder);
}

bool is_output_file(const path& file) {
  return is_one_of(file.extension().native(), ".log .out .err .pid .tmp .part .jsonl .pyc") ||
         file.string().ends_with('~');
}

bool is_python_project(const path& folder) {
  return has_file(folder / "pyproject.toml") || has_file(folder / "setup.py");
}

bool is_existing_folder(const path& folder) {
  std::error_code missing;
  return std::filesystem::is_directory(folder, missing);
}

std::vector<path> folder_entries(const path& folder) {
  std::vector<path> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    all.push_back(at->path());
  }
  std::ranges::sort(all);
  return all;
}

std::string source_text(const path& file) {
  constexpr std::uintmax_t max_bytes = std::uintmax_t{8} << 20U;
  std::error_code unknown;
  return std::filesystem::file_size(file, unknown) > max_bytes ? "" : readable_text(file);
}

}  // namespace lockmark::exec
