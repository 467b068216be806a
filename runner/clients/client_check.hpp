// Makes sure that every host of a run, and every run of a command, uses the same client code.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "drivers/exec/sources/fingerprint.hpp"
#include "harness/api/driver.hpp"
#include "harness/engine/participants/assignment.hpp"
#include "harness/job/job.hpp"

namespace lockmark::cli {

// A gate sets this to the `memo` file of a side (fingerprint.hpp), because it restarts that side
// for each round.
inline constexpr const char* dependency_memo_variable = "LOCKMARK_GATE_DEPENDENCIES";

// The code of the job's external client on the coordinator, or nothing for a built-in lock.
// `target` matters only if it is a command. Nothing after an interrupt either, which ends the run
// before its load. Throws usage_error.
std::optional<exec::client_snapshot> inspect_client(const config::job& job,
                                                    const std::string& target);

// Names the first few parts that differ, such as "lib/a.py differs". `here` and `there` describe
// where or when each code was found, as in "on this agent".
std::string code_differences(const client_code& code, const std::string& here,
                             const client_code& other, const std::string& there);

// Adds the coordinator's code to the options that agents receive.
option_values with_expected_code(option_values options, const client_code& code);

// Removes that code from a participant's options. Returns a function that throws usage_error unless
// this machine has the same code, or an empty one if the participant is not on an agent.
std::function<void()> take_code_check(run::assignment& a);

}  // namespace lockmark::cli
