// Handles the failed calls of one adapter process, whether they were requested or planned.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "drivers/exec/link.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::exec {

// Notices an acquire or a release that has only ever thrown exceptions. A mistake in the adapter
// would otherwise look like an outage until the run gives up.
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

class call_failures {
 public:
  explicit call_failures(link& adapter) : link_(adapter) {}

  void started(operation op, std::uint32_t client);
  // Returns the error on one line and without secrets, or nothing if the outcome is no error.
  std::string ended(operation op, std::uint32_t client, const outcome<nothing>& ending,
                    const exception_text& thrown, time_point now);

  void fail_early() { fails_early_ = true; }
  // After fail_early(), kills the adapter if an operation has only ever thrown exceptions.
  void check(time_point now);

 private:
  link& link_;
  bool fails_early_ = false;
  std::array<early_exceptions, 3> by_operation_;
};

}  // namespace lockmark::exec
