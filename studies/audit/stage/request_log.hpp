// Times the requests of one cycle without contention, and of one hand-off between two clients.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "studies/audit/stage/subject.hpp"

namespace lockmark::audit {

struct timed_message {
  std::string call;  // "acquire" or "release"
  std::string server;
  std::string text;
  bool is_notification = false;
  time_point sent{};
  std::optional<duration> took{};  // unset if it got no reply
};

struct request_log {
  std::string failure{};   // why the log is missing or incomplete
  bool is_opaque = false;  // the traffic is encrypted, or its protocol unknown

  std::vector<timed_message> lone{};
  time_point lone_began{};
  duration acquire_took{};
  duration release_took{};

  // The holder's release, and the waiter's acquire from shortly before it.
  std::vector<timed_message> handoff{};
  time_point release_began{};
  duration handoff_took{};  // from then until the waiter's grant; 0 if it did not happen
};

// Uses keys of its own, and removes them. The proxy adds `rtt` to each round trip.
// `make_admin` marks the keys as in use on a user's server, and may be empty.
request_log log_requests(const subject& s, duration rtt, std::function<bool()> is_stopping,
                         const std::function<std::unique_ptr<server_admin>(loop&)>& make_admin);

}  // namespace lockmark::audit
