#include "harness/job/trace/recording.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <optional>
#include <vector>

#include "harness/job/trace/description.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/trace/pairing.hpp"
#include "harness/job/trace/rows.hpp"
#include "harness/job/trace/spool.hpp"
#include "harness/job/trace/time_sorter.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

// A histogram whose buckets also have sums, so that the median of equal holds is exact.
class hold_tally {
 public:
  void add(std::uint32_t us) {
    const auto shift = static_cast<unsigned>(std::bit_width(us >> (precision_bits + 1)));
    bucket& b = buckets_[(shift << precision_bits) + (us >> shift)];
    ++b.count;
    b.sum_us += us;
    ++all_.count;
    all_.sum_us += us;
  }

  std::uint64_t count() const { return all_.count; }

  void describe(summary& trace) const {
    if (all_.count == 0) return;
    trace.mean_hold = all_.mean();
    trace.median_hold = (at_rank((all_.count - 1) / 2) + at_rank(all_.count / 2)) / 2;
  }

 private:
  static constexpr unsigned precision_bits = 10;

  struct bucket {
    std::uint64_t count = 0;
    double sum_us = 0;

    duration mean() const {
      return duration{std::llround(1e3 * sum_us / static_cast<double>(count))};
    }
  };

  duration at_rank(std::uint64_t rank) const {
    for (const bucket& b : buckets_) {
      if (rank < b.count) return b.mean();
      rank -= b.count;
    }
    return {};
  }

  std::vector<bucket> buckets_ = std::vector<bucket>((33 - precision_bits) << precision_bits);
  bucket all_;
};

// Collects rows of any kind, and writes the requests to a spool.
class request_collector {
 public:
  request_collector(reading& file, spool_writer& spool)
      : file_(&file), spool_(&spool), requests_(file.lines, spool), sorter_(file.lines, events_) {}

  void add(const row& r) {
    if (r.kind == row_kind::request) {
      holds_are_differences_ = holds_are_differences_ || r.hold_is_difference;
      return requests_.add(count(r.time_ns, key_census::hash_of(r.key), r.key, r.hold), r.line);
    }
    const lock_event event = lock_event::of(r);
    const bool is_attempt =
        r.kind == row_kind::attempt || r.kind == row_kind::grant || r.kind == row_kind::refusal;
    if (is_attempt || r.kind == row_kind::acquire) names_.add(event.key, r.key);
    has_events_ = holds_are_differences_ = true;
    has_attempts_ = has_attempts_ || is_attempt;
    sorter_.add(event, r.line);
  }

  void finish(summary& trace) {
    if (has_events_) {
      sorter_.finish();
      const request_sink store = [this](std::int64_t time_ns, std::uint64_t key,
                                        std::optional<duration> hold) {
        spool_->append(count(time_ns, key, names_.name_of(key), hold));
      };
      (has_attempts_ ? pair_attempts : pair_acquires)(events_, *file_, store);
    }
    requests_.finish();
    trace.rows = rows_;
    keys_.describe(trace);
    holds_.describe(trace);
    if (file_->given.ignores(role::hold)) trace.read_as.hold.clear();
    if (holds_.count() == rows_ || trace.read_as.hold.empty()) return;
    trace.read_as.warnings.push_back(
        fmt::format("the job's hold time is used for {} without a {}",
                    counted(rows_ - holds_.count(), has_events_ ? "acquire" : "row"),
                    has_events_ ? "release" : "hold time"));
  }

  bool holds_are_differences() const { return holds_are_differences_; }

 private:
  spool_record count(std::int64_t time_ns, std::size_t key, std::string_view name,
                     std::optional<duration> hold) {
    spool_record record{.time_ns = time_ns, .key = keys_.add(key, name)};
    ++rows_;
    if (!hold || file_->given.ignores(role::hold)) return record;
    record.hold_us =
        static_cast<std::uint32_t>(std::chrono::round<std::chrono::microseconds>(*hold).count());
    holds_.add(record.hold_us);
    return record;
  }

  reading* file_;
  spool_writer* spool_;
  time_sorter<spool_record> requests_;
  record_file<lock_event> events_;
  time_sorter<lock_event> sorter_;
  key_census names_;  // of the events, which also include retries and failures
  key_census keys_;
  hold_tally holds_;
  std::uint64_t rows_ = 0;
  bool has_events_ = false;
  bool has_attempts_ = false;
  bool holds_are_differences_ = false;
};

// Requests whose timestamps were rounded are spread, so that they are not replayed as bursts.
struct time_grid {
  std::optional<duration> unit;  // of which every time is a multiple, from 1 ms to 1 min
  std::uint64_t rows = 0;
  std::uint64_t distinct_times = 0;

  // Whether so many rows share a time that the rounding would change the load.
  bool causes_bursts() const {
    if (!unit) return false;
    return *unit >= std::chrono::milliseconds{100} ? rows > distinct_times
                                                   : rows >= 2 * distinct_times;
  }
};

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

// Gives the requests of each timestamp equal gaps within `unit`, or until the next timestamp if
// that comes first. Their order stays the same.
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

// The difference of two rounded times says little about a hold that is shorter than their unit.
void check_hold_resolution(const reading& file, const summary& trace, duration unit) {
  if (unit < std::chrono::milliseconds{100} || trace.median_hold != duration{}) return;
  mapping without_holds = file.given;
  without_holds.columns[role::hold].emplace();
  file.lines.fail(
      file.shape.first_line,
      fmt::format("the times have a resolution of {}, so most hold times would be zero; "
                  "export finer times, or use the job's hold time (--hold)",
                  config::print_duration(unit)),
      print_mapping(without_holds));
}

void warn_of_absurd_rate(summary& trace) {
  constexpr double most_per_s = 1e7;
  const double span_s = std::chrono::duration<double>(trace.span).count();
  if (span_s <= 0 || static_cast<double>(trace.rows - 1) <= most_per_s * span_s) return;
  trace.read_as.warnings.push_back(
      fmt::format("{} within {} are more than 10 million per second; check the unit of the times",
                  counted(trace.rows, "request"), config::print_duration(trace.span)));
}

}  // namespace

recording::recording(line_reader lines, const mapping& columns) {
  reading file{.lines = lines, .given = columns, .read_as = summary_.read_as};
  request_collector requests(file, spool_);
  read_rows(file, [&](const row& r) {
    requests.add(r);
    lines.note_request();
  });
  requests.finish(summary_);
  if (summary_.rows == 0) {
    const std::string skipped = describe_skipped(summary_.read_as);
    lines.fail(
        std::max<std::uint64_t>(lines.number(), 1),
        fmt::format("the file contains no requests{}{}", skipped.empty() ? "" : "; ", skipped));
  }
  const time_grid grid = find_time_grid(spool_);
  if (requests.holds_are_differences() && grid.unit)
    check_hold_resolution(file, summary_, *grid.unit);
  const duration unit =
      columns.spread.value_or(grid.causes_bursts() ? grid.unit.value_or(duration{}) : duration{});
  if (unit > duration{} && grid.distinct_times < grid.rows) {
    spool_ = spread_times(spool_, grid.rows, unit);
    summary_.read_as.warnings.push_back(
        fmt::format("the times have a resolution of {0}, so requests with the same time are spread "
                    "evenly over {0}; to keep the bursts, map spread=none",
                    config::print_duration(unit)));
  }
  summary_.span = spool_reader(spool_path()).at(summary_.rows - 1).at;
  warn_of_absurd_rate(summary_);
}

}  // namespace lockmark::trace
