// Turns the findings of a study into recommendations.
#pragma once

#include <vector>

#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

// `holding` is a run with the job's hold times, for a study that confirmed no rate. `renewing` is a
// run in which leases were renewed, or null. Empty if there is no rate to plan for.
std::vector<plan_line> make_plan(const findings& f, const observation& holding,
                                 const observation* renewing);

// The same findings, with a lower wanted rate as the question.
findings asked_for(findings f, double wanted_per_s);

// The shards, the servers and the tests of the advice.
std::vector<plan_line> plan_servers(const findings& f, const deployment& d);

inline std::vector<std::string> runs_of(const search_findings& search) {
  return search.run.empty() ? std::vector<std::string>{} : std::vector{search.run};
}

// The wait timeout, the lease or session timeout, and the cost of a crash.
std::vector<plan_line> plan_timeouts(const findings& f, const deployment& d,
                                     const observation& holding, const observation* renewing);

}  // namespace lockmark::capacity
