// The generated cases and their ids. An id and the seed determine the sequence:
//
//   generated.N           random steps by three clients
//   generated.fault.N     a fault in one operation, and what the clients do next
//   generated.threads.N   many threads and keys in one process
//   generated.boundary.N  one of the first two, with boundary values as arguments
//   ID.N                  the Nth mutation of the sequence ID
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/generated/choices.hpp"

namespace lockmark::audit {

// How many distinct requests each operation sent when it was recorded.
struct request_counts {
  std::size_t acquire = 1;
  std::size_t wait = 1;     // before the holder's release
  std::size_t wake_up = 1;  // after it
  std::size_t timeout = 1;
  std::size_t renew = 1;
  std::size_t release = 1;
};

struct generator_setup {
  const subject& about;
  std::uint64_t seed = 1;
  request_counts requests{};
};

// The ids that every audit plays.
std::vector<std::string> default_sequence_ids();
// The ids after those, for n = 0, 1 and so on. The families take turns.
std::string further_sequence_id(std::uint64_t n);
// Whether the id's sequence depends on generator_setup::requests.
bool needs_request_counts(std::string_view id);

// Returns nothing unless `id` has one of the forms above.
std::optional<sequence> generated_sequence(const generator_setup& setup, std::string_view id);

// The parts of generated_sequence(). Consecutive numbers cover the operations or shapes in turn.
sequence fault_sequence(choices& pick, const request_counts& requests, std::uint64_t number);
sequence thread_sequence(choices& pick, std::uint64_t number);
sequence with_boundary_values(choices& pick, sequence made);
sequence mutated(choices& pick, const request_counts& requests, const sequence& parent);

}  // namespace lockmark::audit
