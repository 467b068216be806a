// Short random sequences over three clients with up to two faults, and their smaller variants.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

// The same lock, seed and number give the same sequence on every platform.
sequence generate_sequence(const subject& s, std::uint64_t seed, std::uint64_t number);

// Appends the steps that end every generated sequence: all clients release, and each then acquires
// once more. A client that suffered a fault also holds the lock beyond a lease.
sequence with_ending(const subject& s, sequence generated);

// Why the sequence cannot be played with this lock; empty if it can.
std::string reason_against(const subject& s, const sequence& generated);

// The parts of a sequence that shrinking can remove are its steps, followed by its faults.
std::size_t count_parts(const sequence& generated);
// A fault is removed with its first step.
sequence without_parts(const sequence& generated, const std::vector<std::size_t>& parts);

// Makes a failing sequence smaller while it keeps failing in the same way. `still_fails` plays a
// sequence. Several calls of it run at the same time. No new round of them starts after `end`.
task<sequence> shrink(loop& l, sequence failing, std::function<task<bool>(sequence)> still_fails,
                      time_point end);

}  // namespace lockmark::audit
