#include "harness/trace/recording.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <vector>

#include "harness/config/quantity.hpp"
#include "harness/trace/rows.hpp"

namespace lockmark::trace {
namespace {

constexpr std::uint64_t rows_per_progress = 50'000;

// Sorts rows within a sliding window. The first full window decides the direction.
class window_sorter {
 public:
  window_sorter(const line_reader& lines, spool_writer& out) : lines_(&lines), out_(&out) {}

  void add(const spool_record& record, std::uint64_t line) {
    window_.push_back({.record = record, .line = line});
    if (!is_heap_ && window_.size() <= recording::sort_window) return;
    if (is_heap_) {
      std::ranges::push_heap(window_, leaves_later{descending_});
    } else {
      descending_ = record.time_ns < window_.front().record.time_ns;
      std::ranges::make_heap(window_, leaves_later{descending_});
      is_heap_ = true;
    }
    emit();
  }

  void finish() {
    if (!is_heap_) std::ranges::make_heap(window_, leaves_later{descending_});
    while (!window_.empty()) emit();
    out_->finish(descending_);
  }

 private:
  struct entry {
    spool_record record;
    std::uint64_t line = 0;
  };

  struct leaves_later {
    bool descending;
    bool operator()(const entry& a, const entry& b) const {
      if (a.record.time_ns == b.record.time_ns) return a.line > b.line;
      return (a.record.time_ns > b.record.time_ns) != descending;
    }
  };

  void emit() {
    std::ranges::pop_heap(window_, leaves_later{descending_});
    const entry next = window_.back();
    window_.pop_back();
    if (first_.line == 0) first_ = last_ = next;
    if (leaves_later{descending_}(last_, next) && next.record.time_ns != last_.record.time_ns) {
      lines_->fail(next.line, fmt::format("time: the row is out of order by more than {} rows "
                                          "(compare line {}); sort the file by time",
                                          recording::sort_window, last_.line));
    }
    if (std::chrono::abs(duration{next.record.time_ns - first_.record.time_ns}) >
        config::longest_duration) {
      lines_->fail(next.line, fmt::format("time: is more than a year from the time in line {}; "
                                          "check that both have the same unit",
                                          first_.line));
    }
    last_ = next;
    out_->append(next.record);
  }

  const line_reader* lines_;
  spool_writer* out_;
  std::vector<entry> window_;
  bool is_heap_ = false;
  bool descending_ = false;
  entry first_;
  entry last_;
};

}  // namespace

recording::recording(line_reader lines, const std::function<void(std::uint64_t)>& on_progress) {
  window_sorter sorter(lines, spool_);
  key_census keys;
  double hold_sum_ns = 0;
  double holds = 0;
  read_rows(lines, [&](const row& r) {
    spool_record record{.time_ns = r.time_ns, .key = keys.add(r.key)};
    if (r.hold) {
      record.hold_us = static_cast<std::uint32_t>(
          std::chrono::round<std::chrono::microseconds>(*r.hold).count());
      hold_sum_ns += static_cast<double>(r.hold->count());
      ++holds;
    }
    sorter.add(record, r.line);
    if (++summary_.rows % rows_per_progress == 0 && on_progress) on_progress(summary_.rows);
  });
  if (summary_.rows == 0)
    lines.fail(std::max<std::uint64_t>(lines.number(), 1), "the file contains no requests");
  sorter.finish();
  keys.describe(summary_);
  summary_.span = spool_reader(spool_path()).at(summary_.rows - 1).at;
  if (holds > 0) summary_.mean_hold = duration{static_cast<std::int64_t>(hold_sum_ns / holds)};
}

}  // namespace lockmark::trace
