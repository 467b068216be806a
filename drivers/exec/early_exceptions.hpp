// Notices an acquire or a release that has only ever thrown exceptions. A mistake in the adapter
// would otherwise look like an outage until the run gives up.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "harness/api/driver.hpp"

namespace lockmark::exec {

class early_exceptions {
 public:
  void started(std::uint32_t client) {
    if (!has_returned_ && !throwers_.contains(client)) undecided_.insert(client);
  }

  void returned() { has_returned_ = true; }

  // `details`: the exception's stack trace, or else its text.
  void threw(std::uint32_t client, const std::string& details, time_point now) {
    if (has_returned_) return;
    undecided_.erase(client);
    throwers_.insert(client);
    if (first_at_) return;
    first_at_ = now;
    details_ = details;
  }

  // A call that is still in progress may yet return, and a brief error may pass.
  bool is_hopeless(time_point now) const {
    constexpr duration time_to_recover = std::chrono::milliseconds{500};
    return !has_returned_ && first_at_ && undecided_.empty() && now - *first_at_ >= time_to_recover;
  }

  // Of the first exception.
  const std::string& details() const { return details_; }

 private:
  bool has_returned_ = false;
  std::set<std::uint32_t> undecided_;  // clients in their first call
  std::set<std::uint32_t> throwers_;
  std::optional<time_point> first_at_;
  std::string details_;
};

}  // namespace lockmark::exec
