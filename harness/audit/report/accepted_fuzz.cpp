// Any file of accepted findings is either read, or refused with a usage error.
#include <cassert>
#include <cstdint>

#include "harness/audit/report/accepted.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(data, data + size);
  std::vector<std::string> patterns;
  try {
    patterns = lockmark::audit::read_accepted(text, "file");
  } catch (const lockmark::usage_error&) {
    return 0;
  }
  assert(lockmark::audit::read_accepted(lockmark::joined(patterns, {}, "\n"), "file") == patterns);
  return 0;
}
