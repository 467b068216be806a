// A database for the rows of a job that writes. A write locks its row until the commit, and a read
// sees the last committed value. writes.py explains the settings.
#pragma once

#include <map>

#include "tests/simulation/model_server.hpp"

namespace lockmark::simulation {

class model_rows final : public driver {
 public:
  model_rows(scheduler& time, json settings, std::uint64_t stock, std::uint32_t seed)
      : time_(time), settings_(std::move(settings)), stock_(stock), random_(seed, 4) {}

  task<description> prepare(loop&, time_point) override { co_return description{}; }
  task<void> wipe(loop&, time_point) override { co_return; }
  task<server_counters> counters(loop&, time_point) override { co_return server_counters{}; }
  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override;
  task<stock_totals> count_stock(loop& l, time_point by) override;

  // Every commit with a write, with its time since `start`.
  json record(time_point start) const;

 private:
  class connections;

  struct row {
    std::uint64_t sold = 0;
    std::uint64_t sold_before = 0;  // the last commit
    std::uint64_t commits = 0;
    std::uint64_t token = 0;
    const process* locked_by = nullptr;
  };

  void end_transaction(const std::map<std::uint32_t, row>& changes, bool is_stored,
                       bool is_acknowledged);
  bool strikes(const char* defect) { return random_.uniform01() < settings_.value(defect, 0.0); }

  scheduler& time_;
  const json settings_;
  const std::uint64_t stock_;
  stats::random_source random_;
  std::map<std::uint32_t, row> rows_;
  time_point free_at_{};
  bool is_counted_ = false;
  std::vector<std::pair<time_point, json>> commits_;
};

}  // namespace lockmark::simulation
