// Rewrites the HTML report of a running command every few seconds.
//
// All reading, rendering and writing happens on a thread that the kernel runs only when a core
// would otherwise be idle. The other threads just hand over pointers and short texts.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "harness/output/html/live_page.hpp"
#include "harness/output/output.hpp"

namespace lockmark::cli {

class live_report {
 public:
  explicit live_report(std::string command);
  ~live_report() { stop(); }
  live_report(const live_report&) = delete;
  live_report& operator=(const live_report&) = delete;

  // Starts writing the file, and calls `on_written` after each write, on the writer's thread. The
  // other setters may be called before or after this.
  void start(std::filesystem::path file, std::function<void()> on_written);
  // Empty before start().
  const std::filesystem::path& file() const { return file_; }

  void show_results(report::output so_far);
  void show_run(std::filesystem::path run_folder, std::string title);
  // Never waits: the update is skipped if the writer is just taking its copy.
  void show_activity(std::string line, std::uint64_t violations = 0);

  // After this, the file is not written again. Has no effect unless the writer is running.
  void stop();
  // The same, but leaves a page that shows the error and no longer reloads.
  void stop_with_error(const std::string& error);

 private:
  struct content {
    report::html::live_status status;
    std::shared_ptr<const report::output> so_far{};
    std::filesystem::path run_folder{};
  };

  void write_until_stopped();
  void write(content now);

  std::filesystem::path file_;
  std::function<void()> on_written_;
  std::mutex mutex_;
  std::condition_variable wake_;
  content latest_;
  bool is_stopping_ = false;
  std::thread writer_;

  // Only write() uses these.
  std::shared_ptr<const report::output> rendered_results_;
  report::html_page results_page_;
  report::html::growing_timeline timeline_;
  std::string timeline_title_;
};

// "file:///data/my%20runs/report.html"
std::string file_url(const std::filesystem::path& file);

}  // namespace lockmark::cli
