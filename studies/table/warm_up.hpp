// Brings local servers and clients with a just-in-time compiler to their full speed.
#pragma once

#include "runner/runner.hpp"
#include "studies/table/table_lines.hpp"

namespace lockmark::cli {

// Whether the user has left the length of warm-ups to the table.
bool chooses_warmup(const table_options& g);

// A new JVM starts with every run of such a row.
bool has_jvm_client(const table_line& l);

// Saturates the servers until their throughput levels off, if their backend starts cold. Throws
// no_server.
void warm_servers(const context& c, const table_line& first, resolved_target& where,
                  series_progress& progress);

}  // namespace lockmark::cli
