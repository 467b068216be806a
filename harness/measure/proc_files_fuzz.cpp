// Any text as each file of /proc: no time is negative.
#include <cassert>
#include <cstdint>

#include "harness/measure/proc_files.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace lockmark::run;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  assert(parse_process_stat(text).value_or(process_stat{}).cpu_s >= 0);
  assert(parse_schedstat(text).value_or(thread_times{}).waiting_s >= 0);
  assert(parse_core_times(text, {0, 1}).value_or(core_times{}).tasks_s >= 0);
  parse_listening_socket(text);
  return 0;
}
