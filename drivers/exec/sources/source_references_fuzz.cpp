// Any bytes as an adapter's source, as a manifest, and as a list of dependencies.
#include <cassert>
#include <cstdint>
#include <string>

#include "drivers/exec/sources/dependency_list.hpp"
#include "drivers/exec/sources/source_references.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace exec = lockmark::exec;
  const std::string text(data, data + size);
  for (const auto find : {exec::string_literals, exec::python_imports, exec::requirement_words,
                          exec::requirement_paths}) {
    for ([[maybe_unused]] const std::string& name : find(text)) {
      assert(!name.empty() && text.find(name) != std::string::npos);
    }
  }
  exec::java_names(text);
  exec::go_modules(text);
  exec::python_path_additions(text);
  exec::project_name(text);
  exec::node_dependencies(text);
  exec::node_workspaces(text);
  exec::parse_dependency_list(text);
  return 0;
}
