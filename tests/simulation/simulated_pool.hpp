// The real workers, each in a simulated process that can be paused and killed.
#pragma once

#include <deque>

#include "harness/engine/load/worker_pool.hpp"
#include "harness/engine/participants/deaths.hpp"
#include "harness/measure/check/cut_history.hpp"
#include "tests/simulation/scheduler.hpp"

namespace lockmark::simulation {

class simulated_pool final : public run::worker_pool {
 public:
  simulated_pool(scheduler& time, const run::worker_setup& setup, std::uint32_t workers);

  void start() override;
  std::exception_ptr failure() override;
  bool all_ready() override;
  bool all_quiet() override;
  void go(time_point start) override;
  void stop() override { tell_all(&run::worker::stop); }
  void hurry() override { tell_all(&run::worker::hurry); }
  void close() override { tell_all(&run::worker::close); }
  task<bool> join(loop& controller, duration patience) override;
  std::vector<run::pool_member*> members() override;
  void fetch() override;
  const check::guard* guard() const override { return guard_; }
  void tell(run::result& r) const override;

  std::optional<std::uint32_t> holder() const;
  void set_paused(std::uint32_t participant, bool is_paused);
  // The pool must never be destroyed afterwards, because the worker's tasks do not end.
  void kill(std::uint32_t participant);
  bool has_deaths() const { return !deaths_.empty(); }

 private:
  struct member final : run::pool_member {
    member(process& its, const run::worker_setup& setup, run::share part);

    check::journal& journal() override { return forwarded; }
    run::recorder& recorder() override { return work.recorder(); }
    const run::gauges& gauges() const override { return levels; }
    traffic sent() const override { return work.sent(); }
    bool gone() const override { return in.is_dead; }

    run::gauges levels;
    run::worker work;
    process& in;
    scope life;
    check::cut_history history;
    check::journal forwarded;
  };

  void tell_all(const std::function<void(run::worker&)>& order);

  scheduler& time_;
  const check::guard* guard_;
  std::deque<member> members_;
  std::vector<run::death> deaths_;
};

}  // namespace lockmark::simulation
