// All of `lockmark capacity` except making runs: chooses the jobs and draws the conclusions.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/job/job.hpp"
#include "harness/measure/pacer.hpp"
#include "studies/capacity/measure/stepper.hpp"
#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

inline constexpr duration usual_probe = std::chrono::seconds{4};
inline constexpr duration usual_budget = std::chrono::minutes{2};
inline constexpr duration usual_pause = std::chrono::seconds{5};

struct settings {
  std::vector<objective> objectives;
  duration probe = usual_probe;    // usual length of a probe
  duration probe_at_most{};        // for rates at which the samples take longer
  duration budget = usual_budget;  // of the first search
  bool is_budget_total = false;    // it covers everything except the sweep
  duration longest_budget{};       // if the objectives need more attempts than `budget` allows
  bool sizes_clients = true;
  bool sizes_backlog = true;
  duration cell{};  // length of each run of the sweep; calibration runs take half as long
  std::optional<double> wanted_per_s;  // nothing: the rate of a trace, or else the confirmed rate
  std::vector<double> lower_per_s;     // further wanted rates, in rising order
  bool is_required = false;
  duration pause = usual_pause;  // the longest pause or failover that a holder has to survive
  bool sweeps = true;
  std::vector<std::uint64_t> clients;
  std::vector<config::key_choice> keys;  // none: the job's
  std::vector<config::distribution> holds;
  std::uint64_t repeats = 1;
  // The following may be empty.
  stepper::host_sampler sample_host;
  std::function<double()> elapsed_s;            // since the study began
  std::function<void(const std::string&)> say;  // prints a sentence about the progress
};

// Throws usage_error for what cannot be studied this way: faults, an objective
// beyond the wait timeout.
void check_study(const config::job& job, const std::string& name, const settings& s);

// What is known before any load. Throws usage_error if a trace cannot be read.
findings first_findings(subject what, const config::job& job, const settings& s,
                        std::optional<replayed_trace> trace = std::nullopt);

// The longest time of a study without its sweep, and about that of the sweep. `f` comes from
// first_findings().
double study_time_s(const findings& f, const settings& s);
double sweep_time_s(const settings& s);
std::string time_text(double seconds);  // "40 s", "2 min 25 s"

class study {
 public:
  // Makes a run and returns its observation; `title` is for the progress line. May throw to end the
  // study. Each job has a different seed: that of the study's job plus the number of runs made
  // before.
  // A run with a pacer lasts until the pacer ends it.
  using runner = std::function<observation(const config::job& job, const std::string& title,
                                           run::pacer* pacer)>;
  // Called as the findings grow, so that early ones survive later failures. `step` is the step of a
  // search that has just ended, or null.
  using listener = std::function<void(const probed* step)>;

  // `found` comes from first_findings(), and must outlive the study.
  study(findings& found, config::job job, settings s, runner run, listener grown);

  // Throws usage_error if the samples that the objectives need are out of reach.
  void find_rate();
  // Searches again without contention if the keys hide whether the server sustains the wanted rate.
  void find_server_rate();
  // Runs the changes that the plan will recommend.
  void test_advice();
  void plan();
  void sweep();

 private:
  // Numbers of clients in total. Neither lowers the job's own number.
  struct client_range {
    std::uint64_t first = 0;
    std::uint64_t most = UINT64_MAX;
  };

  observation run(config::job job, const std::string& title, run::pacer* pacer = nullptr);
  config::job calibration_job() const;
  config::job job_without_contention() const;
  observation run_at_full_load(const config::job& like, std::uint64_t clients);
  observation saturate(config::job& job, client_range range, full_load& to);
  std::optional<process_test> try_more_processes(const config::job& like, observation& full);
  observation run_without_contention(const std::string& title);
  bool measure_basics();
  std::optional<search_conclusion> find_hopeless(const observation& lone) const;
  // `kept_s` returns the time to keep for later runs, given whether the wanted rate may be missed.
  void search(const config::job& like, double guess_per_s, search_limits limits,
              const std::function<double(bool)>& kept_s, search_findings& to);
  config::job search_job(const config::job& like, double rate_per_s, double length_s,
                         const search_findings& of) const;
  void look_for_instability();
  std::optional<double> first_replay_per_s(double requests) const;
  void check_whole_trace(const config::job& like);
  observation replay_period(const config::job& like, double rate_per_s, double period_s);
  void compare_with_model();
  std::optional<comparison> compare(const probed& p, double keys) const;
  void sweep_cell(std::uint64_t clients, const config::key_choice& keys,
                  const config::distribution& hold);
  std::optional<comparison> random_arrivals(const config::job& closed, double keys,
                                            const observation& of);
  config::job closed_job() const;

  config::job open_job(const config::job& like, double rate_per_s, duration length) const;
  double attempts_needed() const;
  void say(const std::string& sentence) const;

  // study_advice.cpp
  struct advice_run;
  config::job advice_job(double rate_per_s) const;
  std::optional<advice_run> run_advice(config::job job, double rate_per_s, what_if::trial& t);
  void judge_advice(const std::vector<advice_run>& runs, advice_test& test) const;

  // study_budget.cpp
  struct advice_schedule {
    std::size_t rounds = 0;
    bool is_compared = false;  // each round also has the unchanged job
  };
  advice_schedule advice_rounds(double rate_per_s, std::size_t changes) const;
  double advice_run_s(double rate_per_s) const;
  double time_for_advice() const;
  double left_s() const;
  bool has_time_for(const config::job& job) const;
  bool has_time_to_calibrate() const;
  duration calibration_length() const;
  double choose_search_time();
  double time_after_first_search(bool may_miss_wanted) const;
  double server_search_time() const;
  double budget_for_search(double search_s, double searched_s) const;

  settings settings_;
  config::job job_;  // for a trace, an approximation with random arrivals
  config::job searched_;
  runner run_;
  listener grown_;
  findings& found_;
  observation crowded_;  // the job at full load
  observation apart_;    // the first run without contention
  double lone_per_s_ = 0;
  double total_s_;
  double left_after_calibration_s_ = 0;
  double run_overhead_s_ = 0;  // the time to start and end the latest calibration run
  std::uint64_t made_ = 0;     // runs so far
};

}  // namespace lockmark::capacity
