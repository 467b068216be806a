// Any bytes as the name of a file that an agent receives.
#include <cassert>
#include <cstdint>
#include <filesystem>
#include <string>

#include "harness/engine/agents/run_inputs.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(data, data + size);
  if (lockmark::agents::is_safe_name(text)) {
    assert((std::filesystem::path("/a") / text).lexically_normal().string() == "/a/" + text);
  }
  return 0;
}
