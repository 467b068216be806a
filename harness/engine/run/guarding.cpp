#include "harness/engine/run/guarding.hpp"

#include <fmt/core.h>

namespace lockmark::run {

void check_guard(const config::job& job, const lock_kind& lock, std::uint32_t holders) {
  if (job.writes() && holders != 1)
    throw usage_error("resource.write: needs a lock with one holder at a time, but {} allows more",
                      lock.name);
  if (job.guard == config::guard_kind::none) return;
  if (lock.has.has(feature::optimistic)) {
    throw usage_error(
        "guard: register cannot be used with {}, because an optimistic lock is never held",
        lock.name);
  }
  if (job.read_share > 0) {
    throw usage_error(
        "guard: register cannot be used with read_share, because every holder must write to the "
        "register");
  }
  if (holders == 1) return;
  const std::string admitted = holders == 0 ? "any number" : fmt::format("{}", holders);
  throw usage_error("guard: register needs a lock with one holder at a time, but {} allows {}",
                    lock.name, admitted);
}

own_guard::own_guard(const config::job& job, const lock_kind& lock, std::uint32_t holders)
    : registers_(job.guard == config::guard_kind::none ? 0 : job.key_count()) {
  check_guard(job, lock, holders);
  if (!registers_.empty()) guard_.emplace(registers_, lock.has.has(feature::fencing_token));
}

}  // namespace lockmark::run
