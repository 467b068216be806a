#include "harness/engine/agents/run_inputs.hpp"

#include <fmt/format.h>

namespace lockmark::agents {

std::string endpoint::socket_path() const {
  if (!is_socket_folder) return address.host;
  return fmt::format("{}/.s.PGSQL.{}", address.host, address.port);
}

std::string placeholder(std::size_t set) {
  return fmt::format("~lockmark-sent-file-{}~", set);
}

std::string with_paths(std::string text, const std::vector<std::string>& paths) {
  for (std::size_t set = 0; set < paths.size(); ++set) {
    const std::string mark = placeholder(set);
    for (auto at = text.find(mark); at != std::string::npos;
         at = text.find(mark, at + paths[set].size())) {
      text.replace(at, mark.size(), paths[set]);
    }
  }
  return text;
}

bool is_safe_name(std::string_view name) {
  constexpr std::size_t longest = 1'024;
  if (name.size() > longest || name.find('\0') != std::string_view::npos) return false;
  while (true) {
    const std::string_view part = name.substr(0, name.find('/'));
    if (part.empty() || part == "." || part == "..") return false;
    if (part.size() == name.size()) return true;
    name.remove_prefix(part.size() + 1);
  }
}

}  // namespace lockmark::agents
