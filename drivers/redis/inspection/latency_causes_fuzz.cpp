// Any INFO text or slow log gives reports whose names have no arguments.
#include <cassert>
#include <cstdint>

#include "drivers/redis/inspection/latency_causes.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace redis = lockmark::redis;
  const std::string_view bytes{reinterpret_cast<const char*>(data), size};
  lockmark::server_counters found;
  redis::report_info(bytes, bytes, {}, "server", found);
  redis::main_thread_busy_us(bytes);
  redis::expiry_totals expiries;
  expiries.add(bytes, size);
  expiries.report("server", found);
  redis::reply_parser parser;
  parser.feed(bytes);
  redis::reply log;
  redis::slow_log_totals totals;
  if (parser.next(log) == redis::reply_parser::state::whole) totals.add(log);
  totals.report("server", found);
  for (const auto& counter : found)
    assert(counter.first.find_first_of("\r\n:") == std::string::npos);
  return 0;
}
