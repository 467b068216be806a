#include "drivers/exec/sources/source_references.hpp"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::exec {
namespace {

constexpr std::string_view blanks = " \t\r";

template <class IsSeparator>
std::vector<std::string_view> split_where(std::string_view text, IsSeparator is_separator) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const auto size =
        static_cast<std::size_t>(std::ranges::find_if(text, is_separator) - text.begin());
    if (size > 0) parts.push_back(text.substr(0, size));
    text.remove_prefix(std::min(size + 1, text.size()));
  }
  return parts;
}

std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
  return split_where(text, [separators](char c) { return separators.find(c) != separators.npos; });
}

// Without indentation.
std::vector<std::string_view> source_lines(std::string_view source) {
  std::vector<std::string_view> lines = split_at(source, "\n");
  for (std::string_view& line : lines) {
    line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
  }
  return lines;
}

bool is_comment_line(std::string_view line) {
  return line.starts_with('#') || line.starts_with("//") || line.starts_with("/*") ||
         line.starts_with('*');
}

std::vector<std::string_view> dotted_names(std::string_view line) {
  return split_where(line, [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return std::isalnum(byte) == 0 && byte < 0x80 && c != '_' && c != '.';
  });
}

std::string_view requirement_path(std::string_view word) {
  word = trimmed(word, "\"'");
  if (word.starts_with("--")) {
    word.remove_prefix(std::min(word.find('='), word.size() - 1) + 1);
  } else if (word.starts_with('-')) {
    word.remove_prefix(std::min<std::size_t>(word.size(), 2));
  }
  if (const auto url = word.find("file:"); url != std::string_view::npos) {
    word.remove_prefix(url + std::string_view("file:").size());
    if (take_prefix(word, "//")) take_prefix(word, "localhost");
  }
  if (word.find("://") != std::string_view::npos) return {};
  return word.substr(0, word.find_first_of("[;"));
}

}  // namespace

std::vector<std::string> string_literals(std::string_view source) {
  constexpr std::string_view quotes = "\"'`";
  constexpr std::string_view embed = "//go:embed ";
  std::vector<std::string> found;
  for (std::string_view line : source_lines(source)) {
    if (line.starts_with(embed)) found.append_range(words_in(line.substr(embed.size()), blanks));
    if (is_comment_line(line)) continue;
    for (auto open = line.find_first_of(quotes); open != std::string_view::npos;
         open = line.find_first_of(quotes)) {
      const auto close = line.find(line[open], open + 1);
      if (close == std::string_view::npos) break;
      if (close > open + 1) found.emplace_back(line.substr(open + 1, close - open - 1));
      line.remove_prefix(close + 1);
    }
  }
  return found;
}

std::vector<std::string> python_imports(std::string_view source) {
  std::vector<std::string> found;
  for (const std::string_view line : source_lines(source)) {
    if (!line.starts_with("import ") && !line.starts_with("from ")) continue;
    const auto names = dotted_names(line.substr(0, line.find('#')));
    for (std::size_t i = 1; i < names.size(); ++i) {
      const auto parts = split_at(names[i], ".");
      if (parts.empty() || names[i] == "import" || names[i] == "as" || names[i - 1] == "as")
        continue;
      found.emplace_back(parts.front());
      // In "from a import b", b is a file only if a is just dots.
      if (i == 1 && names.front() == "from") break;
    }
  }
  return found;
}

std::vector<std::string> java_names(std::string_view source) {
  constexpr std::size_t deepest = 20;
  std::vector<std::string> found;
  for (const std::string_view line : source_lines(source)) {
    if (is_comment_line(line)) continue;
    for (const std::string_view name : dotted_names(line)) {
      const auto parts = split_at(name, ".");
      std::string path;
      for (std::size_t i = 0; i < std::min(parts.size(), deepest); ++i) {
        found.emplace_back(parts[i]);
        path.append(i == 0 ? "" : "/").append(parts[i]);
        if (i > 0) found.push_back(path);
      }
    }
  }
  return found;
}

std::vector<std::string> requirement_words(std::string_view source) {
  std::vector<std::string> found;
  for (const std::string_view line : source_lines(source)) {
    found.append_range(words_in(line.substr(0, line.find('#')), blanks));
  }
  return found;
}

std::vector<std::string> requirement_paths(std::string_view source) {
  std::vector<std::string> found;
  for (const std::string_view line : source_lines(source)) {
    const std::string_view text = trimmed(line.substr(0, line.find_first_of("#;")));
    if (text.find("://") != std::string_view::npos && text.find("file:") == std::string_view::npos)
      continue;
    // A path may contain spaces, so the rest of the line is tried as well as each word.
    std::vector<std::string_view> words = split_at(text, blanks);
    if (words.size() > 1) {
      const auto rest = static_cast<std::size_t>(words[1].data() - text.data());
      words.push_back(text.starts_with('-') ? text.substr(rest) : text);
    }
    for (const std::string_view word : words) {
      const std::string_view name = requirement_path(word);
      // A bare word is a published package, unless it is the value of an option.
      const bool is_path = text.starts_with('-') || word.find("file:") != std::string_view::npos ||
                           name.find_first_of("./$") != std::string_view::npos;
      const bool is_version = name.find_first_of("=<>") != std::string_view::npos;
      if (!name.empty() && is_path && !is_version) found.emplace_back(name);
    }
  }
  return found;
}

std::vector<std::string> python_path_additions(std::string_view source) {
  std::vector<std::string> found;
  for (const std::string_view line : source_lines(source)) {
    if (is_comment_line(line) || line.find("sys.path") == std::string_view::npos) continue;
    const std::vector<std::string> parts = string_literals(line);
    found.push_back(parts.empty() ? ".." : joined(parts, {}, "/"));
  }
  return found;
}

std::string project_name(std::string_view source) {
  if (trimmed(source).starts_with('{')) {
    const auto manifest = nlohmann::json::parse(source, nullptr, false);
    const auto name = manifest.find("name");
    return name != manifest.end() && name->is_string() ? name->get<std::string>() : "";
  }
  for (const std::string_view line : source_lines(source)) {
    const auto words = split_at(line, " \t\r\"'=,()");
    const std::size_t key = !words.empty() && words[0].ends_with("setup") ? 1 : 0;
    if (words.size() > key + 1 && words[key] == "name") return std::string(words[key + 1]);
  }
  return "";
}

std::vector<std::pair<std::string, std::string>> node_dependencies(std::string_view source) {
  const auto manifest = nlohmann::json::parse(source, nullptr, false);
  std::vector<std::pair<std::string, std::string>> found;
  for (const char* group : {"dependencies", "devDependencies"}) {
    const auto ranges = manifest.find(group);
    if (ranges == manifest.end() || !ranges->is_object()) continue;
    for (const auto& [name, value] : ranges->items()) {
      if (!value.is_string()) continue;
      std::string_view range = value.get_ref<const std::string&>();
      const bool is_local = take_prefix(range, "file:") || take_prefix(range, "link:") ||
                            range.starts_with("./") || range.starts_with("../");
      found.emplace_back(name, is_local ? range : "");
    }
  }
  return found;
}

std::vector<std::string> node_workspaces(std::string_view source) {
  const auto manifest = nlohmann::json::parse(source, nullptr, false);
  std::vector<std::string> found;
  const auto field = manifest.find("workspaces");
  if (field == manifest.end()) return found;
  for (const auto& glob : field->contains("packages") ? field->at("packages") : *field) {
    if (glob.is_string()) found.push_back(glob.get<std::string>());
  }
  return found;
}

std::vector<std::pair<std::string, std::string>> go_modules(std::string_view source) {
  std::vector<std::pair<std::string, std::string>> found;
  for (const std::string_view line : source_lines(source)) {
    const auto words = split_at(line.substr(0, line.find("//")), " \t\r\"");
    if (words.size() == 2 && words[0] == "module") found.emplace_back(words[1], ".");
    if (words.size() >= 3 && words[words.size() - 2] == "=>" && words.back().starts_with('.')) {
      found.emplace_back(words[words[0] == "replace" ? 1 : 0], words.back());
    }
  }
  return found;
}

}  // namespace lockmark::exec
