// Seeded random choices along each dimension of a sequence, limited to what the lock supports.
#pragma once

#include <cstdint>
#include <random>
#include <vector>

#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

// The same seed gives the same choices on every platform. Make one choice per statement, because
// compilers evaluate arguments in different orders.
class choices {
 public:
  choices(const subject& s, std::uint64_t seed) : about_(s), random_(seed) {}

  const subject& about() const { return about_; }

  // The standard distributions differ between libraries.
  std::size_t below(std::size_t count) { return random_() % count; }
  bool one_in(std::size_t count) { return below(count) == 0; }
  template <class T>
  T among(const std::vector<T>& all) {
    return all.at(below(all.size()));
  }

  pace timing();
  side mode();
  // Time between two steps: a short one, or once per sequence one that is longer than a lease.
  step gap(const sequence& in);
  // Any call that the client can make next.
  step call(std::uint8_t client);
  // A fault's kind, length, repetitions and request, among the first `requests` of its step. With
  // no requests, it strikes before the step. REQUIRES: the lock has a proxy.
  fault fault_for(pace timing, std::size_t requests);

 private:
  const subject& about_;
  std::mt19937_64 random_;
};

// Whether the fault stays in force while later steps run.
constexpr bool spans_steps(fault_kind what) {
  return outlasts_lease(what) || what == fault_kind::race || what == fault_kind::cache_miss ||
         what == fault_kind::latency;
}

}  // namespace lockmark::audit
