// A sequence diagram: the calls of clients, their messages to a server, and the faults in between.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/output/sheet/placement.hpp"

namespace lockmark::report {

enum class step_kind : std::uint8_t { request, from_server, call, fault };

struct sequence_step {
  std::int64_t ms = 0;
  std::string client{};
  step_kind kind = step_kind::call;
  std::string text{};
  std::string reply{};  // to a request
  std::uint32_t repeats = 1;
  bool is_proof = false;
};

// HTML draws every step. The other media list every fault, every proof, and the two steps before
// and after each. Steps from the start and the end fill the list up to `usual_steps`.
struct sheet_sequence {
  std::vector<sequence_step> steps{};
  std::size_t usual_steps = no_limit;
  std::size_t indent = 0;  // on a terminal
};

struct sequence_row {
  const sequence_step* step = nullptr;  // null: the row stands for `hidden` steps
  std::size_t hidden = 0;
};
std::vector<sequence_row> listed_steps(const sheet_sequence& sequence);

// The listed steps as text. Faults and proofs are wrapped, and other steps are cut at `width`.
std::vector<std::string> sequence_lines(const sheet_sequence& sequence, std::size_t width);

}  // namespace lockmark::report
