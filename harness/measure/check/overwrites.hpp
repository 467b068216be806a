// Finds out why updates of a guarded row were lost. The database counts how many were.
//
// Each holder stores one more than it has read, so a commit that stores no more than an earlier one
// has overwritten it. The order of events then shows why the holder missed that commit:
//
//   two holders     the holds of the two overlapped, perhaps because a lease had ended
//   stale read      the earlier commit was acknowledged before this holder's grant
//   early release   it was not, although its client had released the lock
//
// Acknowledgements can arrive out of order, and commits in doubt have no event. The counts are
// therefore evidence of a cause, and not numbers of lost updates.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_map.hpp"

namespace lockmark::check {

struct overwrite_counts {
  std::uint64_t ended_lease = 0;
  std::uint64_t two_holders = 0;  // without an ended lease
  std::uint64_t stale_read = 0;
  std::uint64_t early_release = 0;
  // Commits that were still unacknowledged when the lock went to another client.
  std::uint64_t exposed = 0;
  std::uint64_t overlaps = 0;  // of holds, whether or not both holders wrote
};

class overwrites {
 public:
  explicit overwrites(const shared_keys& keys) : rows_(keys) {}

  // Takes every event of a checked key, in order of time.
  void see(const event& e);
  void forget(std::uint32_t key) { rows_.erase(key); }
  const overwrite_counts& counts() const { return counts_; }

 private:
  struct writer {
    std::uint32_t client = 0;
    std::uint64_t value_at_grant = 0;
    std::int64_t granted_ns = 0;
    std::int64_t until_ns = INT64_MAX;  // its release or its commit, whichever is first
    bool has_successor = false;
    bool lost_lease = false;
  };
  struct row {
    std::uint64_t value = 0;   // by the acknowledged commits
    writer last;               // who stored it
    std::vector<writer> open;  // from the grant to the commit
  };

  void granted(row& r, const event& e);
  void committed(row& r, const writer& w, std::uint64_t value);

  key_map<row> rows_;
  overwrite_counts counts_;
};

}  // namespace lockmark::check
