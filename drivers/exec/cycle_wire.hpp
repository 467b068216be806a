// The requests of planned cycles, and the rules that the reported events must follow. Described in
// docs/reference/adapter-cycles.md.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "harness/api/cycle_session.hpp"

namespace lockmark::exec {

// The name of a key in requests. Null for an adapter of version 1.
using key_namer = std::function<std::string(std::uint32_t key)>;

// Times on the wire count from `epoch`, which must be a whole number of milliseconds.
std::string plan_line(std::uint64_t id, const cycle_plan& plan, time_point epoch);

struct cycle_format {
  bool is_open = false;
  time_point epoch{};
  key_namer name_of{};
};

std::string cycles_line(std::uint64_t id, std::span<const planned_cycle> cycles, cycle_order order,
                        const cycle_format& format);

class cycle_rules {
 public:
  cycle_rules(std::uint32_t clients, bool is_open) : clients_(clients), is_open_(is_open) {}

  void sent(const planned_cycle& cycle, time_point at);

  // What is wrong with the next event of a reply that was read at `read`; empty if nothing is.
  std::string problem_with(const cycle_event& e, time_point read);

  // The same for the reply's `until`, if its request was written at `asked`.
  static std::string problem_with_until(time_point until, time_point asked, time_point read);

 private:
  struct unstarted_cycle {
    std::uint32_t client = 0;
    time_point earliest;
  };

  struct client_state {
    cycle_event::type last = cycle_event::type::released;
    time_point at = time_point::min();
  };

  std::string take_cycle(const cycle_event& e);

  std::vector<client_state> clients_;
  bool is_open_;
  std::unordered_map<std::uint64_t, unstarted_cycle> unstarted_;
};

}  // namespace lockmark::exec
