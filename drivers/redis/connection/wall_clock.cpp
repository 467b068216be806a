#include "drivers/redis/connection/wall_clock.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace lockmark::redis {
namespace {

constexpr int clock_samples = 3;
constexpr std::int64_t distant_expiry_ms = 8'000'000'000'000;  // in the year 2223

}  // namespace

task<void> wall_clock::set(connection& c, std::string scratch_key, time_point deadline) {
  for (int i = 0; i < clock_samples; ++i) {
    const time_point asked = loop_.now();
    const duration patience = std::min<duration>((deadline - asked) / 2, std::chrono::seconds{3});
    const reply r = co_await c.probe(deadline, patience, "TIME");
    if (r.is(reply::kind::error)) {
      co_await set_from_expiry(c, scratch_key, deadline);
      co_return;
    }
    const auto said = time_of_day(r);
    if (!said) {
      throw no_server(fmt::format("cannot read the clock of {}: it replied to TIME with {}",
                                  c.name(), describe(r)));
    }
    add_sample(asked, *said);
  }
}

// The current time is a key's absolute expiry minus its time to live.
task<void> wall_clock::set_from_expiry(connection& c, std::string key, time_point deadline) {
  reply r = co_await c.demand(deadline, "SET", key, 1, "PX", 60'000);
  if (!r.is(reply::kind::error))
    r = co_await c.demand(deadline, "PEXPIREAT", key, distant_expiry_ms);
  bool readable = r.number == 1;
  for (int i = 0; i < clock_samples && readable; ++i) {
    const time_point asked = loop_.now();
    r = co_await c.demand(deadline, "PTTL", key);
    readable = r.number > 0 && r.number < distant_expiry_ms;
    if (readable) add_sample(asked, std::chrono::milliseconds{distant_expiry_ms - r.number});
  }
  co_await c.demand(deadline, "DEL", key);
  if (readable) co_return;
  throw no_server(
      fmt::format("this lock needs to read the clock of {}: allow TIME, or both PEXPIREAT and PTTL "
                  "(the last reply was {})",
                  c.name(), describe(r)));
}

void wall_clock::add_sample(time_point asked, duration since_1970) {
  const duration taken = loop_.now() - asked;
  if (taken >= quickest_) return;
  quickest_ = taken;
  epoch_ = asked + taken / 2 - since_1970;
}

}  // namespace lockmark::redis
