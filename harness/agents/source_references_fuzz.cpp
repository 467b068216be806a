// Any bytes as an adapter's source, and as the name of a file that an agent receives.
#include <cassert>
#include <cstdint>
#include <filesystem>
#include <string>

#include "harness/agents/run_inputs.hpp"
#include "harness/agents/source_references.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using lockmark::agents::go_modules;
  using lockmark::agents::is_safe_name;
  using lockmark::agents::java_names;
  using lockmark::agents::python_imports;
  using lockmark::agents::requirement_words;
  using lockmark::agents::string_literals;
  const std::string text(data, data + size);
  for (const auto find : {string_literals, python_imports, requirement_words}) {
    for ([[maybe_unused]] const std::string& name : find(text)) {
      assert(!name.empty() && text.find(name) != std::string::npos);
    }
  }
  java_names(text);
  go_modules(text);
  if (is_safe_name(text)) {
    assert((std::filesystem::path("/a") / text).lexically_normal().string() == "/a/" + text);
  }
  return 0;
}
