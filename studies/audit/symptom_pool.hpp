// Confirms a failure that is rare in each case, but that several cases have shown.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

class symptom_pool {
 public:
  // REQUIRES: no stall can explain the attempt.
  void add(const std::string& case_id, const attempt& done, time_point ended);
  // A case has confirmed the cause by itself.
  void confirm(const std::string& cause) { confirmed_.insert(cause); }
  bool is_confirmed(const std::string& cause) const {
    return !cause.empty() && confirmed_.contains(cause);
  }

 private:
  struct sightings {
    std::set<std::string> cases;
    std::size_t occasions = 0;
    time_point last{};
  };

  std::map<std::string, sightings> by_cause_;
  std::set<std::string> confirmed_;
  std::size_t attempts_ = 0;
};

}  // namespace lockmark::audit
