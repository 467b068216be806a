// Prepares a job that replays a trace.
#pragma once

#include <string>

#include "harness/job/job.hpp"
#include "harness/job/trace/recording.hpp"

namespace lockmark::cli {

// Reads the job's trace the first time it is requested. Throws usage_error.
const trace::recording& recording_of(const config::job& job);

// Reads the job's trace, if it has one, and prints to stderr how it was understood, once per
// process. If `quiet`, prints only the rows that were skipped or changed. Throws usage_error.
void present_trace(const config::job& job, bool quiet);

// The same for a command that makes no run. It also fails if a run could not replay the trace.
void preview_trace(config::job job);

// Sets the job's keys, rate and length from its trace, and returns the trace's summary with ranks
// in place of its keys. A lock that needs a row for each key gets a smaller key space. Throws
// usage_error.
trace::summary attach_trace(config::job& job, bool needs_rows);

// The error as it may be saved. The reason why a trace cannot be read may quote its rows.
std::string without_trace_contents(std::string error);

}  // namespace lockmark::cli
