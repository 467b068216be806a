// Draws what each attempt does: its operation, its keys and its hold time.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/api/plan.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/pace/schedule.hpp"

namespace lockmark::pace {

// One for each worker.
class attempt_mix {
 public:
  attempt_mix(const config::job& job, share mine);

  // `client` counts over the whole run. Replaces `keys` with all keys of the attempt, in the order
  // in which it takes them; the plan does not refer to them yet.
  plan draw(stats::random_source& from, std::uint32_t client, std::vector<std::uint32_t>& keys);

  // What draw() gives this arrival of an open loop, without using up a unique key.
  attempt_class class_of(std::uint64_t arrival);

  bool is_mixed() const { return is_mixed_; }
  bool has_roles() const { return read_share_ > 0 && read_share_ < 1; }

 private:
  struct choice {
    config::operation what;
    config::key_sampler sampler;
    double shares_up_to = 1;  // including its own
    plan fixed;
  };

  const choice& draw_operation(stats::random_source& from) const;
  std::uint32_t draw_key(const choice& c, stats::random_source& from, std::uint32_t client);
  void draw_further_keys(const choice& c, stats::random_source& from,
                         std::vector<std::uint32_t>& keys);

  const share mine_;
  const std::uint64_t seed_;
  const double read_share_;
  const bool is_mixed_;
  std::vector<choice> choices_;
  std::uint64_t unique_keys_ = 0;  // used so far
};

}  // namespace lockmark::pace
