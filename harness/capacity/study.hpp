// All of `lockmark capacity` except making runs: chooses the jobs and draws the conclusions.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/capacity/report.hpp"
#include "harness/config/job.hpp"
#include "harness/measure/pacer.hpp"

namespace lockmark::capacity {

inline constexpr duration usual_probe = std::chrono::seconds{4};
inline constexpr duration usual_budget = std::chrono::minutes{2};

struct settings {
  std::vector<objective> objectives;
  duration probe = usual_probe;  // usual length of a probe
  duration probe_at_most{};      // for rates at which the samples take longer
  duration budget = usual_budget;  // of the search
  duration longest_budget{};       // if the objectives need more attempts than `budget` allows
  bool sizes_clients = true;
  duration cell{};  // length of each run of the sweep; calibration runs take half as long
  std::optional<double> wanted_per_s;  // nothing: the lock's capacity with a margin
  bool sweeps = true;
  std::vector<std::uint64_t> clients;
  std::vector<config::key_choice> keys;  // none: the job's
  std::vector<config::distribution> holds;
  std::uint64_t repeats = 1;
};

// Throws usage_error for what cannot be studied this way: faults, an objective
// beyond the wait timeout.
void check_study(const config::job& job, const std::string& name, const settings& s);

class study {
 public:
  // Makes a run and returns its observation; `title` is for the progress line. May throw to end the
  // study. Each job has a different seed: that of the study's job plus the number of runs made
  // before.
  // A run with a pacer lasts until the pacer ends it.
  using runner = std::function<observation(const config::job& job, const std::string& title,
                                           run::pacer* pacer)>;
  // Called with the report as it grows, so that early findings survive later failures.
  using listener = std::function<void(const findings&)>;

  study(subject what, config::job job, settings s, runner run, listener grown);

  // Throws usage_error if no rate can hold the objectives, or the samples are out of reach.
  void find_rate();
  void sweep();
  void plan();
  const findings& found() const { return found_; }
  findings& found() { return found_; }

 private:
  observation run(config::job job, const std::string& title, run::pacer* pacer = nullptr);
  config::job calibration_job() const;
  observation saturate(double lone_per_s);
  void measure_basics();
  void refuse_what_is_hopeless(const observation& lone) const;
  double budget_s() const;
  void search();
  void conclude(const rate_search& search);
  void compare_with_model();
  std::optional<comparison> compare(const probed& p, double keys) const;
  void sweep_cell(std::uint64_t clients, const config::key_choice& keys,
                  const config::distribution& hold);
  std::optional<comparison> random_arrivals(const config::job& closed, double keys,
                                            const observation& of);
  config::job closed_job() const;

  config::job open_job(const config::job& like, double rate_per_s, duration length) const;
  double attempts_needed() const;

  settings settings_;
  config::job job_;  // for a trace, an approximation with random arrivals
  config::job searched_;
  runner run_;
  listener grown_;
  findings found_;
  std::vector<observation> confirming_;  // the runs of the confirmation
  std::uint64_t made_ = 0;               // runs so far

  bool generator_saturates_ = false;
};

// The plan's lines from the measurements. `confirming`: the runs at the confirmed rate; `renewing`:
// one in which leases were renewed, or null.
std::vector<plan_line> make_plan(const findings& r, const std::vector<observation>& confirming,
                                 const observation* renewing, double wanted_per_s);

}  // namespace lockmark::capacity
