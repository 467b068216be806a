#include "program/commands/try_output.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/hold_timeline.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::cli {
namespace {

constexpr std::size_t widest_demo = 100;
constexpr const char* try_setting =
    "Clients share a Redis lock with a 2 s lease. Its holder is paused for 2.5 s.";
constexpr const char* try_lesson =
    "A paused holder outlives its lease, so a second client gets the lock. Checking the lease "
    "helps, but only a fencing token stops a write that is already sent.";

struct played_scene {
  const try_scene* scene;
  verdicts::ledger obligations;
  std::string result;  // "NOT HELD, 2 lost updates"
  report::sheet_timeline holders;

  bool is_as_expected() const {
    using enum verdicts::lock_state;
    return lock_state_of(obligations) == (scene->expects_violation ? not_held : held);
  }
};

// The last grant before the pause.
double start_of_paused_hold(const std::vector<report::timeline_lane>& lanes, double pause_ns) {
  double start_ns = 0;
  for (const report::timeline_lane& lane : lanes) {
    for (const report::timeline_span& s : lane.spans) {
      const bool is_earlier_hold = s.kind == report::span_kind::hold && s.from_ns <= pause_ns;
      if (is_earlier_hold) start_ns = std::max(start_ns, s.from_ns);
    }
  }
  return start_ns;
}

// All scenes show the same period around the pause, and name the clients in order of appearance.
report::sheet_timeline holders_around_pause(const report::recorded_run& run) {
  constexpr double length_ns = 3.4e9;  // the lease, and most of the next hold
  constexpr std::size_t clients = 4;
  if (run.faults.empty()) return {};
  std::vector<report::timeline_lane> lanes = report::hold_timeline(run, clients).lanes;
  const double origin_ns = start_of_paused_hold(lanes, 1e9 * run.faults[0].at_s);
  for (report::timeline_lane& lane : lanes) {
    for (report::timeline_span& s : lane.spans) {
      s = {std::max(s.from_ns - origin_ns, 0.0), std::min(s.to_ns - origin_ns, length_ns), s.kind};
    }
    std::erase_if(lane.spans, [](const auto& s) { return s.from_ns >= s.to_ns; });
  }
  std::erase_if(lanes, [](const auto& lane) { return lane.spans.empty(); });
  std::ranges::stable_sort(lanes, {}, [](const report::timeline_lane& lane) {
    return std::pair(lane.spans[0].kind != report::span_kind::fault, lane.spans[0].from_ns);
  });
  char letter = 'A';
  for (report::timeline_lane& lane : lanes) {
    const bool is_pause = lane.spans[0].kind == report::span_kind::fault;
    lane.name = is_pause ? "A paused" : fmt::format("client {}", letter++);
  }
  return {"", std::move(lanes)};
}

played_scene scene_of_run(const try_scene& scene, const report::recorded_run& run) {
  const verdicts::ledger found = verdicts::under_faults(verdicts::ledger_of_run(run));
  std::string result(name_of(lock_state_of(found)));
  const auto lost = run.safety.guard.lost_updates;
  if (lost > 0) result += ", " + counted(lost, "lost update");
  return {&scene, found, result, holders_around_pause(run)};
}

// Draws all scenes as one timeline, so that they share the lane of the pause and the axis.
std::vector<std::string> scenes_on_one_axis(const std::vector<played_scene>& played,
                                            std::size_t width, const report::style& look) {
  report::sheet_timeline all;
  std::map<std::size_t, std::vector<std::string>> headings;  // by the lane that they precede
  for (const played_scene& p : played) {
    std::vector<report::timeline_lane> lanes = p.holders.lanes;
    if (has_span(p.holders, report::span_kind::fault)) {
      if (all.lanes.empty()) all.lanes.push_back(lanes.front());
      lanes.erase(lanes.begin());
    }
    const report::tone shade = report::tone_of_lock(verdicts::conclude(p.obligations));
    headings[all.lanes.size()].push_back(
        fmt::format("{}: {}", p.scene->title, look.paint(p.result, shade)));
    all.lanes.insert(all.lanes.end(), lanes.begin(), lanes.end());
  }
  for (report::timeline_lane& lane : all.lanes) lane.name.insert(0, "   ");
  const std::string picture = report::timeline_text(all, width, look);
  std::vector<std::string> lines = headings[0];
  std::size_t lane = 0;
  for (const std::string_view line : lockmark::split(picture, '\n')) {
    lines.emplace_back(line);
    lines.append_range(headings[++lane]);
  }
  return lines;
}

void fill_try(const std::vector<played_scene>& played, const std::string& next_command,
              report::sheet& to) {
  to.title = "How a Redis lock ends up with two holders";
  to.most_columns = widest_demo;
  to.add_section().add(
      {.text = fmt::format("{} Garbage collection or a VM migration can cause such a pause.",
                           try_setting),
       .brief = try_setting});
  to.add_section("", false, report::medium::summary)
      .add_figure({std::bind_front(scenes_on_one_axis, played)});
  for (const played_scene& p : played) {
    report::sheet_section& section = to.add_section(p.scene->title, false, report::medium::full);
    section.add_timeline({p.result, p.holders.lanes});
    if (p.is_as_expected()) section.add({p.scene->explanation});
  }
  if (!to.verdict.is_green()) return;
  const bool is_usual = std::ranges::all_of(played, &played_scene::is_as_expected);
  report::sheet_section& answer = to.add_section();
  answer.add({is_usual ? try_lesson
                       : "This is not the usual result. A busy machine can shift the pause."});
  answer.add({.text = "Test your own server:", .command = next_command});
}

}  // namespace

const std::vector<try_scene>& try_scenes() {
  static const std::vector<try_scene> scenes{
      {"1. Acquire with SET NX PX, release with DEL",
       {"lock=redis/set_nx_px", "options.release=del"},
       true,
       "The lease expired during the pause, so B acquired the lock. When A resumed, its DEL "
       "removed B's key, which let a third client in."},
      {"2. Check the owner before releasing",
       {"lock=redis/lua"},
       true,
       "A Lua script now deletes the key only if the client still owns it. However, A still "
       "works as if it held the lock after its lease has expired."},
      {"3. Also check the lease before using the resource",
       {"lock=redis/lua", "holder=careful"},
       false,
       "A now stops using the resource when its lease expires. Only one client held the lock at a "
       "time."}};
  return scenes;
}

report::output try_output(const std::vector<report::recorded_run>& runs,
                          const std::string& next_command) {
  report::output demo;
  std::vector<played_scene> played;
  for (const report::recorded_run& run : runs) {
    played.push_back(scene_of_run(try_scenes().at(played.size()), run));
    if (const report::row r = report::row_of(run); r.fell_short || !r.complete) {
      demo.obligations.leave_open(verdicts::kind::completed,
                                  r.reasons.empty() ? message("") : r.reasons.front());
    } else {
      demo.obligations.prove(verdicts::kind::completed, 1);
    }
  }
  demo.fill = [=](report::sheet& to) { fill_try(played, next_command, to); };
  return demo;
}

}  // namespace lockmark::cli
