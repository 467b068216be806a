// The changes that a plan recommends, as sentences and as job settings that a run can test.
#pragma once

#include <string>
#include <vector>

#include "harness/job/job.hpp"
#include "studies/capacity/model/deployment.hpp"

namespace lockmark::capacity {

inline constexpr const char* quieter_host =
    "Measure on a quieter machine, or generate the load from other machines with --agents.";

// Empty if no key needs to be split.
std::string key_fix(const deployment& d);
// The step that would reveal the server's limit if something else hides it.
std::string fix_for(const findings& f, limit_cause cause, double wanted_per_s);
// The step that could lower a number of servers that is only a bound.
std::string how_to_tighten(const findings& f, const deployment& d);
bool is_limit_of_client(limit_cause cause);

// "server" or "cluster".
std::string unit_name(const findings& f);
// "4 independent servers like this one". REQUIRES: the number is known.
std::string servers_text(const findings& f, const deployment& d);

// The load of one of the planned servers, and the changes that should let it meet the objectives.
struct testable_advice {
  double rate_per_s = 0;
  std::vector<what_if::relief> changes{};
};
testable_advice advice_to_test(const findings& f, const deployment& d, const config::job& job);

// "met the objective", "missed the objective", "was inconclusive" or "was not run".
std::string result_text(const advice_test& test);
std::string tested_rate_text(const advice_test& test);
// One sentence about all tests. Empty if there are none.
std::string tests_text(const std::vector<advice_test>& tests);

}  // namespace lockmark::capacity
