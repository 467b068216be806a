// The obligations of one run, and what its run.json shows about each of them.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "harness/verdict/ledger.hpp"

namespace lockmark::verdicts {

// What a run has to show, before anything is known. `limits` are like "--require p99<20ms".
ledger plan_of_run(const std::vector<std::string>& limits);

// Works for every released format. Throws nlohmann::json::exception if `content` is damaged.
ledger ledger_of_run(const nlohmann::ordered_json& content);

// Writes `conclusion` into a run.json, and withdraws `verdict.held` and `verdict.valid` if the run
// has not earned them. `limits` has one obligation for each limit, with the limit as its subject.
void add_conclusion(nlohmann::ordered_json& content, const ledger& limits);

// The obligations that `lockmark faults` keeps. A fault is expected to spoil timings and to cause
// errors. It may also end its run, which leaves the scenario undecided.
ledger under_faults(const ledger& of_run);

// The reasons in the verdict of a run.json. Formats before 1.4 have only sentences.
std::vector<message> saved_reasons(const nlohmann::ordered_json& content);

// A message as run.json stores it. Throws nlohmann::json::exception.
message saved_message(const nlohmann::ordered_json& saved);

}  // namespace lockmark::verdicts
