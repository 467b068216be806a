// How the writes of a job with a resource ended.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/base/stats/censored.hpp"
#include "harness/base/stats/histogram.hpp"
#include "harness/measure/error_counts.hpp"
#include "harness/measure/pacer.hpp"

namespace lockmark::run {

// Every granted attempt ends as one of these.
enum class write_ending : std::uint8_t {
  committed,
  sold_out,
  rejected,   // by the fence, or by the server because of a conflict
  timed_out,  // waiting for a connection or for the row
  stopped,    // by a careful holder
  failed,     // with an error, and certainly not committed
  in_doubt,
};

inline constexpr std::array<std::string_view, 7> write_ending_names{
    "committed", "sold_out", "rejected", "timed_out", "stopped", "failed", "in_doubt"};

struct write_tally {
  std::array<std::uint64_t, write_ending_names.size()> counts{};

  void count(write_ending e) { ++counts.at(static_cast<std::size_t>(e)); }
  std::uint64_t operator[](write_ending e) const { return counts.at(static_cast<std::size_t>(e)); }
  // "Sold out" is a correct reply.
  std::uint64_t successful() const {
    return (*this)[write_ending::committed] + (*this)[write_ending::sold_out];
  }
  std::uint64_t unsuccessful() const {
    return std::reduce(counts.begin(), counts.end()) - successful();
  }
  void merge(const write_tally& other) {
    std::ranges::transform(counts, other.counts, counts.begin(), std::plus{});
  }
};

struct finished_write {
  finished_attempt whole;  // `granted` means successful
  bool is_commit = false;
};

struct write_totals {
  // Of counted attempts. The times and retries leave out those that found their row sold out.
  write_tally endings;
  std::vector<finished_write> finished;  // only in an interval of a job with stages
  std::optional<stats::histogram>
      operation;                 // from the intended start to the end of a committed one
  stats::failed_times failed{};  // the same for the other granted ones
  std::uint64_t retries = 0;
  std::optional<stats::histogram> calls;  // the time of each to read, write and commit
  std::int64_t pool_wait_ns = 0;          // the part of that time without a connection

  // Of the commits that were acknowledged during the window.
  std::uint64_t commits = 0;
  std::int64_t last_commit_ns = 0;

  // Of all attempts, for the comparison with the database.
  std::uint64_t acknowledged_rows = 0;
  std::uint64_t doubtful_rows = 0;
  error_counts conflicts;  // the server's errors for statements that lost to another transaction

  stats::histogram& operation_times() { return operation ? *operation : operation.emplace(); }
  stats::histogram& call_times() { return calls ? *calls : calls.emplace(); }

  void merge(const write_totals& other) {
    endings.merge(other.endings);
    finished.insert(finished.end(), other.finished.begin(), other.finished.end());
    if (other.operation) operation_times().merge(*other.operation);
    failed.merge(other.failed);
    retries += other.retries;
    if (other.calls) call_times().merge(*other.calls);
    pool_wait_ns += other.pool_wait_ns;
    commits += other.commits;
    last_commit_ns = std::max(last_commit_ns, other.last_commit_ns);
    acknowledged_rows += other.acknowledged_rows;
    doubtful_rows += other.doubtful_rows;
    conflicts.merge(other.conflicts);
  }
};

}  // namespace lockmark::run
