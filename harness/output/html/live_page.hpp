// The report of a command that is still running: its status, its results so far, and the timeline
// of its current run. The page reloads itself.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "harness/output/html/course.hpp"
#include "harness/output/sheet/shell.hpp"

namespace lockmark::report::html {

// Follows the timeline.jsonl of a run. Each line is read only once, however long the run is.
class growing_timeline {
 public:
  explicit growing_timeline(std::filesystem::path run_folder = {})
      : folder_(std::move(run_folder)) {}

  const std::filesystem::path& folder() const { return folder_; }
  // Reads the complete lines that were added since the last call.
  void read_more();
  const std::vector<stretch>& stretches() const { return stretches_; }

 private:
  std::filesystem::path folder_;
  std::streamoff offset_ = 0;
  std::vector<stretch> stretches_;
};

struct live_status {
  std::string command;           // "table"
  std::string activity{};        // one line
  std::uint64_t violations = 0;  // in the current run
  std::string run_title{};       // of the timeline
  std::int64_t wall_ns = 0;      // now
  std::string error{};           // why the command ended; the page then does not reload
};

// `so_far` may be empty.
std::string live_page(const live_status& status, html_page so_far,
                      const std::vector<stretch>& timeline);

}  // namespace lockmark::report::html
