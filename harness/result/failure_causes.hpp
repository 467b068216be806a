// Causes of a slow run that show as failures: hangs, logged errors and outages.
#pragma once

#include <optional>

#include "harness/result/result.hpp"
#include "harness/result/wait_analysis.hpp"

namespace lockmark::run {

// Whether calls of an external client never returned.
bool has_hung(const result& r);

// Whether the server still replies, and who holds and awaits which key. REQUIRES: has_hung(r).
message describe_hang(const result& r);

// Whether most of them never returned, although the server still replies.
bool client_hangs(const result& r);

// Each returns nothing unless the evidence shows this cause.
std::optional<cause> find_logged_errors(const result& r);
std::optional<cause> find_refusals(const result& r);
// Also estimates the time that it cost.
std::optional<cause> find_outage(const result& r, const wait_analysis& waits);

// Keys that stayed locked until their lease expired.
std::optional<cause> find_leak(const result& r);

}  // namespace lockmark::run
