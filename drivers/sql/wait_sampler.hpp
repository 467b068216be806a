// Samples what a run's statements wait for inside an SQL server.
//
// By Little's law, the mean number of sessions in a state is the time that they spend in it per
// second. The server does the counting, so no SQL text of another client leaves it.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <span>

#include "drivers/sql/text.hpp"
#include "harness/api/server_work.hpp"

namespace lockmark::sql {

struct wait_state {
  std::string_view start;  // of the state's name on the server
  work_kind kind;
  std::string_view name;
};

// The number of the run's sessions in each state. Nothing if the server did not tell.
using wait_sample = std::optional<variables>;

inline constexpr duration wait_sample_timeout = std::chrono::seconds{2};

// Implements driver::sample_waits().
inline task<server_counters> sample_states(loop& l, std::span<const wait_state> known,
                                           std::function<task<wait_sample>()> take,
                                           driver::sample_pause pause) {
  // No round number, so that it does not keep step with the load.
  constexpr duration usual_pause = std::chrono::microseconds{37'313};
  constexpr int pause_per_query_time = 20;  // limits the cost to the server
  constexpr std::uint64_t fewest_hits = 3;
  std::map<std::pair<work_kind, std::string_view>, std::pair<std::uint64_t, std::uint64_t>> seen;
  std::uint64_t samples = 0;
  duration fastest = wait_sample_timeout;
  for (bool goes_on = true; goes_on;) {
    const time_point began = l.now();
    const wait_sample states = co_await take();
    if (!states) break;
    ++samples;
    for (const auto& state : *states) {
      const auto is_it = [&state](const wait_state& w) { return state.first.starts_with(w.start); };
      const auto found = std::ranges::find_if(known, is_it);
      if (found == known.end()) continue;
      auto& [hits, sessions] = seen[{found->kind, found->name}];
      ++hits;
      sessions += whole_number(state.second).value_or(0);
    }
    fastest = std::min(fastest, l.now() - began);
    // The first query of a session also loads its catalog.
    goes_on = co_await pause(samples == 1 ? usual_pause
                                          : std::max(usual_pause, pause_per_query_time * fastest));
  }
  server_counters found;
  for (const auto& [what, counts] : seen) {
    if (counts.first < fewest_hits) continue;
    report_work(found,
                {.kind = what.first,
                 .effect = work_effect::sampled_wait,
                 .name = std::string(what.second),
                 .total_us = 1'000'000 * counts.second / std::max<std::uint64_t>(1, samples)});
  }
  co_return found;
}

}  // namespace lockmark::sql
