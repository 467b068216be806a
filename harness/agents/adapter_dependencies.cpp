#include "harness/agents/adapter_dependencies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <system_error>

#include "harness/agents/source_references.hpp"
#include "harness/base/files.hpp"

namespace lockmark::agents {
namespace {

using std::filesystem::path;

constexpr std::uintmax_t max_scanned_bytes = std::uintmax_t{8} << 20U;

bool is_file(const path& file) {
  std::error_code missing;
  return std::filesystem::is_regular_file(file, missing);
}

bool is_javascript(const path& file) {
  return file.extension() == ".js" || file.extension() == ".cjs" || file.extension() == ".mjs";
}

bool is_never_sent(const path& entry) {
  const std::string name = entry.filename();
  if (name.empty() || name == "." || name == "..") return false;
  return name.starts_with('.') || name == "node_modules" || name == "__pycache__" ||
         is_file(entry / "pyvenv.cfg") || is_file(entry / "conda-meta" / "history");
}

std::vector<path> entries_of(const path& folder) {
  std::vector<path> all;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    all.push_back(at->path());
  }
  std::ranges::sort(all);
  return all;
}

class dependency_search {
 public:
  explicit dependency_search(const path& adapter) : folder_(adapter.parent_path()) {
    add(adapter);
    add_manifests(adapter);
    for (std::size_t next = 0; next < files_.size() && !is_full(); ++next) scan(path(files_[next]));
  }

  const std::vector<path>& files() const { return files_; }

 private:
  bool is_full() const { return files_.size() > max_files_in_set; }

  void add(const path& file) {
    if (!is_full() && is_file(file) && seen_.insert(file).second) files_.push_back(file);
  }

  // The path that `name` refers to from `folder`. Empty if it must not be sent.
  static path resolve(path folder, const std::string& name) {
    constexpr std::size_t longest = 255;
    if (name.size() > longest || name.starts_with('/') || name.find('\0') != std::string::npos)
      return {};
    for (const path& part : path(name)) {
      folder /= part;
      if (is_never_sent(folder)) return {};
    }
    return folder.lexically_normal();
  }

  void add_named(const path& folder, const std::string& name) { add(resolve(folder, name)); }

  void add_manifests(const path& adapter) {
    if (adapter.extension() == ".py") add_requirements(folder_ / "requirements.txt");
    if (adapter.extension() == ".java") add(folder_ / "pom.xml");
    if (is_javascript(adapter)) {
      add(folder_ / "package.json");
      add(folder_ / "package-lock.json");
    }
    if (adapter.extension() != ".go") return;
    path root = folder_;
    while (root.has_relative_path() && !is_file(root / "go.mod")) root = root.parent_path();
    add(root / "go.mod");
    add(root / "go.sum");
    for (const auto& [name, folder] : go_modules(text_of(root / "go.mod"))) {
      const path module = resolve(root, folder);
      if (module.empty()) continue;
      go_modules_.emplace_back(name, module);
      add(module / "go.mod");
    }
  }

  void add_requirements(const path& first) {
    const std::size_t begin = files_.size();
    add(first);
    for (std::size_t next = begin; next < files_.size(); ++next) {
      const path file = files_[next];
      if (file.extension() != ".txt") continue;
      for (const std::string& word : requirement_words(text_of(file))) {
        if (word.find('.') != std::string::npos) add_named(file.parent_path(), word);
      }
    }
  }

  void add_python_package(const path& package) {
    std::vector<path> folders{package};
    while (!package.empty() && !folders.empty() && !is_full()) {
      const path folder = std::move(folders.back());
      folders.pop_back();
      if (!seen_.insert(folder).second) continue;
      for (const path& entry : entries_of(folder)) {
        std::error_code gone;
        if (is_never_sent(entry)) continue;
        if (entry.extension() == ".py") add(entry);
        if (is_directory(std::filesystem::symlink_status(entry, gone))) folders.push_back(entry);
      }
    }
  }

  void add_go_package(const std::string& import) {
    for (const auto& [name, root] : go_modules_) {
      if (import != name && !import.starts_with(name + "/")) continue;
      const path package = resolve(root, "." + import.substr(name.size()));
      if (package.empty()) continue;
      for (const path& entry : entries_of(package)) {
        const path type = entry.extension();
        const bool is_source = type == ".go" || type == ".s" || type == ".c" || type == ".h";
        if (is_source && !is_never_sent(entry) && !entry.string().ends_with("_test.go")) add(entry);
      }
    }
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

  static std::string text_of(const path& file) {
    std::error_code unknown;
    return std::filesystem::file_size(file, unknown) > max_scanned_bytes ? "" : readable_text(file);
  }

  void scan(const path& file) {
    if (!is_adapter_source(file) || file.extension() == ".jar") return;
    const std::string text = text_of(file);
    for (const std::string& literal : string_literals(text)) add_literal(file, literal);
    if (file.extension() == ".py") {
      for (const std::string& module : python_imports(text)) {
        add_named(folder_, module + ".py");
        add_python_package(resolve(folder_, module));
      }
    }
    if (file.extension() != ".java") return;
    const std::vector<std::string> names = java_names(text);
    for (const std::string& name : std::set(names.begin(), names.end())) {
      add_named(folder_, name + ".java");
      add_named(file.parent_path(), name + ".java");
    }
  }

  const path folder_;
  std::vector<path> files_;
  std::set<path> seen_;
  std::vector<std::pair<std::string, path>> go_modules_;
};

}  // namespace

bool is_adapter_source(const path& file) {
  const path type = file.extension();
  return type == ".py" || type == ".go" || type == ".java" || type == ".jar" || is_javascript(file);
}

file_set adapter_file_set(const path& adapter) {
  const path main = std::filesystem::absolute(adapter).lexically_normal();
  std::vector<path> files = dependency_search(main).files();
  if (files.empty() || files.front() != main) files = {main};  // list_files reports it
  path base = main.parent_path();
  for (const path& file : files) {
    while (*file.lexically_relative(base).begin() == "..") base = base.parent_path();
  }
  file_set set{.purpose = fmt::format("the adapter {}", adapter.string()),
               .files = {},
               .max_bytes = max_adapter_bytes,
               .is_adapter = true};
  for (const path& file : files) {
    set.files.push_back({.source = file, .name = file.lexically_relative(base)});
  }
  return set;
}

}  // namespace lockmark::agents
