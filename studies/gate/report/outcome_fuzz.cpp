// Any bytes as a gate.json: the result renders in every format, or the file is refused.
#include <cassert>
#include <cstdint>
#include <string>

#include "harness/base/errors.hpp"
#include "studies/gate/report/outcome.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace gate = lockmark::gate;
  const std::string text(data, data + size);
  lockmark::report::output result;
  try {
    result = gate::output_of(gate::read_outcome(text, "gate.json"));
  } catch (const lockmark::usage_error&) {
    return 0;
  }
  for (const char* format : {"text", "md", "html", "csv", "junit"}) {
    [[maybe_unused]] const std::string document = lockmark::report::render(result, format, {80});
    assert(document.find('\033') == std::string::npos);
  }
  return 0;
}
