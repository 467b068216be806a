// Any bytes as a gate history: every record can be exported and drawn.
#include <cassert>
#include <cstdint>
#include <string>

#include "studies/gate/report/exports.hpp"
#include "studies/gate/report/trend.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace gate = lockmark::gate;
  namespace report = lockmark::report;
  const auto history = gate::parse_history(std::string(data, data + size));
  [[maybe_unused]] const std::string csv = gate::otava_csv(history);
  assert(csv.find(",\n") == std::string::npos);
  const report::output trend = gate::output_of(history);
  report::render(trend, "json");
  [[maybe_unused]] const std::string text = report::render(trend, "text", {40});
  assert(text.find('\033') == std::string::npos);
  [[maybe_unused]] const std::string page = report::render(trend, "html");
  assert(page.find("<script") == std::string::npos);
  return 0;
}
