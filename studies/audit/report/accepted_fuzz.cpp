// Any file of accepted findings is either read, or refused with a usage error.
#include <cassert>
#include <cstdint>

#include "harness/base/errors.hpp"
#include "studies/audit/report/accepted.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(data, data + size);
  std::vector<lockmark::audit::accepted_line> lines;
  try {
    lines = lockmark::audit::read_accepted(text, "file");
  } catch (const lockmark::usage_error&) {
    return 0;
  }
  std::string again;
  for (const auto& line : lines) again += line.text() + "\n";
  assert(lockmark::audit::read_accepted(again, "file") == lines);
  return 0;
}
