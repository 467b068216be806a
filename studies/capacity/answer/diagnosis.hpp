// Sentences about the experiments and patterns that explain a limit.
#pragma once

#include <optional>
#include <string>

#include "studies/capacity/answer/answer.hpp"

namespace lockmark::capacity {

// What doubling the processes of an external client has shown. Empty if that was not tested.
std::string process_test_text(const full_load& full);
// The step that raises a limit of the client's processes, or that can tell it from the server's.
std::string process_fix(const full_load& full, double wanted_per_s);
// REQUIRES: there was a test with more processes.
std::uint64_t needed_processes(const full_load& full, double wanted_per_s);

std::string stalls_text(const stall_pattern& stalls);
// An answer if too many requests failed, and about as many at low rates as at high ones. The limit
// that the search found is then an artifact of its shortest steps.
std::optional<answer> answer_from_failures(const search_findings& search);
// Empty unless so many requests failed in the steps without an overload that no rate could pass.
std::string failures_text(const search_findings& search);

// Nothing unless the lock got much faster during the search.
std::optional<answer> answer_from_warm_up(const search_findings& search);

// Why no rate was confirmed, if the server gets slower or stalls periodically.
std::optional<answer> answer_from_instability(const findings& f);

// NO if the latency was fine up to the wanted rate, but clearly too few requests were granted.
std::optional<answer> answer_from_refusals(const search_findings& search, double wanted_per_s);

}  // namespace lockmark::capacity
