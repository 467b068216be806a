#include "harness/output/run/hold_timeline.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "harness/base/strings.hpp"

namespace lockmark::report {
namespace {

struct client_hold {
  std::uint64_t client = 0;
  double from_ns = 0;
  double to_ns = 0;
};

struct key_history {
  std::uint64_t key = 0;
  std::vector<client_hold> holds{};
  std::vector<timeline_span> overlaps{};
};

key_history history_of_log(const stored::hold_columns& log) {
  key_history history{.key = log.key};
  const std::size_t holds =
      std::min({log.client.size(), log.granted_ns.size(), log.release_sent_ns.size()});
  for (std::size_t i = 0; i < holds; ++i)
    history.holds.push_back({log.client[i], log.granted_ns[i], log.release_sent_ns[i]});
  for (const auto& both : log.overlaps) history.overlaps.push_back({both.from_ns, both.to_ns});
  return history;
}

key_history history_of_example(const stored::violation& v) {
  key_history history{.key = v.key};
  for (const auto& h : {v.first, v.second})
    history.holds.push_back({h.client, h.granted_ns, h.release_sent_ns});
  const double from_ns = v.second.granted_ns;
  history.overlaps.push_back({from_ns, from_ns + static_cast<double>(v.overlap_ns)});
  return history;
}

key_history history_to_draw(const stored::safety_section& safety) {
  key_history history;
  for (const stored::hold_columns& log : safety.holds) {
    if (history.holds.empty() || log.which == "violation") history = history_of_log(log);
  }
  for (const stored::violation& example : safety.examples) {
    if (history.overlaps.empty() && example.certain) history = history_of_example(example);
  }
  std::ranges::stable_sort(history.holds, {}, &client_hold::from_ns);
  return history;
}

timeline_lane& lane_named(const std::string& name, std::vector<timeline_lane>& lanes) {
  const auto found = std::ranges::find(lanes, name, &timeline_lane::name);
  return found != lanes.end() ? *found : lanes.emplace_back(timeline_lane{name});
}

std::string holder_name(std::uint64_t client, std::uint64_t per_instance) {
  if (per_instance <= 1) return fmt::format("instance {}", client);
  return fmt::format("instance {} client {}", client / per_instance, client % per_instance);
}

std::vector<timeline_lane> holder_lanes(const key_history& history, std::uint64_t per_instance) {
  std::vector<timeline_lane> lanes;
  for (const client_hold& hold : history.holds) {
    timeline_lane& lane = lane_named(holder_name(hold.client, per_instance), lanes);
    lane.spans.push_back({hold.from_ns, hold.to_ns});
    for (const timeline_span& overlap : history.overlaps) {
      const timeline_span both{std::max(hold.from_ns, overlap.from_ns),
                               std::min(hold.to_ns, overlap.to_ns), span_kind::overlap};
      if (both.from_ns < both.to_ns) lane.spans.push_back(both);
    }
  }
  return lanes;
}

double first_overlap_ns(const timeline_lane& lane) {
  const auto found = std::ranges::find(lane.spans, span_kind::overlap, &timeline_span::kind);
  return found == lane.spans.end() ? std::numeric_limits<double>::max() : found->from_ns;
}

void combine_last_lanes(std::vector<timeline_lane>& lanes, std::size_t most) {
  if (lanes.size() <= most) return;
  std::ranges::stable_sort(lanes, {}, first_overlap_ns);
  timeline_lane rest{counted(lanes.size() - most + 1, "other client")};
  for (; lanes.size() >= most; lanes.pop_back()) {
    rest.spans.insert(rest.spans.end(), lanes.back().spans.begin(), lanes.back().spans.end());
  }
  lanes.push_back(std::move(rest));
}

// "holder paused" for pause_holder.
std::string fault_lane_name(std::string kind) {
  std::ranges::replace(kind, '_', ' ');
  std::string_view target = kind;
  if (take_prefix(target, "pause ")) return fmt::format("{} paused", target);
  if (take_prefix(target, "kill ")) return fmt::format("{} killed", target);
  return kind;
}

// A fault may extend the picture, but only so far that the holds stay readable.
std::vector<timeline_lane> fault_lanes(const stored::run_record& run, const key_history& history) {
  const double first_ns = history.holds.front().from_ns;
  const double last_ns = std::ranges::max(history.holds, {}, &client_hold::to_ns).to_ns;
  const double margin_ns = 2 * (last_ns - first_ns);
  std::vector<timeline_lane> lanes;
  for (const stored::fault& fault : run.faults) {
    const double from_ns = 1e9 * fault.at_s;
    const double to_ns = from_ns + 1e9 * fault.for_s;
    if (from_ns > last_ns || to_ns < first_ns - margin_ns) continue;
    lane_named(fault_lane_name(fault.kind), lanes)
        .spans.push_back(
            {std::max(from_ns, first_ns - margin_ns), std::min(to_ns, last_ns), span_kind::fault});
  }
  return lanes;
}

}  // namespace

sheet_timeline hold_timeline(const stored::run_record& run, std::size_t most_holders) {
  const key_history history = history_to_draw(run.safety);
  if (history.holds.empty()) return {};
  std::vector<timeline_lane> holders = holder_lanes(history, run.run.clients_per_instance);
  combine_last_lanes(holders, std::max<std::size_t>(most_holders, 1));
  sheet_timeline timeline{"", fault_lanes(run, history)};
  timeline.lanes.insert(timeline.lanes.end(), holders.begin(), holders.end());
  timeline.title = has_span(timeline, span_kind::overlap)
                       ? fmt::format("Holders of key {} around the first violation", history.key)
                       : fmt::format("The first measured holds of key {}", history.key);
  return timeline;
}

bool has_span(const sheet_timeline& timeline, span_kind kind) {
  return std::ranges::any_of(timeline.lanes, [kind](const timeline_lane& lane) {
    return std::ranges::count(lane.spans, kind, &timeline_span::kind) > 0;
  });
}

}  // namespace lockmark::report
