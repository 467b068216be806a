// Injects a job's faults into the model server and the simulated participants.
#pragma once

#include "harness/job/faults/injector.hpp"
#include "tests/simulation/model_server.hpp"
#include "tests/simulation/simulated_pool.hpp"

namespace lockmark::simulation {

class model_faults final : public faults::injector {
 public:
  model_faults(model_server& server, simulated_pool& pool) : server_(server), pool_(pool) {}

  void check(const faults::fault_plan& plan) const override;
  task<bool> awaited(loop&, faults::fault_plan, time_point) override { co_return false; }
  task<faults::active_fault> begin(loop& l, faults::fault_plan plan) override;
  task<void> end(loop& l, faults::fault_plan plan, faults::active_fault which) override;
  task<void> end_all(loop&) override { co_return; }

  json record(time_point window) const;

 private:
  struct injected {
    faults::fault_plan plan;
    faults::active_fault hit;
    time_point ended;
  };

  model_server& server_;
  simulated_pool& pool_;
  std::vector<injected> all_;
};

}  // namespace lockmark::simulation
