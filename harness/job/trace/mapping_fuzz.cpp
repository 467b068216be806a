// Any bytes as a column mapping: a valid one prints as text that has the same meaning.
#include <cassert>
#include <cstdint>
#include <string>

#include "harness/job/trace/mapping.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto first = lockmark::trace::parse_mapping(std::string(data, data + size));
  if (!first) return 0;
  [[maybe_unused]] const auto second = lockmark::trace::parse_mapping(print_mapping(*first));
  assert(second && *second == *first);
  return 0;
}
