// Sentences about the verdict of one run.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "harness/output/rows/read.hpp"

namespace lockmark::report {

// "held: no violation in 5000 contended requests (...)".
std::string verdict_sentence(const recorded_run& run);

// The findings about blocked keys, from `first_key` on, and unserved intervals: `most` of each.
std::vector<std::string> progress_texts(const recorded_run& run, std::size_t first_key,
                                        std::size_t most);

// Such runs get the short summary even in a pipe, because they have no timings worth showing.
bool lost_its_server(const recorded_run& run);
bool has_failed_probe(const recorded_run& run);

}  // namespace lockmark::report
