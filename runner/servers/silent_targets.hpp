// Stops a command with many runs from waiting for the same silent target in each of them.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "harness/base/time/clock.hpp"
#include "harness/job/job.hpp"

namespace lockmark::cli {

// A target is silent for a client if no run has reached it, and the last two have waited for it and
// failed in the same way. The built-in locks count as one client, because they share their
// connection code. Failures that come at once are cheap to repeat, and may depend on the lock.
class silent_targets {
 public:
  // Throws the no_server error of the earlier runs if the target is silent.
  void check(const std::string& target, const config::job& job) const;

  void note_reached(const std::string& target, const config::job& job);
  void note_failure(const std::string& target, const config::job& job, const std::string& error,
                    duration waited);

 private:
  struct history {
    bool was_reached = false;
    std::string error;
    int timeouts = 0;  // consecutive ones, with this error
  };

  std::map<std::pair<std::string, std::string>, history> by_target_and_client_;
};

}  // namespace lockmark::cli
