// The progress of a series of runs on standard error: one bar on a terminal, or lines in a log.
#pragma once

#include <cstdint>
#include <string>

#include "runner/console/progress.hpp"

namespace lockmark::cli {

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

}  // namespace lockmark::cli
