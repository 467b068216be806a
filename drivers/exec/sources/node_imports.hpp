// Finds the local files that an import in a Node.js project may refer to. It follows the aliases in
// package.json and, for TypeScript, those in tsconfig.json.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::exec {

bool is_typescript(const std::filesystem::path& file);

// The nearest file with this name from `folder` up to the root of its repository, or else an empty
// path. A home folder is not a project.
std::filesystem::path nearest_project_file(std::filesystem::path folder, const char* name);

// The string literals after `from`, `import` and `require`.
std::vector<std::string> import_specifiers(std::string_view source);

class node_imports {
 public:
  struct relative_name {
    std::filesystem::path folder;
    std::string name;
  };

  // As in tsconfig.json, a star in `pattern` matches any text, which replaces that in `target`.
  struct alias {
    std::string pattern;
    relative_name target;
  };

  struct folder_settings {
    std::vector<std::filesystem::path> manifests;
    std::vector<alias> aliases;
  };

  explicit node_imports(bool uses_typescript) : uses_typescript_(uses_typescript) {}

  // The package.json and tsconfig files that apply to `file`.
  const std::vector<std::filesystem::path>& manifests_of(const std::filesystem::path& file);

  // Most of these do not exist.
  std::vector<relative_name> candidates(const std::filesystem::path& file,
                                        const std::string& specifier);

 private:
  const folder_settings& settings_in(const std::filesystem::path& folder);

  bool uses_typescript_;
  std::map<std::filesystem::path, folder_settings> settings_;
};

}  // namespace lockmark::exec
