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
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "studies/audit/generated/choices.hpp"
#include "studies/audit/stage/result.hpp"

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

// Chooses the sequences that an audit plays with --budget, as a coverage-guided fuzzer does.
//
// lockmark cannot see a client's branches, so patterns of its traffic stand in for them. A sequence
// that shows a new pattern is kept. Two of three further sequences are mutations of kept ones, and
// the parent is the one with the fewest mutations per new pattern. The third is a fresh sequence.
class guided_search {
 public:
  // Takes an attempt at any case, so that what the other cases have shown is not new.
  void add(const std::string& case_id, const attempt& done);
  std::string next_id();

  std::size_t patterns_seen() const { return seen_.size(); }
  std::size_t sequences_kept() const { return kept_.size(); }

 private:
  struct kept_sequence {
    std::string id;
    std::size_t new_patterns = 0;
    std::size_t mutations = 0;
  };

  std::set<std::size_t> seen_;
  std::vector<kept_sequence> kept_;
  std::uint64_t chosen_ = 0;
  std::uint64_t fresh_ = 0;
};

}  // namespace lockmark::audit
