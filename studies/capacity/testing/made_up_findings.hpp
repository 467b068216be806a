// Findings with chosen results, for tests of the answer and the plan.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/report/report.hpp"

namespace lockmark::capacity {

// A leased lock, before any load.
inline findings question(double wanted_per_s, const std::string& keys, const std::string& hold,
                         const char* slo = "p99<100ms") {
  const config::job job = config::parse_job(
      fmt::format("load: {{loop: poisson, rate: 1/s}}\nkeys: {}\nhold: {}\nwait: 1s\n"
                  "stop: {{duration: 5s}}\n",
                  keys, hold),
      "test");
  settings s;
  s.objectives = {*parse_objective(slo)};
  s.wanted_per_s = wanted_per_s;
  subject what;
  what.lock = "some/lock";
  what.topology = "server";
  what.leased = what.renewable = true;
  return first_findings(what, job, s);
}

inline observation usual_block(const findings& f) {
  observation block;
  block.run = "run";
  block.hold.record(std::llround(1e9 * f.demand.mean_hold_s), 10'000);
  block.release.record(200'000, 10'000);
  return block;
}

// A search with plenty of clients that found this limit to within 10 %.
inline search_findings search_with_limit(const findings& f, double limit_per_s) {
  search_findings search;
  search.run = "run";
  search.saturated.per_s.value = 1.2 * limit_per_s;
  search.saturated.clients = 1'000'000'000;
  search.conclusion = {
      .ending = search_ending::confirmed,
      .confirmed_per_s = operating_share * limit_per_s,
      .limit = rate_interval{
          .low = 0.9 * limit_per_s, .estimate = limit_per_s, .high = 1.1 * limit_per_s}};
  search.confirming = {usual_block(f)};
  return search;
}

inline nlohmann::ordered_json planned(const findings& f, const std::string& name) {
  const std::vector<plan_line> plan = make_plan(f, usual_block(f), nullptr);
  const auto line = std::ranges::find(plan, name, &plan_line::name);
  return line == plan.end() ? nlohmann::ordered_json() : line->data;
}

}  // namespace lockmark::capacity
