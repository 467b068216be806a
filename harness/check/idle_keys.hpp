// Finds the keys whose state the checks can discard. A key with an attempt or a hold in progress is
// never among them, so the exclusion check stays exact.
#pragma once

#include <algorithm>
#include <unordered_map>
#include <vector>

#include "harness/check/history.hpp"

namespace lockmark::check {

class idle_keys {
 public:
  // A sweep is due whenever this many keys have been added.
  explicit idle_keys(std::size_t sweep_every)
      : sweep_every_(sweep_every), next_sweep_(sweep_every) {}

  void see(const event& e) {
    usage& key = keys_[e.key];
    key.recent = true;
    if (e.kind == event_kind::began) {
      ++key.open;
    } else if (e.kind == event_kind::released || e.kind == event_kind::died ||
               e.kind == event_kind::ended || e.kind == event_kind::committed) {
      key.open = std::max(key.open - 1, 0);
    }
  }

  bool sweep_is_due() const { return keys_.size() > next_sweep_; }

  // Offers each key that has been idle since the previous sweep to `discard`, which returns whether
  // it has discarded the key's state.
  template <class Discard>
  void sweep(Discard discard) {
    for (auto at = keys_.begin(); at != keys_.end();) {
      const bool is_idle = !std::exchange(at->second.recent, false) && at->second.open == 0;
      at = is_idle && discard(at->first) ? keys_.erase(at) : std::next(at);
    }
    next_sweep_ = keys_.size() + sweep_every_;
  }

 private:
  struct usage {
    int open = 0;  // attempts and holds
    bool recent = false;
  };

  std::unordered_map<std::uint32_t, usage> keys_;
  std::size_t sweep_every_;
  std::size_t next_sweep_;
};

}  // namespace lockmark::check
