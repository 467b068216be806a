// What dead clients may still have on one key: permits, a read lock, or places in its queue.
//
// Nobody reports when the server drops these claims, so they count until a grant shows that they
// are gone. A permit is gone when the live holders leave no room for it, and a read lock when a
// writer gets the key. The places are gone when a client that came after the death gets the key.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "harness/measure/waits/profile.hpp"

namespace lockmark::waits {

class dead_claims {
 public:
  // `permits`: how many writers may hold the key at once.
  explicit dead_claims(std::uint32_t permits) : permits_(permits) {}

  void holder_died(bool was_reader) {
    if (was_reader) {
      has_reader_ = true;
    } else {
      ++dead_permits_;
    }
  }

  void waiter_died(std::int64_t at_ns) {
    ++places_;
    last_death_ns_ = at_ns;
  }

  // `holders` includes this client, which has waited since `began_ns`.
  void granted(std::int64_t began_ns, bool is_reader, std::uint32_t holders) {
    // The dead waiters may have received permits or read locks on the way.
    if (places_ > 0 && began_ns > last_death_ns_) {
      dead_permits_ += std::exchange(places_, 0);
      has_reader_ = true;
    }
    dead_permits_ = std::min(dead_permits_, permits_ - std::min(holders, permits_));
    has_reader_ = has_reader_ && is_reader;
  }

  bool empty() const { return dead_permits_ == 0 && places_ == 0 && !has_reader_; }

  // The claim that can keep out the waiters while live clients use `taken` permits, and not all.
  std::optional<claim> blocker(std::uint32_t taken, bool writer_waits) const {
    if (dead_permits_ >= permits_ - taken || (has_reader_ && writer_waits)) return claim::permit;
    return places_ > 0 ? std::optional(claim::place) : std::nullopt;
  }

 private:
  std::uint32_t permits_;
  std::uint32_t dead_permits_ = 0;
  std::uint32_t places_ = 0;
  bool has_reader_ = false;
  std::int64_t last_death_ns_ = 0;  // of a waiter
};

}  // namespace lockmark::waits
