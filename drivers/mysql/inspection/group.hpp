// Clusters with several writers: Galera and multi-primary Group Replication.
//
// A group's name or UUID does not identify it, because two groups that were bootstrapped from the
// same configuration or data have the same one. Their members differ.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/mysql/connection/route.hpp"
#include "drivers/mysql/connection/tables.hpp"

namespace lockmark::mysql {

// A group as one of its members reports it.
struct group_view {
  std::string name{};                // empty if unknown
  std::set<std::string> members{};   // empty if unknown
  std::string_view missing_right{};  // what the user needs to see the members
  std::string_view read_only{};      // why this member accepts no writes
};

// No value if the server is the only writer of its cluster, or if the connection was lost.
task<std::optional<group_view>> read_group(connection& c, time_point deadline);

// In a group, waits until the target's servers have the run's new table. Throws usage_error if a
// writable one does not get it, which reveals a second group even if the members cannot be listed.
task<void> wait_for_table_in_group(loop& l, route& way, const table& rows, time_point deadline);

}  // namespace lockmark::mysql
