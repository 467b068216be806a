// A trace as a temporary file of fixed-size records in order of time. Workers replay this file, so
// they parse no text while they generate load.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/time/clock.hpp"
#include "harness/base/unique_fd.hpp"
#include "harness/job/trace/key_census.hpp"
#include "harness/job/trace/record_file.hpp"

namespace lockmark::trace {

struct spool_record {
  static constexpr std::uint32_t no_hold = UINT32_MAX;

  std::int64_t time_ns = 0;
  std::uint32_t key = 0;
  std::uint32_t hold_us = no_hold;
};

using spool_writer = record_file<spool_record>;

struct request {
  duration at{};  // since the first request
  std::uint32_t key = 0;
  std::optional<duration> hold;
};

struct row_range {
  std::uint64_t first = 0;
  std::uint64_t rows = 0;
  duration start{};
  duration length{};

  double per_second() const {
    return static_cast<double>(rows) / std::chrono::duration<double>(length).count();
  }
};

// All methods throw usage_error if the file cannot be read.
class spool_reader {
 public:
  // REQUIRES: the spool has at least one record.
  explicit spool_reader(const std::string& path);

  request at(std::uint64_t row);

  // The requests from `from` up to `to`, or to the end if `to` is zero. The trace ends one average
  // gap after its last request.
  row_range range(duration from, duration to);

 private:
  std::uint64_t first_at_or_after(duration time);

  unique_fd file_;
  std::uint64_t rows_ = 0;
  std::int64_t origin_ns_ = 0;
  std::uint64_t block_start_ = 0;
  std::vector<spool_record> block_;
};

// The period of this length with the most requests, or the whole trace if that is shorter.
row_range busiest_period(const std::string& spool, duration length);

}  // namespace lockmark::trace
