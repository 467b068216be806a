// Interprets a server's reply to `mntr`.
//
// The format depends on the server's metrics provider. The default one prints "zk_cnt_fsynctime 3",
// and the Prometheus provider prints "zk_fsynctime_count 3.0".
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "harness/api/server_work.hpp"

namespace lockmark::zookeeper {

// The whole numbers in the reply, by the default provider's names without "zk_". Empty if the
// server does not allow `mntr`.
using statistics = std::map<std::string, std::uint64_t>;
statistics read_statistics(std::string_view mntr);

// Adds one server's counters and causes of latency, apart from its pauses.
void report_statistics(const statistics& mntr, const std::string& server, server_counters& to);

// The fact "server.durability", from the log syncs that the servers have counted. No four-letter
// word reports forceSync itself.
std::string_view durability_of(std::span<const statistics> servers);

// Adds up the pauses of one server's JVM between readings.
//
// With jvm.pause.monitor, a thread sleeps for 500 ms at a time and records how late it woke up. The
// number of samples is therefore not the number of pauses. This counts the fewest pauses that can
// explain the delay between two readings.
class pause_totals {
 public:
  void add(const statistics& mntr);
  void report(const std::string& server, server_counters& to) const;

 private:
  struct reading {
    std::uint64_t samples = 0;
    std::uint64_t late_ms = 0;
  };
  std::optional<reading> last_;
  server_work pauses_{.name = "a pause of the JVM"};
};

}  // namespace lockmark::zookeeper
