#include "harness/job/trace/spool.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

namespace lockmark::trace {

spool_reader::spool_reader(const std::string& path)
    : file_(open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
  if (file_.get() < 0) fail_temporary_file("open");
  rows_ = static_cast<std::uint64_t>(lseek(file_.get(), 0, SEEK_END)) / sizeof(spool_record);
  origin_ns_ = read_records<spool_record>(file_.get(), 0, 1).front().time_ns;
}

request spool_reader::at(std::uint64_t row) {
  if (row < block_start_ || row >= block_start_ + block_.size()) {
    block_start_ = row - (row % block_records);
    block_ = read_records<spool_record>(file_.get(), block_start_,
                                        std::min(block_records, rows_ - block_start_));
  }
  const spool_record& record = block_[row - block_start_];
  request r{.at = duration{record.time_ns - origin_ns_}, .key = record.key, .hold = {}};
  if (record.hold_us != spool_record::no_hold) r.hold = std::chrono::microseconds{record.hold_us};
  return r;
}

std::uint64_t spool_reader::first_at_or_after(duration time) {
  std::uint64_t low = 0;
  for (std::uint64_t high = rows_; low < high;) {
    const std::uint64_t middle = low + ((high - low) / 2);
    if (at(middle).at < time) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

row_range spool_reader::range(duration from, duration to) {
  const duration span = at(rows_ - 1).at;
  const duration gap = span / static_cast<std::int64_t>(std::max<std::uint64_t>(rows_ - 1, 1));
  const duration end = span + std::max<duration>(gap, std::chrono::milliseconds{1});
  const duration until = to == duration{} ? end : std::min(to, end);
  if (from >= until) return {};
  const std::uint64_t first = first_at_or_after(from);
  return {.first = first,
          .rows = first_at_or_after(until) - first,
          .start = from,
          .length = until - from};
}

row_range busiest_period(const std::string& spool, duration length) {
  spool_reader tail(spool);
  spool_reader head(spool);
  const row_range all = tail.range({}, {});
  if (length >= all.length) return all;
  duration best_start{};
  std::uint64_t most = 0;
  std::uint64_t end = 0;
  for (std::uint64_t first = 0; first < all.rows && end < all.rows; ++first) {
    const duration start = tail.at(first).at;
    while (end < all.rows && head.at(end).at < start + length) ++end;
    if (end - first <= most) continue;
    most = end - first;
    best_start = std::min(start, all.length - length);
  }
  return tail.range(best_start, best_start + length);
}

}  // namespace lockmark::trace
