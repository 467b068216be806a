// What it means that arrivals of an open loop found no idle client.
//
// A backlog that clears is part of the latency. One that lasts shows a limit: that of the clients
// if more of them would serve the arrivals, and otherwise that of whatever keeps the clients busy.
#pragma once

#include <optional>

#include "harness/analysis/diagnosis/wait_analysis.hpp"

namespace lockmark::run {

// Whether every backlog cleared soon. REQUIRES: r.self has the shares of the attempts.
bool has_backlog_passed(const result& r);

// Whether the clients could not deliver the rate even if the lock were as fast as without load.
bool lacks_clients(const result& r);

// Whether attempts of the warm-up were granted, and none of the window was answered.
bool served_only_warmup(const result& r);

// Nothing unless more clients would have served the arrivals that waited for one.
std::optional<cause> find_client_limit(const result& r, const wait_analysis& waits);

// A key that the job asks for more often than its holds allow.
std::optional<cause> find_overloaded_key(const result& r);

// Decides whether the lock was saturated. Returns why the load was not delivered, if it was not.
// REQUIRES: the run has its account.
std::optional<message> explain_backlog(result& r);

}  // namespace lockmark::run
