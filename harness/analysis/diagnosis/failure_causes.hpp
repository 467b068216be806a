// Causes of a slow run that show as failures: hangs, errors, refusals and starvation.
#pragma once

#include <optional>

#include "harness/analysis/result.hpp"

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
std::optional<cause> find_starved_role(const result& r);

// Keys that stayed locked until their lease expired.
std::optional<cause> find_leak(const result& r);

}  // namespace lockmark::run
