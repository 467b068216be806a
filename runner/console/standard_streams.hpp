// Keeps a broken, closed or full standard stream from ending a command before it has saved its
// results and cleaned up.
#pragma once

#include <cstdio>

namespace lockmark::cli {

// Opens /dev/null in place of closed standard descriptors, and makes every write to stdout and
// stderr succeed. Other writes fail with an error instead of raising SIGPIPE or SIGXFSZ. Call it
// before opening any file or starting any thread.
void protect_standard_streams();

// Use it instead of fileno(), which fails for the protected streams.
int descriptor_of(std::FILE* stream);

// Flushes stdout. Throws usage_error if output was lost, unless its reader had gone away.
void check_standard_output();

}  // namespace lockmark::cli
