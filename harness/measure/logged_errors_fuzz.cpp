// Any text as an adapter's log: no line counts twice.
#include <algorithm>
#include <cassert>
#include <cstdint>
#include <utility>

#include "harness/measure/logged_errors.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view log(reinterpret_cast<const char*>(data), size);
  [[maybe_unused]] const std::uint64_t errors = lockmark::run::errors_in_log(log).total();
  assert(std::cmp_less_equal(errors, std::ranges::count(log, '\n') + 1));
  return 0;
}
