#include "harness/engine/housekeeping/cluster_log.hpp"

#include <algorithm>

#include "harness/base/messages/catalog_safety.hpp"

namespace lockmark::housekeeping {

void cluster_log::add(const cluster_status& status, time_point began, time_point ended) {
  is_split_ = status.is == cluster_status::defect::split;
  for (const auto& [part, server] : status.primaries) {
    if (is_split_) break;
    const auto known = primaries_.find(part);
    if (known != primaries_.end() && known->second.server != server) {
      const std::string& old = known->second.server;
      message what =
          part.empty() ? msg<"failover">(old, server) : msg<"failover_of_part">(old, server, part);
      record({"failover", std::move(what), known->second.at, ended, old, server});
    }
    primaries_[part] = {server, began};
  }
  if (is_split_) split_reason_ = status.reason;
  if (status.is != cluster_status::defect::none && reported_defects_.insert(status.reason).second) {
    record({.kind = is_split_ ? "split_target" : "read_only",
            .what = (is_split_ ? msg<"split_target"> : msg<"read_only">)(status.reason),
            .after = std::min(inspected_at_, began),
            .before = ended,
            .reason = status.reason});
  }
  inspected_at_ = began;
}

// A cluster that keeps changing must not fill the report.
void cluster_log::record(cluster_change change) {
  constexpr std::ptrdiff_t most_of_a_kind = 50;
  if (std::ranges::count(changes_, change.kind, &cluster_change::kind) == most_of_a_kind) return;
  changes_.push_back(std::move(change));
}

}  // namespace lockmark::housekeeping
