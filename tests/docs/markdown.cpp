#include "tests/docs/markdown.hpp"

#include <algorithm>
#include <cctype>
#include <regex>
#include <sstream>

namespace lockmark::docs {
namespace {

void add_anchor(const std::string& heading, std::set<std::string>& anchors) {
  static const std::regex link_target(R"(\]\([^)]*\))");
  std::string name;
  for (const char c : std::regex_replace(heading, link_target, "")) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == ' ' || c == '-') {
      name += '-';
    } else if (std::isalnum(byte) != 0 || c == '_' || byte >= 0x80) {
      name += static_cast<char>(std::tolower(byte));
    }
  }
  std::string unique = name;
  for (int n = 1; !anchors.insert(unique).second; ++n) unique = name + '-' + std::to_string(n);
}

void add_links(const std::string& line, std::vector<std::string>& links) {
  if (line.find("](") == std::string::npos) return;
  static const std::regex code_or_link(R"(`[^`]*`|\]\(([^) ]+)[^)]*\))");
  for (std::sregex_iterator at(line.begin(), line.end(), code_or_link), end; at != end; ++at) {
    if ((*at)[1].matched) links.push_back(at->str(1));
  }
}

void add_command(const std::string& line, std::vector<std::string>& commands) {
  if (commands.empty() || !commands.back().ends_with('\\')) {
    commands.push_back(line);
    return;
  }
  commands.back().pop_back();
  commands.back() += line;
}

}  // namespace

markdown parse_markdown(const std::string& text) {
  static const std::regex fence(" *(```[^`]*)");
  static const std::regex heading("#{1,6} +(.*)");
  markdown page;
  std::string open_fence;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    std::smatch match;
    if (std::regex_match(line, match, fence)) {
      open_fence = open_fence.empty() ? match.str(1) : "";
    } else if (open_fence == "```sh") {
      add_command(line, page.commands);
    } else if (open_fence.empty()) {
      if (std::regex_match(line, match, heading)) add_anchor(match.str(1), page.anchors);
      add_links(line, page.links);
    }
  }
  return page;
}

std::vector<std::string> guides(const std::filesystem::path& root) {
  std::vector<std::string> all;
  for (const auto& entry : std::filesystem::directory_iterator(root / "docs")) {
    if (entry.path().extension() == ".md") all.push_back(entry.path().lexically_relative(root));
  }
  std::sort(all.begin(), all.end());
  return all;
}

}  // namespace lockmark::docs
