#include "drivers/exec/sources/node_imports.hpp"

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <system_error>

#include "drivers/exec/sources/library_files.hpp"

namespace lockmark::exec {
namespace {

using nlohmann::json;
using std::filesystem::path;

// A tsconfig.json may have comments and trailing commas.
json read_json(const path& file) {
  const std::string text = source_text(file);
  std::string plain;
  bool is_in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string_view rest = std::string_view(text).substr(i);
    if (is_in_string && rest[0] == '\\') {
      plain += rest.substr(0, 2);
      ++i;
    } else if (!is_in_string && rest.starts_with("//")) {
      i += std::min(rest.find('\n'), rest.size());
    } else if (!is_in_string && rest.starts_with("/*")) {
      i += std::min(rest.find("*/", 2), rest.size()) + 1;
    } else {
      if (!is_in_string && (rest[0] == '}' || rest[0] == ']')) {
        const auto last = plain.find_last_not_of(" \t\r\n");
        if (last != std::string::npos && plain[last] == ',') plain.resize(last);
      }
      if (rest[0] == '"') is_in_string = !is_in_string;
      plain += rest[0];
    }
  }
  return json::parse(plain, nullptr, false);
}

const json& member_of(const json& object, const char* name) {
  static const json missing;
  const auto found = object.find(name);
  return found == object.end() ? missing : *found;
}

// The strings in a value, a list, or the conditions of a package.json.
std::vector<std::string> strings_in(const json& value, int depth = 0) {
  constexpr int deepest = 8;
  if (value.is_string()) return {value.get<std::string>()};
  std::vector<std::string> found;
  if (!value.is_structured() || depth == deepest) return found;
  for (const json& inner : value) found.append_range(strings_in(inner, depth + 1));
  return found;
}

void add_aliases(const json& table, const path& folder, node_imports::folder_settings& to) {
  if (!table.is_object()) return;
  for (const auto& [pattern, targets] : table.items()) {
    for (const std::string& target : strings_in(targets)) {
      to.aliases.push_back({pattern, {folder, target}});
    }
  }
}

// Overridden aliases are kept too, because an unused file does no harm.
void add_tsconfig(const path& nearest, node_imports::folder_settings& to) {
  constexpr std::size_t most_files = 32;
  std::vector<path> chain{nearest};
  std::vector<json> options;
  for (std::size_t next = 0; next < std::min(chain.size(), most_files); ++next) {
    const path file = chain[next];
    const json config = read_json(file);
    to.manifests.push_back(file);
    options.push_back(member_of(config, "compilerOptions"));
    for (const std::string& name : strings_in(member_of(config, "extends"))) {
      if (!name.starts_with('.') || name.find("node_modules") != std::string::npos) continue;
      path base = (file.parent_path() / name).lexically_normal();
      if (base.extension() != ".json") base += ".json";
      if (std::ranges::count(chain, base) == 0) chain.push_back(base);
    }
  }
  std::vector<path> base_urls;
  for (std::size_t i = 0; i < options.size(); ++i) {
    for (const std::string& name : strings_in(member_of(options[i], "baseUrl"))) {
      if (name.starts_with('/')) continue;
      base_urls.push_back(chain[i].parent_path() / name);
      to.aliases.push_back({"*", {base_urls.back(), "*"}});
    }
  }
  for (std::size_t i = 0; i < options.size(); ++i) {
    const json& paths = member_of(options[i], "paths");
    if (base_urls.empty()) add_aliases(paths, chain[i].parent_path(), to);
    for (const path& base : base_urls) add_aliases(paths, base, to);
  }
}

std::optional<std::string> expand(const node_imports::alias& alias, std::string_view specifier) {
  const std::string_view pattern = alias.pattern;
  std::string target = alias.target.name;
  const auto star = pattern.find('*');
  if (star == std::string_view::npos) {
    return pattern == specifier ? std::optional(target) : std::nullopt;
  }
  if (specifier.size() < pattern.size() || !specifier.starts_with(pattern.substr(0, star)) ||
      !specifier.ends_with(pattern.substr(star + 1))) {
    return std::nullopt;
  }
  if (const auto place = target.find('*'); place != std::string::npos) {
    target.replace(place, 1, specifier.substr(star, specifier.size() - pattern.size() + 1));
  }
  return target;
}

std::vector<std::string> file_names(const std::string& name, bool uses_typescript) {
  std::vector<std::string> found;
  for (const char* ending : {"", ".js", ".json", "/index.js", "/package.json"}) {
    found.push_back(name + ending);
  }
  if (!uses_typescript) return found;
  for (const char* ending : {".ts", ".tsx", ".d.ts", "/index.ts", "/index.tsx"}) {
    found.push_back(name + ending);
  }
  // TypeScript imports name the compiled file.
  if (name.ends_with(".js") || name.ends_with(".cjs") || name.ends_with(".mjs")) {
    found.push_back(name.substr(0, name.size() - 2) + "ts");
    found.push_back(found.back() + "x");
    if (name.ends_with(".js")) found.push_back(name.substr(0, name.size() - 2) + "d.ts");
  }
  return found;
}

}  // namespace

bool is_typescript(const path& file) {
  const path type = file.extension();
  return type == ".ts" || type == ".cts" || type == ".mts" || type == ".tsx";
}

path nearest_project_file(path folder, const char* name) {
  if (has_file(folder / name)) return folder / name;
  const auto is_variable = [&folder](const char* variable) {
    const char* const value = std::getenv(variable);
    return value != nullptr && folder == value;
  };
  std::error_code unknown;
  while (folder.has_relative_path() && !is_variable("HOME")) {
    if (has_file(folder / name)) return folder / name;
    if (exists(folder / ".git", unknown) || is_variable("LOCKMARK_ADAPTER_COPY")) break;
    folder = folder.parent_path();
  }
  return {};
}

std::vector<std::string> import_specifiers(std::string_view source) {
  std::vector<std::string> found;
  for (const std::string_view keyword : {"from", "import", "require"}) {
    for (auto at = source.find(keyword); at != source.npos; at = source.find(keyword, at + 1)) {
      const auto open = source.find_first_not_of(" \t\r\n(", at + keyword.size());
      if (open == source.npos || (source[open] != '"' && source[open] != '\'')) continue;
      const auto close = source.find_first_of("\"'\n", open + 1);
      if (close == source.npos || source[close] != source[open]) continue;
      found.emplace_back(source.substr(open + 1, close - open - 1));
    }
  }
  return found;
}

const std::vector<path>& node_imports::manifests_of(const path& file) {
  return settings_in(file.parent_path()).manifests;
}

std::vector<node_imports::relative_name> node_imports::candidates(const path& file,
                                                                  const std::string& specifier) {
  std::vector<relative_name> targets;
  if (specifier == "." || specifier == ".." || specifier.starts_with("./") ||
      specifier.starts_with("../")) {
    targets.push_back({file.parent_path(), specifier});
  } else {
    for (const alias& each : settings_in(file.parent_path()).aliases) {
      if (auto name = expand(each, specifier)) targets.push_back({each.target.folder, *name});
    }
  }
  std::vector<relative_name> found;
  for (const auto& [folder, target] : targets) {
    for (std::string& name : file_names(target, uses_typescript_)) {
      found.push_back({folder, std::move(name)});
    }
  }
  return found;
}

const node_imports::folder_settings& node_imports::settings_in(const path& folder) {
  const auto [entry, is_new] = settings_.try_emplace(folder);
  folder_settings& settings = entry->second;
  if (!is_new) return settings;
  if (const path package = nearest_project_file(folder, "package.json"); !package.empty()) {
    const json manifest = read_json(package);
    settings.manifests.push_back(package);
    add_aliases(member_of(manifest, "imports"), package.parent_path(), settings);
  }
  const path config = uses_typescript_ ? nearest_project_file(folder, "tsconfig.json") : path();
  if (!config.empty()) add_tsconfig(config, settings);
  return settings;
}

}  // namespace lockmark::exec
