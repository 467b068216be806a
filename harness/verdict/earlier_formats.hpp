// Evidence that earlier formats of run.json have only in their sentences or in their bottleneck.
// These functions keep the verdicts of stored runs. No other code may read evidence this way.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace lockmark::verdicts {

// The reason for a run's ending, without the part about its clean-up.
inline std::string without_leftovers(const std::string& why) {
  return why.substr(0, why.find("; clean-up is incomplete"));
}

// Before format 1.21, a run had no unserved intervals.
struct stored_gap_evidence {
  explicit stored_gap_evidence(const nlohmann::ordered_json& content) {
    using pointer = nlohmann::ordered_json::json_pointer;
    const pointer place("/verdict/bottleneck/message");
    if (content.contains(pointer("/verdict/progress/unserved")) || !content.contains(place)) return;
    was_outage = content.at(place.parent_pointer()).at("kind") == "outage";
    lacked_connections = content.at(place).at("id") == "bottleneck_second_connection";
    if (content.at(place).at("id") == "bottleneck_lease_gaps") lease_gaps = &content.at(place);
  }

  bool was_outage = false;
  bool lacked_connections = false;
  const nlohmann::ordered_json* lease_gaps = nullptr;  // a message
};

}  // namespace lockmark::verdicts
