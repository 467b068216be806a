// Any text is either refused, or it is the one id of a sequence.
#include <cassert>
#include <cstdint>

#include "studies/audit/generated/sequence_id.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(data, data + size);
  const auto read = lockmark::audit::sequence_with_id(text);
  if (!read) return 0;
  assert(lockmark::audit::id_of(*read) == text);
  assert(!lockmark::audit::description_of(*read).empty());
  return 0;
}
