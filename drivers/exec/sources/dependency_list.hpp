// Parses the lines that the scripts in clients/ print about a client's dependencies. Their format
// is described in clients/launcher/describe.sh.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace lockmark::exec {

struct listed_dependency {
  std::string name;
  std::string version;
  std::vector<std::string> paths;
};

struct dependency_list {
  std::vector<listed_dependency> dependencies;
  std::vector<std::string> gaps;
};

// Accepts any text. Other lines are ignored, because a runtime may print its own.
dependency_list parse_dependency_list(std::string_view text);

}  // namespace lockmark::exec
