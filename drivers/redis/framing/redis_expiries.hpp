// Reads the time to live of the keys that one Redis connection has used.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "harness/api/framing.hpp"

namespace lockmark::framing {

class redis_expiry_reader {
 public:
  // Only the most recent keys are kept.
  void remember(std::string_view key);
  void forget_keys() { recent_.clear(); }
  bool has_keys() const { return !recent_.empty(); }

  // Returns a PTTL command for each key. REQUIRES: !awaits_reply().
  std::string start();
  bool awaits_reply() const { return !asked_.empty(); }
  // REQUIRES: awaits_reply().
  void read_reply(std::string_view value);
  const key_expiries& result() const { return result_; }

 private:
  std::deque<std::string> recent_;  // oldest first
  std::deque<std::string> asked_;
  key_expiries result_;
};

}  // namespace lockmark::framing
