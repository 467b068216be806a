// Any bytes as an audit.json: the result renders in every format, or the file is refused.
#include <cassert>
#include <cstdint>
#include <string>

#include "harness/base/errors.hpp"
#include "studies/audit/report/formats.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace audit = lockmark::audit;
  const std::string text(data, data + size);
  lockmark::report::output result;
  try {
    result = audit::output_of(audit::read_audit(text, "audit.json"), false);
  } catch (const lockmark::usage_error&) {
    return 0;
  }
  for (const char* format : {"text", "md", "html", "csv", "junit"}) {
    [[maybe_unused]] const std::string document = lockmark::report::render(result, format, {80});
    assert(document.find('\033') == std::string::npos);
  }
  return 0;
}
