// Extracts links, anchors and commands from the subset of Markdown that the manual uses.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace lockmark::docs {

struct markdown {
  // Targets of inline links and images outside code, such as "limits.md#safety-verdicts".
  std::vector<std::string> links;
  // The anchors that GitHub generates for the headings.
  std::set<std::string> anchors;
  // The lines of all `sh` blocks. A line that ends in a backslash is joined with the next line.
  std::vector<std::string> commands;
};

markdown parse_markdown(const std::string& text);

// The Markdown files directly in docs/, sorted and relative to the repository root.
std::vector<std::string> guides(const std::filesystem::path& root);

}  // namespace lockmark::docs
