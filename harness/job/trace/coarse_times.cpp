#include "harness/job/trace/coarse_times.hpp"

#include <algorithm>
#include <array>
#include <numeric>

namespace lockmark::trace {

bool time_grid::causes_bursts() const {
  if (!unit) return false;
  return *unit >= std::chrono::milliseconds{100} ? rows > distinct_times
                                                 : rows >= 2 * distinct_times;
}

time_grid find_time_grid(const spool_writer& spool) {
  using std::chrono::milliseconds;
  time_grid grid;
  std::int64_t divisor = 0;
  std::int64_t last_ns = 0;
  spool.for_each([&](const spool_record& r) {
    if (grid.rows++ > 0 && r.time_ns == last_ns) return;
    ++grid.distinct_times;
    last_ns = r.time_ns;
    if (divisor == 0 || r.time_ns % divisor != 0) divisor = std::gcd(divisor, r.time_ns);
  });
  for (const duration unit :
       std::array<duration, 5>{milliseconds{60'000}, milliseconds{1000}, milliseconds{100},
                               milliseconds{10}, milliseconds{1}}) {
    // One timestamp falls on a full minute by chance.
    if (unit > milliseconds{1000} && grid.distinct_times < 2) continue;
    if (divisor % unit.count() != 0) continue;
    grid.unit = unit;
    break;
  }
  return grid;
}

spool_writer spread_times(const spool_writer& spool, std::uint64_t rows, duration unit) {
  spool_writer spread;
  spool_reader ahead(spool.path());
  std::uint64_t row = 0;
  std::uint64_t first = 0;  // of the rows with this timestamp
  std::uint64_t end = 0;
  double gap_ns = 0;
  spool.for_each([&](spool_record r) {
    if (row == end) {
      const duration at = ahead.at(row).at;
      first = row;
      while (end < rows && ahead.at(end).at == at) ++end;
      const duration room = end < rows ? std::min(unit, ahead.at(end).at - at) : unit;
      gap_ns = static_cast<double>(room.count()) / static_cast<double>(end - first);
    }
    r.time_ns += static_cast<std::int64_t>(gap_ns * static_cast<double>(row++ - first));
    spread.append(r);
  });
  spread.finish(false);
  return spread;
}

}  // namespace lockmark::trace
