// The database rows that holders update in a job with `resource.write`.
//
// Each key has a row with two counters. The client computes `sold` as one more than it has read,
// and the same statement makes the server increment `commits`. They stay equal unless a write
// overwrites another, so their difference is the number of lost updates. This holds even for
// commits that are in doubt, and for those of clients that died.
#pragma once

#include <cstdint>
#include <stdexcept>

#include "harness/api/outcome.hpp"
#include "harness/base/async/task.hpp"

namespace lockmark {

struct request;

// Sums over all rows.
struct stock_totals {
  std::uint64_t commits = 0;
  std::uint64_t sold = 0;
  std::uint64_t oversold = 0;  // commits beyond a row's stock
  bool failed_over = false;    // another server has become the primary since prepare()
};

// A client's first call opens its transaction, and a call that is not done rolls it back. The calls
// follow the rules of driver.hpp. `conflict` means that the row or the server rejected the call.
//
// A lock with its own rows has already read them, and commits with its release. It needs only
// read() and write().
class row_session {
 public:
  virtual ~row_session() = default;

  // Returns `sold`.
  virtual task<outcome<std::uint64_t>> read(const request& r) = 0;
  // Unless `token` is 0, it must be the one that claimed the row last.
  virtual task<outcome<nothing>> write(const request& r, std::uint64_t sold,
                                       std::uint64_t token) = 0;
  // Stores a fencing token, which must be higher than the row's. Without this step, a stale holder
  // could write between the read and the write of its successor.
  virtual task<outcome<nothing>> claim(const request& /*r*/, std::uint64_t /*token*/) {
    throw std::logic_error("claim() was called on the rows of a lock");
  }
  virtual task<outcome<nothing>> commit(const request& /*r*/) {
    throw std::logic_error("commit() was called on the rows of a lock");
  }
};

// Where a lock finds the rows.
enum class row_place : std::uint8_t {
  second_target,
  own_table,
  only_rows,  // the same, for a strategy that is nothing without its write
};

}  // namespace lockmark
