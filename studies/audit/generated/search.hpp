// Chooses the sequences that an audit plays with --budget, as a coverage-guided fuzzer does.
//
// lockmark cannot see a client's branches, so patterns of its traffic stand in for them. A sequence
// that shows a new pattern is kept. Two of three further sequences are mutations of kept ones, and
// the parent is the one with the fewest mutations per new pattern. The third is a fresh sequence.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

class guided_search {
 public:
  // Takes an attempt at any case, so that what the other cases have shown is not new.
  void add(const std::string& case_id, const attempt& done);
  // See families.hpp.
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
