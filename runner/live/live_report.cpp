#include "runner/live/live_report.hpp"

#include <fmt/core.h>
#include <pthread.h>
#include <sched.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "harness/base/files.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/base/url_text.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::cli {
namespace {

constexpr duration shortest_pause = std::chrono::seconds{2};
constexpr duration longest_pause = std::chrono::seconds{20};
// A large report is written less often, so that it takes a small part of one core.
constexpr int pause_per_write = 20;

}  // namespace

live_report::live_report(std::string command) : latest_{{std::move(command)}} {}

void live_report::start(std::filesystem::path file, std::function<void()> on_written) {
  on_written_ = std::move(on_written);
  file_ = std::move(file);
  writer_ = std::thread([this] { write_until_stopped(); });
}

void live_report::show_results(report::output so_far) {
  auto next = std::make_shared<const report::output>(std::move(so_far));
  const std::lock_guard guard(mutex_);
  latest_.so_far.swap(next);
}

void live_report::show_run(std::filesystem::path run_folder, std::string title) {
  const std::lock_guard guard(mutex_);
  latest_.run_folder = std::move(run_folder);
  latest_.status.run_title = std::move(title);
}

void live_report::show_activity(std::string line, std::uint64_t violations) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock) return;
  latest_.status.activity = std::move(line);
  latest_.status.violations = violations;
}

void live_report::stop() {
  if (!writer_.joinable()) return;
  {
    const std::lock_guard guard(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_one();
  // On a busy machine, this speeds up a write in progress. It fails without privileges.
  const sched_param normal{};
  pthread_setschedparam(writer_.native_handle(), SCHED_OTHER, &normal);
  writer_.join();
}

void live_report::stop_with_error(const std::string& error) {
  if (!writer_.joinable()) return;
  stop();
  latest_.status.error = error;
  write(latest_);
}

void live_report::write_until_stopped() {
  const sched_param idle{};
  pthread_setschedparam(pthread_self(), SCHED_IDLE, &idle);
  const real_clock clock;
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    content now = latest_;
    lock.unlock();
    const std::int64_t cpu_before_ns = thread_cpu_ns();
    write(std::move(now));
    const duration cost{thread_cpu_ns() - cpu_before_ns};
    const duration pause = std::clamp(pause_per_write * cost, shortest_pause, longest_pause);
    lock.lock();
    wake_.wait_until(lock, clock.now() + pause, [this] { return is_stopping_; });
  }
}

void live_report::write(content now) {
  try {
    if (now.so_far != rendered_results_) {
      results_page_ = report::page_of(report::filled_sheet(*now.so_far, report::medium::html));
      rendered_results_ = now.so_far;
    }
    timeline_.read_more();
    // The previous run stays on the page until the next one has something to show.
    if (now.run_folder != timeline_.folder()) {
      report::html::growing_timeline next(now.run_folder);
      next.read_more();
      if (!next.stretches().empty()) {
        timeline_ = std::move(next);
        timeline_title_ = now.status.run_title;
      }
    }
    if (!timeline_title_.empty()) now.status.run_title = timeline_title_;
    now.status.wall_ns = wall_time_ns();
    write_whole_file(file_, live_page(now.status, results_page_, timeline_.stretches()));
    on_written_();
  } catch (const std::exception&) {
    return;  // saving the final report meets the same problem and reports it
  }
}

std::string file_url(const std::filesystem::path& file) {
  std::error_code no_working_directory;
  const std::filesystem::path whole = std::filesystem::absolute(file, no_working_directory);
  return "file://" + percent_encoded(whole.string(), "/-._~");
}

}  // namespace lockmark::cli
