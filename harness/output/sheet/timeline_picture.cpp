// Draws a timeline of holders, for HTML or with characters.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include "harness/base/lists.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

struct span_style {
  char symbol;
  const char* css_class;
  const char* meaning;
  tone shade;
};

constexpr std::array span_styles{span_style{'=', "hold", "holds the lock", tone::plain},
                                 span_style{'~', "fault", "fault", tone::doubtful},
                                 span_style{'X', "both", "two holders", tone::bad}};

const span_style& style_of_span(span_kind kind) {
  return span_styles.at(static_cast<std::size_t>(kind));
}

// The lanes with their spans in drawing order, and the period that they cover.
struct drawable_timeline {
  explicit drawable_timeline(const sheet_timeline& timeline) : lanes(timeline.lanes) {
    for (timeline_lane& lane : lanes) {
      std::erase_if(lane.spans, [](const timeline_span& s) {
        return !(s.from_ns > -farthest_ns && s.from_ns <= s.to_ns && s.to_ns < farthest_ns);
      });
      std::ranges::stable_sort(lane.spans, {}, &timeline_span::kind);
      for (const timeline_span& s : lane.spans) {
        first_ns = std::min(first_ns, s.from_ns);
        last_ns = std::max(last_ns, s.to_ns);
        kinds.insert(s.kind);
      }
    }
  }

  double position(double ns) const { return (ns - first_ns) / std::max(last_ns - first_ns, 1.0); }
  std::string label(double ns) const {
    return ns == first_ns ? "0" : duration_text(std::llround(ns - first_ns));
  }

  static constexpr double farthest_ns = 1e18;  // a saved result may contain any number
  std::vector<timeline_lane> lanes;
  std::set<span_kind> kinds;
  double first_ns = farthest_ns;
  double last_ns = -farthest_ns;
};

std::string lane_symbols(const drawable_timeline& all, const timeline_lane& lane,
                         std::size_t columns) {
  const auto column = [&](double ns) {
    return static_cast<std::size_t>(std::lround(all.position(ns) * static_cast<double>(columns)));
  };
  std::string symbols(columns, ' ');
  for (const timeline_span& s : lane.spans) {
    // A span ends before its last column, so that a hand-off does not look like an overlap.
    const std::size_t first = std::min(column(s.from_ns), columns - 1);
    const std::size_t count = std::max<std::size_t>(column(s.to_ns) - first, 1);
    symbols.replace(first, count, count, style_of_span(s.kind).symbol);
  }
  return symbols.substr(0, symbols.find_last_not_of(' ') + 1);
}

std::string painted_symbols(std::string_view symbols, const style& look) {
  std::string painted;
  while (!symbols.empty()) {
    const std::string_view same = symbols.substr(0, symbols.find_first_not_of(symbols.front()));
    const auto* const found = std::ranges::find(span_styles, same.front(), &span_style::symbol);
    painted += look.paint(same, found == span_styles.end() ? tone::plain : found->shade);
    symbols.remove_prefix(same.size());
  }
  return painted;
}

}  // namespace

json timeline_drawing(const sheet_timeline& timeline) {
  const drawable_timeline all(timeline);
  if (all.kinds.empty()) return nullptr;
  json data{{"title", timeline.title},
            {"middle", all.label((all.first_ns + all.last_ns) / 2)},
            {"end", all.label(all.last_ns)}};
  for (const timeline_lane& lane : all.lanes) {
    json spans = json::array();
    for (const timeline_span& s : lane.spans) {
      const double left = all.position(s.from_ns);
      spans.push_back({{"kind", style_of_span(s.kind).css_class},
                       {"left", fmt::format("{:.3f}%", 100 * left)},
                       {"width", fmt::format("{:.3f}%", 100 * (all.position(s.to_ns) - left))},
                       {"period", all.label(s.from_ns) + " to " + all.label(s.to_ns)}});
    }
    data["lanes"].push_back({{"name", lane.name}, {"spans", std::move(spans)}});
  }
  for (const span_kind kind : all.kinds) {
    const span_style& s = style_of_span(kind);
    data["legend"].push_back({{"kind", s.css_class}, {"meaning", s.meaning}});
  }
  return data;
}

std::string timeline_text(const sheet_timeline& timeline, std::size_t width, const style& look) {
  drawable_timeline all(timeline);
  if (all.kinds.empty()) return "";
  width = std::clamp<std::size_t>(width, 20, 100);
  std::size_t margin = 0;
  for (timeline_lane& lane : all.lanes) {
    lane.name = std::string(leading_columns(terminal_text(lane.name), width / 3));
    margin = std::max(margin, display_width(lane.name) + 2);
  }
  const std::size_t columns = width - margin - 1;
  std::string text;
  for (const timeline_lane& lane : all.lanes) {
    text += lane.name + std::string(margin - display_width(lane.name), ' ');
    text += painted_symbols(lane_symbols(all, lane, columns), look) + '\n';
  }
  const auto meaning = [](span_kind kind) {
    return fmt::format("{} {}", style_of_span(kind).symbol, style_of_span(kind).meaning);
  };
  const std::string legend = "(" + joined(all.kinds, meaning) + ")";
  const std::string end = all.label(all.last_ns);
  const std::size_t room = columns - std::min(columns, end.size() + 1);
  return text + fmt::format("{:{}}0{:^{}}{}\n", "", margin, legend.size() + 2 <= room ? legend : "",
                            room, end);
}

}  // namespace lockmark::report
