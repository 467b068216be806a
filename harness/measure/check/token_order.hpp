// Fencing tokens must grow with every grant of a key; otherwise the resource cannot tell old from
// new.
//
// Clients that hold a key at once may learn of their grants in any order, whatever the server's
// was. So where several may hold, a token need only exceed those that were known when its request
// began. And where the clocks of two holders differ, a grant is only known to be later than another
// if it is later by more than that.
//
// A client whose release was not confirmed may still own the lock on the server. If it acquires the
// key again and gets the same token, that is the old grant and not a stale one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "harness/measure/check/client_map.hpp"
#include "harness/measure/check/clock_errors.hpp"
#include "harness/measure/check/history.hpp"

namespace lockmark::check {

class token_order {
 public:
  // Above this, keys share entries, and a key is compared with its previous grant only if no other
  // key has used the entry in between.
  static constexpr std::size_t max_remembered_keys = 1U << 17U;

  // `holders`: how many clients may hold a key at once; 0: any number. `clocks`: theirs; null: they
  // share one.
  token_order(std::size_t keys, const shared_clients& clients, std::uint32_t holders,
              const clock_errors* clocks = nullptr)
      : last_(std::min(keys, max_remembered_keys)),
        known_(clients),
        is_exclusive_(holders == 1),
        clocks_(clocks) {}

  void began(const event& e) {
    if (!is_exclusive_) known_[e.client] = last_of(e.key);
  }

  // Tokens begin at 1. A key whose grants carry none (0) has no order to check: a user's lock
  // client may or may not have tokens.
  void granted(const event& e) {
    seen& last = last_of(e.key);
    const seen& before = is_exclusive_ ? last : known_[e.client];
    if (e.token == 0 && before.token == 0) return;
    if (e.token <= before.token && is_later(e, before) && !resumes_own_grant(e)) ++stale_;
    if (e.token > last.token) last = {e.token, e.at_ns, e.client, e.key};
  }

  // `token`: of the grant that the client tried to release.
  void release_unconfirmed(const event& e, std::uint64_t token) {
    if (token != 0) unreleased_[{e.key, e.client}] = token;
  }

  // Grants whose token was too low.
  std::uint64_t stale() const { return stale_; }

 private:
  // The grant with the highest token so far.
  struct seen {
    std::uint64_t token = 0;
    std::int64_t at_ns = 0;
    std::uint32_t client = 0;
    std::uint32_t key = 0;
  };

  seen& last_of(std::uint32_t key) {
    seen& entry = last_[key % max_remembered_keys];
    if (entry.key != key) entry = {.key = key};
    return entry;
  }

  bool resumes_own_grant(const event& e) const {
    const auto own = unreleased_.find({e.key, e.client});
    if (own == unreleased_.end() || own->second != e.token) return false;
    const seen& last = last_[e.key % max_remembered_keys];
    return !is_exclusive_ || (last.token == e.token && last.client == e.client);
  }

  bool is_later(const event& e, const seen& s) const {
    const std::int64_t error_ns = error_between(clocks_, e.client, s.client, e.at_ns);
    return error_ns == 0 || e.at_ns - s.at_ns > error_ns;
  }

  std::vector<seen> last_;  // by key
  client_map<seen> known_;  // when the client's request began
  bool is_exclusive_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t> unreleased_;  // by key, client
  const clock_errors* clocks_;
  std::uint64_t stale_ = 0;
};

}  // namespace lockmark::check
