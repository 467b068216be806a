// Any text is either refused with a usage_error, or is an index that survives being saved again.
#include <cstdint>
#include <cstdlib>

#include "harness/base/errors.hpp"
#include "runner/saving/result_index.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using lockmark::cli::index_text;
  using lockmark::cli::parse_index;
  std::string saved;
  try {
    saved = index_text(parse_index({reinterpret_cast<const char*>(data), size}, "fuzz"));
  } catch (const lockmark::usage_error&) {
    return 0;
  }
  if (index_text(parse_index(saved, "fuzz")) != saved) std::abort();
  return 0;
}
