// Chooses the events of a trace that a short report shows.
#include <algorithm>

#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

std::vector<bool> events_to_show(const std::vector<trace_event>& events, std::size_t usual_events) {
  constexpr std::size_t context = 2;
  const std::size_t size = events.size();
  std::vector<bool> is_shown(size);
  std::size_t count = 0;
  const auto show = [&is_shown, &count](std::size_t n) {
    if (!is_shown[n]) ++count;
    is_shown[n] = true;
  };
  for (std::size_t n = 0; n < size; ++n) {
    const bool is_needed =
        n == 0 || n + 1 == size || events[n].is_proof || events[n].kind == event_kind::intervention;
    if (!is_needed) continue;
    for (std::size_t k = n - std::min(n, context); k < size && k <= n + context; ++k) show(k);
  }
  for (std::size_t n = 0; n < size && count < usual_events; ++n) {
    show(n % 2 == 0 ? n / 2 : size - 1 - n / 2);
  }
  return is_shown;
}

}  // namespace

std::vector<trace_row> shortened_trace(const std::vector<trace_event>& events,
                                       std::size_t usual_events) {
  const std::vector<bool> is_shown = events_to_show(events, usual_events);
  std::vector<trace_row> rows;
  for (std::size_t n = 0; n < events.size();) {
    std::size_t hidden = 0;
    while (!is_shown[n + hidden]) ++hidden;  // the last event is always shown
    // A row that hides one event saves no space.
    rows.push_back(hidden > 1 ? trace_row{nullptr, hidden} : trace_row{&events[n]});
    n += std::max<std::size_t>(hidden, 1);
  }
  return rows;
}

}  // namespace lockmark::audit
