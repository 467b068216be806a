// Prepares a job that replays a trace.
#pragma once

#include <string>

#include "harness/config/job.hpp"
#include "harness/trace/recording.hpp"

namespace lockmark::cli {

// Reads a trace file the first time it is requested. Throws usage_error.
const trace::recording& recording_of(const std::string& path);

// Sets the job's keys, rate and length from its trace, and returns the trace's summary. A lock that
// needs a row for each key gets a smaller key space. Throws usage_error.
trace::summary attach_trace(config::job& job, bool needs_rows);

}  // namespace lockmark::cli
