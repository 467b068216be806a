// The checker's groups of rules. Each adds what it finds to a judgement.
#pragma once

#include <vector>

#include "studies/audit/model/checker.hpp"
#include "studies/audit/model/holds.hpp"

namespace lockmark::audit {

struct evidence {
  const lock_contract& lock;
  const history& h;
  std::vector<hold> holds;
};

// exclusion_rules.cpp
void check_exclusion(const evidence& e, judgement& found);
void check_tokens(const evidence& e, judgement& found);

// result_rules.cpp
void check_results(const evidence& e, judgement& found);
void check_notices(const evidence& e, judgement& found);
void check_conventions(const evidence& e, judgement& found);

// progress_rules.cpp
void check_waiters(const evidence& e, judgement& found);
void check_timeouts(const evidence& e, judgement& found);
void check_order(const evidence& e, judgement& found);

// resource_rules.cpp
void check_watchdog(const evidence& e, judgement& found);
void check_leaks(const evidence& e, judgement& found);

// Whether any count has grown with every round so far.
bool keeps_growing(const history& h);
// Whether the number of connections has grown with every round, and stayed high afterwards.
bool keeps_connecting(const history& h);

std::string in_milliseconds(duration d);

}  // namespace lockmark::audit
