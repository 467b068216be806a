// Makes a failing sequence smaller while it keeps failing in the same way.
#pragma once

#include <functional>

#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

// `still_fails` plays a sequence. Several calls of it run at the same time. No new round of them
// starts after `end`.
task<sequence> shrink(loop& l, sequence failing, std::function<task<bool>(sequence)> still_fails,
                      time_point end);

}  // namespace lockmark::audit
