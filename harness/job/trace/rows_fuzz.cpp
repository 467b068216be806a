// Any bytes as a trace: they yield valid requests or a usage_error without control characters.
#include <cassert>
#include <cstdint>
#include <string>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/job/trace/recording.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace trace = lockmark::trace;
  std::string bytes(data, data + size);
  try {
    const trace::recording recorded({[&bytes] { return std::exchange(bytes, {}); }, "fuzz"});
    trace::spool_reader spool(recorded.spool_path());
    for (std::uint64_t row = 0; row < recorded.summary().rows; ++row) {
      [[maybe_unused]] const trace::request r = spool.at(row);
      assert(row == 0 || spool.at(row - 1).at <= r.at);
      assert(!r.hold || *r.hold <= std::chrono::hours{1});
    }
  } catch (const lockmark::usage_error& error) {
    [[maybe_unused]] const std::string_view text = error.what();
    assert(text.starts_with("trace fuzz:") && text.find('\x1b') == std::string_view::npos);
  }
  return 0;
}
