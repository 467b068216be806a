// Any reply to `mntr` gives statistics whose names are single fields.
#include <cassert>
#include <cstdint>

#include "drivers/zookeeper/inspection/statistics.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace zookeeper = lockmark::zookeeper;
  const auto mntr = zookeeper::read_statistics({reinterpret_cast<const char*>(data), size});
  for (const auto& entry : mntr) assert(entry.first.find_first_of("\t\n") == std::string::npos);
  lockmark::server_counters found;
  zookeeper::report_statistics(mntr, "server", found);
  zookeeper::pause_totals pauses;
  pauses.add({{"cnt_jvm_pause_time_ms", 0}});
  pauses.add(mntr);
  pauses.report("server", found);
  return 0;
}
