// Divides the time that the clients of a run waited among its causes.
//
// The wait profile says where the time went: behind a holder, into a hand-over, into a pool or into
// a call. Each cause with evidence takes as much of these parts as its size explains, so no time is
// counted twice. Stalls and failures go first, because they inflate every part. The time behind
// another client's calls belongs to whatever made those calls slow. An attempt that failed early
// counts with its whole timeout.
//
// The account is evidence: validity and capacity read its `limit`, and the bottleneck words it.
#pragma once

#include <vector>

#include "harness/analysis/cause.hpp"

namespace lockmark::run {

struct result;

struct time_account {
  std::vector<cause> causes;  // the largest first
  double waited_ns = 0;       // including the calls that took no longer than usual
  // The one or two causes that dominate, or else why none does. Empty if nothing was measured.
  std::vector<cause> named;

  resource limit() const { return named.empty() ? resource::outage : named.front().limit; }
  // Stops, stalls and outages hold up all attempts. The backlog and the queues after them are their
  // effects, and no causes.
  bool begins_with_stop() const {
    return !named.empty() && named.front().advice.is(finding_type::freeze);
  }
  bool begins_with_interruption() const {
    return begins_with_stop() || (!named.empty() && limit() >= resource::stalls);
  }
};

// REQUIRES: the run's noise has been judged.
time_account account_for_time(const result& r);

}  // namespace lockmark::run
