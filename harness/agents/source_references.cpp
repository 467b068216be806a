#include "harness/agents/source_references.hpp"

#include <algorithm>
#include <cctype>

namespace lockmark::agents {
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

}  // namespace

std::vector<std::string> string_literals(std::string_view source) {
  constexpr std::string_view quotes = "\"'`";
  constexpr std::string_view embed = "//go:embed ";
  std::vector<std::string> found;
  for (std::string_view line : source_lines(source)) {
    if (line.starts_with(embed)) {
      for (const auto name : split_at(line.substr(embed.size()), blanks)) found.emplace_back(name);
    }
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
    for (const auto word : split_at(line.substr(0, line.find('#')), blanks)) {
      found.emplace_back(word);
    }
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

}  // namespace lockmark::agents
