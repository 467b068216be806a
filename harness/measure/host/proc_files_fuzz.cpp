// Any text as each file of /proc: no time is negative.
#include <cassert>
#include <cstdint>

#include "harness/measure/host/proc_files.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace run = lockmark::run;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  assert(run::parse_process_stat(text).value_or(run::process_stat{}).cpu_s >= 0);
  assert(run::parse_schedstat(text).value_or(run::thread_times{}).waiting_s >= 0);
  assert(run::parse_core_times(text, {0, 1}).value_or(run::core_times{}).tasks_s >= 0);
  run::parse_listening_socket(text);
  return 0;
}
