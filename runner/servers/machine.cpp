#include "runner/servers/machine.hpp"

#include "harness/engine/run/run_job.hpp"
#include "runner/jobs/run_names.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {
namespace {

class real_machine final : public machine {
 public:
  time_point now() const override { return clock_.now(); }
  std::string next_run_id() override { return new_run_id(); }
  resolved_target reach(const std::string& target, const faults::fault_needs& needs) override {
    return resolve_target(target, needs);
  }
  run::result measure(const run::setup& s) override { return run::run_job(s, clock_); }
  bool starts_processes() const override { return true; }

 private:
  real_clock clock_;
};

}  // namespace

machine& this_machine() {
  static real_machine only;
  return only;
}

}  // namespace lockmark::cli
