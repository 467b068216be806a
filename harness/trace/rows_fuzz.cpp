// Any bytes as a trace: they yield valid rows or a usage_error.
#include <cassert>
#include <cstdint>
#include <string>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/trace/rows.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using lockmark::trace::line_reader;
  using lockmark::trace::row;
  std::string bytes(data, data + size);
  try {
    line_reader lines([&bytes] { return std::exchange(bytes, {}); }, "fuzz");
    read_rows(lines, []([[maybe_unused]] const row& r) {
      assert(!r.key.empty() && r.line > 0);
      assert(!r.hold || (r.hold->count() >= 0 && *r.hold <= std::chrono::hours{1}));
    });
  } catch (const lockmark::usage_error& error) {
    assert(std::string_view{error.what()}.starts_with("trace fuzz:"));
  }
  return 0;
}
