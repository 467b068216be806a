// Detects a preloaded library, such as libfaketime, that changes the clocks of this process.
#pragma once

namespace lockmark {

// Whether the C library and the kernel disagree about the time. A wait with an absolute timeout
// then ends at once or never.
bool has_faked_clock();

}  // namespace lockmark
