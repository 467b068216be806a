// Sorts nearly ordered records into a file, in bounded memory.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "harness/job/trace/input.hpp"
#include "harness/job/trace/record_file.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {

// A row may be this many rows away from its place. The newest row may also come first.
inline constexpr std::size_t sort_window = 100'000;

// Sorts by Record::time_ns within a sliding window. The first window decides the direction.
// Records with equal times keep their order, or reverse it if the newest record comes first.
template <class Record>
class time_sorter {
 public:
  // Both arguments must outlive this.
  time_sorter(const line_reader& lines, record_file<Record>& out) : lines_(&lines), out_(&out) {}

  // Throws usage_error if the record is too far from its place.
  void add(const Record& record, std::uint64_t line) {
    window_.push_back({.record = record, .line = line, .number = added_++});
    if (added_ <= sort_window) return;
    if (is_heap_) {
      std::ranges::push_heap(window_, leaves_later{descending_});
    } else {
      make_heap();
    }
    emit();
  }

  void finish() {
    if (!is_heap_ && !window_.empty()) make_heap();
    while (!window_.empty()) emit();
    out_->finish(descending_);
  }

 private:
  struct entry {
    Record record;
    std::uint64_t line = 0;
    std::uint64_t number = 0;
  };

  struct leaves_later {
    bool descending;
    bool operator()(const entry& a, const entry& b) const {
      if (a.record.time_ns == b.record.time_ns) return a.number > b.number;
      return (a.record.time_ns > b.record.time_ns) != descending;
    }
  };

  void make_heap() {
    descending_ = window_.back().record.time_ns < window_.front().record.time_ns;
    std::ranges::make_heap(window_, leaves_later{descending_});
    is_heap_ = true;
  }

  void emit() {
    std::ranges::pop_heap(window_, leaves_later{descending_});
    const entry next = window_.back();
    window_.pop_back();
    if (first_.line == 0) first_ = last_ = next;
    if (leaves_later{descending_}(last_, next) && next.record.time_ns != last_.record.time_ns) {
      lines_->fail(next.line, fmt::format("time: the row is out of order by more than {} rows "
                                          "(compare line {}); sort the file by time",
                                          sort_window, last_.line));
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
  record_file<Record>* out_;
  std::vector<entry> window_;
  std::uint64_t added_ = 0;
  bool is_heap_ = false;
  bool descending_ = false;
  entry first_;
  entry last_;
};

}  // namespace lockmark::trace
