// The progress of a run on stderr: one line in place on a terminal, a plain line a second into a
// pipe or onto a dumb terminal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "harness/analysis/live.hpp"
#include "harness/base/time/clock.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {

class progress_display {
 public:
  // `what` begins every line: "redis/lua contended". Quiet shows nothing at all.
  progress_display(std::string what, bool quiet);
  ~progress_display();  // leaves a clean line behind
  progress_display(const progress_display&) = delete;
  progress_display& operator=(const progress_display&) = delete;

  // The activity before the run, such as "starting servers".
  void announce(std::string_view activity);
  void show(const run::progress& p);
  // Erases the line, so that other output can follow.
  void clear();

 private:
  void draw(const std::string& line);

  std::string what_;
  bool quiet_;
  screen screen_;
  bool drawn_ = false;
  time_point next_line_;
};

// The progress of a series of runs: one bar on a terminal, or lines in a log.
class series_progress {
 public:
  series_progress(const std::string& command, bool quiet);

  void set_runs_in_all(std::uint64_t runs) { runs_in_all_ = runs; }
  // `was_measured` is false for a run that was resumed or skipped, and so took no time.
  void count_run(bool was_measured);

  // "run 12 of 90"
  std::string position() const;
  // `fraction` is the completed part of the current run.
  void show(const std::string& activity, double fraction = 0);
  // Prints the line only in a log.
  void log(const std::string& line) const;
  // Erases the bar, so that other output can follow.
  void clear() { display_.clear(); }

 private:
  progress_display display_;
  bool is_log_;
  time_point began_ = real_clock{}.now();
  std::uint64_t runs_in_all_ = 0;
  std::uint64_t runs_done_ = 0;
  std::uint64_t runs_measured_ = 0;
};

// "40 s", "3 min" or "2.5 h".
std::string time_left(double s);

// The parts, for tests.

// One line for a terminal of `width` columns. Parts that do not fit are left out, the least
// important first; violations and a silent server never are.
std::string progress_line(const std::string& what, const run::progress& p, std::size_t width,
                          const report::style& look = {});

// One line for a pipe: all figures, and no bar.
std::string progress_log_line(const std::string& what, const run::progress& p);

// A job's name is a file's name, which may contain anything: returns it without characters that a
// terminal would interpret.
std::string printable(std::string_view text);

}  // namespace lockmark::cli
