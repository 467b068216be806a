#include "runner/console/progress.hpp"

#include <fmt/core.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <vector>

#include "harness/base/utf8.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using report::tone;

// A single recent failure does not make a server silent.
constexpr double silent_after_s = 1;

// The parts of a line, chosen to fit the width.
struct form {
  int bar = 20;       // columns between its brackets; 0: none
  int quantiles = 2;  // p50 and p99, p99 only, none
  bool remaining = true;
  bool in_flight = true;
  bool success = true;
  bool rate = true;
  bool elapsed = true;
};

// From the longest to the shortest.
constexpr form line_forms[] = {
    {},
    {.bar = 10},
    {.bar = 10, .in_flight = false},
    {.bar = 10, .quantiles = 1, .in_flight = false},
    {.bar = 0, .quantiles = 1, .in_flight = false},
    {.bar = 0, .quantiles = 0, .in_flight = false},
    {.bar = 0, .quantiles = 0, .in_flight = false, .success = false},
    {.bar = 0, .quantiles = 0, .remaining = false, .in_flight = false, .success = false},
    {.bar = 0,
     .quantiles = 0,
     .remaining = false,
     .in_flight = false,
     .success = false,
     .rate = false,
     .elapsed = false},
};

struct piece {
  std::string text;
  tone shade = tone::plain;
  bool joined = false;  // no blanks before it
};
using pieces = std::vector<piece>;

const char* name_of(run::phase p) {
  switch (p) {
    case run::phase::opening: return "connecting";
    case run::phase::warming_up: return "warming up";
    case run::phase::measuring: return "measuring";
    case run::phase::draining: return "draining";
    case run::phase::probing: return "probing for a stuck lock";
    case run::phase::cleaning: return "cleaning up";
    case run::phase::loading: return "loading rows";
  }
  return "";
}

// "#####" and "....."; the first is the completed part.
void add_bar(pieces& l, double fraction, int width) {
  const int full = std::clamp(static_cast<int>(fraction * width), 0, width);
  const std::string done(static_cast<std::size_t>(full), '#');
  l.push_back({fmt::format("[{}", done), tone::good});
  const std::string empty(static_cast<std::size_t>(width - full), '.');
  l.push_back({fmt::format("{}]", empty), tone::plain, true});
}

std::string quantiles_text(const run::progress& p, const form& f) {
  const auto shown = [](const stats::quantile_ns& t) {
    return report::time_text(report::time_value{t.value_ns, t.censored, t.refused});
  };
  const std::string p99 = fmt::format("p99 {}", shown(p.response_p99));
  if (f.quantiles == 1) return p99;
  return fmt::format("p50 {} {}", shown(p.response_p50), p99);
}

pieces measuring(const run::progress& p, const form& f) {
  pieces l;
  if (f.bar > 0) add_bar(l, p.fraction, f.bar);
  const auto add = [&l](std::string text) { l.push_back({std::move(text)}); };
  add(fmt::format("{:3.0f} %", std::floor(100 * p.fraction)));
  if (f.remaining) add(fmt::format("{} left", time_left(p.remaining_s)));
  if (f.rate) add(fmt::format("{}/s", report::rate_text(p.tps)));
  if (f.success && p.has_point) add(fmt::format("{} ok", report::share_text(p.success_rate)));
  if (f.quantiles > 0 && p.has_point && p.response_p99.value_ns > 0) add(quantiles_text(p, f));
  if (f.in_flight) add(fmt::format("{} in flight", p.in_flight));
  return l;
}

pieces other_phase(const run::progress& p, const form& f) {
  pieces l{piece{name_of(p.now), tone::doubtful}};
  const bool loaded = p.now == run::phase::warming_up || p.now == run::phase::draining;
  if (p.now == run::phase::opening && p.clients > 1) {
    l.push_back({fmt::format("{} of {} clients", p.connected, p.clients)});
  }
  if (p.now == run::phase::loading) {
    if (f.bar > 0) add_bar(l, p.fraction, f.bar);
    l.push_back({fmt::format("{:3.0f} %", std::floor(100 * p.fraction))});
  }
  if (f.elapsed && p.elapsed_s >= 1) l.push_back({time_left(p.elapsed_s)});
  if (f.rate && p.now == run::phase::warming_up) {
    l.push_back({fmt::format("{}/s", report::rate_text(p.tps))});
  }
  if (f.in_flight && loaded) l.push_back({fmt::format("{} in flight", p.in_flight)});
  return l;
}

void add_alarms(pieces& l, const run::progress& p) {
  if (p.violations > 0) {
    l.push_back(
        {fmt::format("{} VIOLATION{}", p.violations, p.violations > 1 ? "S" : ""), tone::bad});
  }
  if (p.server_silent_s >= silent_after_s) {
    l.push_back({fmt::format("no reply for {:.1f} s", p.server_silent_s), tone::bad});
  }
}

pieces content(const run::progress& p, const form& f) {
  pieces l = p.now == run::phase::measuring ? measuring(p, f) : other_phase(p, f);
  add_alarms(l, p);
  return l;
}

std::size_t columns_of(const pieces& l) {
  std::size_t sum = 0;
  for (const piece& p : l) {
    sum += report::display_width(p.text) + (sum > 0 && !p.joined ? 2 : 0);
  }
  return sum;
}

std::string painted(const pieces& l, std::size_t width, const report::style& look) {
  std::string text;
  std::size_t used = 0;
  for (const piece& p : l) {
    if (used > 0 && !p.joined) {
      if (used + 2 >= width) break;
      text += "  ";
      used += 2;
    }
    const std::string_view part = report::leading_columns(p.text, width - used);
    text += look.paint(part, p.shade);
    used += report::display_width(part);
    if (part.size() < p.text.size()) break;
  }
  return text;
}

// Names are cut to this width before figures are left out.
std::size_t name_share(std::size_t width) {
  constexpr std::size_t narrow = 60, very_narrow = 30;
  return width >= narrow ? width : width >= very_narrow ? 12 : 0;
}

// Unlike fmt::print, this does not throw if the terminal is gone, so the run can still end
// properly.
void print_progress(const std::string& text) {
  std::fputs(text.c_str(), stderr);
  std::fflush(stderr);
}

}  // namespace

std::string time_left(double s) {
  if (s < 120) return fmt::format("{:.0f} s", s);
  if (s < 7200) return fmt::format("{:.0f} min", s / 60);
  return fmt::format("{:.1f} h", s / 3600);
}

std::string progress_line(const std::string& what, const run::progress& p, std::size_t width,
                          const report::style& look) {
  constexpr std::size_t least_of_name = 4;
  const std::size_t name = std::min(report::display_width(what), name_share(width));
  pieces rest;
  for (const form& f : line_forms) {
    rest = content(p, f);
    if (columns_of(rest) + (name > 0 ? name + 2 : 0) <= width) break;
  }
  const std::size_t taken = columns_of(rest) + 2;
  const std::size_t room = taken < width ? width - taken : 0;
  const std::string_view shown = report::leading_columns(what, room);
  if (shown.size() == what.size() || room >= least_of_name) {
    rest.insert(rest.begin(), piece{std::string(shown)});
  }
  return painted(rest, width, look);
}

std::string progress_log_line(const std::string& what, const run::progress& p) {
  const form all{.bar = 0};
  std::string text = what;
  if (p.now == run::phase::measuring) text += fmt::format(" {}", name_of(p.now));
  const char* between = p.now == run::phase::measuring ? "  " : " ";
  for (const piece& part : content(p, all)) {
    text += fmt::format("{}{}", between, part.text);
    between = "  ";
  }
  return text;
}

std::string printable(std::string_view text) {
  std::string clean;
  while (!text.empty()) {
    const utf8_character next = take_character(text);
    clean += next.code && !next.is_printable() ? "?" : next.bytes;
  }
  return clean;
}

progress_display::progress_display(std::string what, bool quiet)
    : what_(printable(what)),
      quiet_(quiet),
      screen_(screen_of(stderr)),
      next_line_(real_clock{}.now() + 1s) {}

progress_display::~progress_display() {
  clear();
}

// The cursor stays at the beginning of the line: if a narrower window has broken the line in two,
// everything from there on is ours to erase.
void progress_display::draw(const std::string& text) {
  constexpr const char* no_wrap = "\033[?7l";
  constexpr const char* wrap = "\033[?7h";
  constexpr const char* erase_rest = "\033[J";
  print_progress(fmt::format("{}{}{}{}\r", no_wrap, text, erase_rest, wrap));
  drawn_ = true;
}

void progress_display::clear() {
  if (drawn_) print_progress("\r\033[J");
  drawn_ = false;
}

void progress_display::announce(std::string_view activity) {
  if (quiet_ || !screen_.in_place) return;
  const pieces l{piece{what_}, piece{std::string(activity), tone::doubtful}};
  draw(painted(l, cli::width_of(stderr) - 1, style_of(screen_)));
}

void progress_display::show(const run::progress& p) {
  if (quiet_) return;
  if (screen_.in_place) {
    // One column stays free: some terminals wrap a line that fills the last one.
    draw(progress_line(what_, p, cli::width_of(stderr) - 1, style_of(screen_)));
    return;
  }
  const time_point now = real_clock{}.now();
  if (now < next_line_) return;
  next_line_ += 1s;
  if (next_line_ <= now) next_line_ = now + 1s;
  print_progress(progress_log_line(what_, p) + "\n");
}

series_progress::series_progress(const std::string& command, bool quiet)
    : display_(command, quiet), is_log_(!quiet && !screen_of(stderr).in_place) {}

void series_progress::count_run(bool was_measured) {
  ++runs_done_;
  if (was_measured) ++runs_measured_;
}

std::string series_progress::position() const {
  return fmt::format("run {} of {}", runs_done_ + 1, std::max(runs_in_all_, runs_done_ + 1));
}

void series_progress::show(const std::string& activity, double fraction) {
  constexpr std::size_t bar_width = 20;
  constexpr std::uint64_t runs_before_estimate = 3;
  const auto all = static_cast<double>(std::max(runs_in_all_, runs_done_ + 1));
  const double done = static_cast<double>(runs_done_) + fraction;
  std::string bar(static_cast<std::size_t>(done / all * bar_width), '#');
  bar.resize(bar_width, '.');
  std::string left;
  if (runs_measured_ >= runs_before_estimate) {
    const std::chrono::duration<double> elapsed = real_clock{}.now() - began_;
    const double each_s = elapsed.count() / (static_cast<double>(runs_measured_) + fraction);
    left = fmt::format("{} left  ", time_left(each_s * (all - done)));
  }
  display_.announce(fmt::format("[{}] {:3.0f} %  {}{}", bar, std::floor(100 * done / all), left,
                                printable(activity)));
}

void series_progress::log(const std::string& line) const {
  if (is_log_) fmt::print(stderr, "{}\n", printable(line));
}

}  // namespace lockmark::cli
