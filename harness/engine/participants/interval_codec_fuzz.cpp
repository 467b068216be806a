// Any bytes are refused with an exception, or give totals that survive another round trip.
#include <cstdlib>
#include <exception>

#include "harness/engine/participants/interval_codec.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static lockmark::run::interval first;
  static lockmark::run::interval second;
  // The input follows an empty interval, where the totals of unchecked attempts are.
  static const std::string empty = lockmark::run::encode(first);
  first.reset();
  second.reset();
  try {
    lockmark::run::decode(empty + std::string(reinterpret_cast<const char*>(data), size), first);
  } catch (const std::exception&) {
    return 0;
  }
  lockmark::run::decode(lockmark::run::encode(first), second);
  if (first.unchecked != second.unchecked) std::abort();
  return 0;
}
