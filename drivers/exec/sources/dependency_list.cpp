#include "drivers/exec/sources/dependency_list.hpp"

#include "harness/base/strings.hpp"

namespace lockmark::exec {

dependency_list parse_dependency_list(std::string_view text) {
  dependency_list list;
  for (const std::string_view line : split(text, '\n')) {
    const std::vector<std::string_view> fields = split(line, '\t');
    if (fields.size() < 2 || fields[1].empty()) continue;
    if (fields[0] == "gap") list.gaps.emplace_back(fields[1]);
    if (fields[0] != "dependency" || fields.size() < 3) continue;
    list.dependencies.push_back({.name = std::string(fields[1]),
                                 .version = std::string(fields[2]),
                                 .paths = {fields.begin() + 3, fields.end()}});
  }
  return list;
}

}  // namespace lockmark::exec
