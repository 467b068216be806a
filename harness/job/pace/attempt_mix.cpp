#include "harness/job/pace/attempt_mix.hpp"

#include <algorithm>

namespace lockmark::pace {

attempt_mix::attempt_mix(const config::job& job, share mine)
    : mine_(mine),
      seed_(job.seed),
      read_share_(job.read_share),
      is_mixed_(!job.operations.empty()) {
  double shares = 0;
  for (const config::operation& o : config::operations_of(job)) {
    shares += o.share;
    const plan fixed{.wait = o.wait,
                     .depth = static_cast<std::uint32_t>(job.reentrancy),
                     .operation = static_cast<std::uint8_t>(choices_.size()),
                     .works = job.work != work_pool::none};
    choices_.push_back({o, {o.keys, job.clients_in_all()}, shares, fixed});
  }
}

// Nothing is drawn without need, so that a seed gives a simple job the same attempts in every
// release.
plan attempt_mix::draw(stats::random_source& from, std::uint32_t client,
                       std::vector<std::uint32_t>& keys) {
  const choice& c = choices_.size() == 1 ? choices_.front() : draw_operation(from);
  keys.clear();
  keys.push_back(draw_key(c, from, client));
  if (c.what.keys_per_attempt > 1) draw_further_keys(c, from, keys);
  plan drawn = c.fixed;
  drawn.key = keys.front();
  drawn.hold = c.what.hold.sample(from);
  drawn.shared = read_share_ > 0 && from.uniform01() < read_share_;
  return drawn;
}

attempt_class attempt_mix::class_of(std::uint64_t arrival) {
  stats::random_source from = random_of_arrival(seed_, arrival);
  if (!has_roles()) return draw_operation(from).fixed.class_of();
  const std::uint64_t used = unique_keys_;
  std::vector<std::uint32_t> keys;
  const plan drawn = draw(from, 0, keys);
  unique_keys_ = used;
  return drawn.class_of();
}

const attempt_mix::choice& attempt_mix::draw_operation(stats::random_source& from) const {
  const double drawn = from.uniform01();
  return *std::ranges::upper_bound(choices_.begin(), choices_.end() - 1, drawn, {},
                                   &choice::shares_up_to);
}

inline std::uint32_t attempt_mix::draw_key(const choice& c, stats::random_source& from,
                                           std::uint32_t client) {
  const bool is_unique = c.what.keys.kind == config::key_choice::shape::unique;
  const std::uint64_t key =
      is_unique ? unique_key(unique_keys_++, mine_, c.what.key_count) : c.sampler(from, client);
  return static_cast<std::uint32_t>(c.what.first_key + key);
}

// A key that the attempt already has is drawn again. A very skewed distribution may hardly offer
// another one, so after a few draws the next unused key is taken.
void attempt_mix::draw_further_keys(const choice& c, stats::random_source& from,
                                    std::vector<std::uint32_t>& keys) {
  constexpr int most_draws = 32;
  const config::operation& o = c.what;
  const auto is_used = [&keys](std::uint32_t key) { return std::ranges::count(keys, key) > 0; };
  while (keys.size() < o.keys_per_attempt) {
    std::uint32_t key = draw_key(c, from, 0);
    for (int draws = 1; draws < most_draws && is_used(key); ++draws) key = draw_key(c, from, 0);
    while (is_used(key)) {
      key = static_cast<std::uint32_t>(o.first_key + ((key - o.first_key + 1) % o.key_count));
    }
    keys.push_back(key);
  }
  if (o.key_order == config::key_ordering::sorted) {
    std::ranges::sort(keys);
    return;
  }
  // Hot keys tend to be drawn first.
  for (std::size_t left = keys.size(); left > 1; --left) {
    std::swap(keys[left - 1], keys[from.below(left)]);
  }
}

}  // namespace lockmark::pace
