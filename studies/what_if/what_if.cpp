#include "studies/what_if/what_if.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "deploy/inject/fault_needs.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/trace/spool.hpp"
#include "harness/output/effects/effects.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/text/text.hpp"
#include "runner/execution/traces.hpp"
#include "studies/what_if/reliefs.hpp"

namespace lockmark::what_if {
namespace {

using verdicts::kind;

// More rounds narrow the interval faster than longer runs do, until starting a run costs too much.
constexpr std::size_t usual_rounds = 5;
constexpr int lengths_per_budget = 15;

// Why the short runs would show nothing, or nothing if they would.
std::optional<std::string> obstacle(const run::result& r, duration shortest_round,
                                    duration budget) {
  if (r.how != run::ending::complete) return "the run did not finish";
  if (r.violations() > 0 || r.progress.stuck()) return "the lock failed, so its speed is secondary";
  if (r.job.is_standby()) return "a standby job has no throughput";
  const duration needed = shortest_round * static_cast<std::int64_t>(fewest_rounds);
  if (needed <= budget + (budget / 2)) return std::nullopt;
  return fmt::format("the short runs need more time; use --budget {}s",
                     std::chrono::ceil<std::chrono::seconds>(needed).count());
}

class experimenter {
 public:
  experimenter(cli::runner& runs, const cli::planned_run& plan, const request& asked,
               const cli::executed& done)
      : runs_(runs),
        asked_(asked),
        scenario_(plan.scenario),
        folder_(done.folder / "what-if"),
        bar_("what-if", asked.is_quiet) {
    config::job job = plan.job;
    job.clients = std::max(job.clients, done.result.job.clients_in_all() / job.instances);
    job_ = steady_job(job);
    length_ = shortest_length(job_);
    if (!job_.trace_file.empty() && job_.trace_from + job_.trace_to == duration{}) {
      const auto recorded = std::chrono::duration_cast<duration>(length_ * job_.trace_speed);
      job_.trace_from = trace::busiest_period(cli::recording_of(job_).spool_path(), recorded).start;
    }
    for (relief& each : reliefs_for(job_, done.result)) trials_.push_back({std::move(each)});
  }

  stored::what_if_section run(const run::result& r) {
    const auto reason = trials_.empty() ? "none of the changes applies to this job"
                                        : obstacle(r, length_ * round_size(), asked_.budget);
    if (reason) return {{}, {}, fmt::format("Nothing was tried, because {}.", *reason), ""};
    if (!r.job.faults.empty()) runs_.stop_servers();  // a fault may have left them damaged
    announce();
    const time_point end = runs_.now() + asked_.budget;
    const std::size_t rounds = plan_rounds(end);
    bar_.set_runs_in_all(1 + (rounds * (trials_.size() + 1)));
    for (std::size_t round = 0; round < rounds && !has_ended(); ++round) {
      if (round >= fewest_rounds && runs_.now() > end) break;
      play_round(round);
    }
    bar_.clear();
    std::error_code is_not_empty;
    std::filesystem::remove(folder_, is_not_empty);
    stored::what_if_section found = conclude(unchanged_.samples, trials_);
    if (!unchanged_.failure.empty())
      found.text = fmt::format("The unchanged job stopped the experiment: {}. {}",
                               unchanged_.failure, found.text);
    if (const auto failed = failures_.all(); !failed.empty()) {
      found.best.reset();
      found.text =
          fmt::format("The lock failed in a short run ({}). Repair that before you tune it.",
                      failed.front().subject);
    }
    if (unchanged_.samples.size() >= fewest_rounds) found.method = method(r);
    return found;
  }

  const verdicts::ledger& failures() const { return failures_; }

 private:
  std::int64_t round_size() const { return std::ssize(trials_) + 1; }
  bool has_ended() const { return cli::runner::is_interrupted() || !unchanged_.failure.empty(); }

  void announce() {
    const auto name = [](const trial& t) { return t.change.name; };
    runs_.say(fmt::format("lockmark: what-if: trying {}, for about {}", joined(trials_, name),
                          config::print_duration(asked_.budget)));
  }

  // A first run, which does not count, shows how long a run takes with its start and its end.
  std::size_t plan_rounds(time_point end) {
    const time_point began = runs_.now();
    measure(unchanged_, 0);
    unchanged_.samples.clear();
    const duration took = std::max<duration>(runs_.now() - began, std::chrono::milliseconds{1});
    const auto fitting = static_cast<std::size_t>(
        std::max<std::int64_t>(0, (end - runs_.now()) / (took * round_size())));
    is_planned_ = true;
    if (const duration least = took * round_size() * std::int64_t{fewest_rounds};
        least > asked_.budget + (asked_.budget / 2)) {
      bar_.clear();
      runs_.say(
          fmt::format("lockmark: what-if: a run takes {} with its start and end, so this will take "
                      "about {}; Ctrl-C stops it",
                      report::duration_text(took.count()), report::duration_text(least.count())));
    }
    if (fitting <= usual_rounds || job_.burst > 0)
      return std::clamp(fitting, fewest_rounds, most_rounds);
    const duration longer = std::max(
        length_,
        std::min(asked_.budget / lengths_per_budget, length_ * static_cast<std::int64_t>(fitting) /
                                                         static_cast<std::int64_t>(usual_rounds)));
    const auto rounds = static_cast<std::size_t>(
        static_cast<double>(fitting) * to_seconds(length_) / to_seconds(longer) + 1e-6);
    length_ = longer;
    return std::clamp(rounds, fewest_rounds, most_rounds);
  }

  void play_round(std::size_t round) {
    for (trial* t : order_of_round(unchanged_, trials_, job_.seed, round)) {
      if (!has_ended()) measure(*t, round);
    }
  }

  void measure(trial& t, std::size_t round) {
    const bool is_measured = t.failure.empty();
    if (is_measured) {
      try {
        t.failure = try_once(t, round);
      } catch (const std::runtime_error& e) {
        if (!cli::runner::is_interrupted())
          t.failure = report::headline_of(without_logins(e.what()));
      }
    }
    bar_.count_run(is_measured);
  }

  // Returns why it gave no sample, or an empty text.
  std::string try_once(trial& t, std::size_t round) {
    config::job job = shortened(job_, length_);
    job.seed += round;
    for (const std::string& setting : t.change.settings) config::apply_set(job, setting);
    config::check_job(job);
    if (is_planned_) bar_.log(fmt::format("what-if: {}: {}", bar_.position(), t.change.name));
    const cli::executed done =
        runs_.measure_aside({.row = "what-if, " + t.change.name, .scenario = scenario_, .job = job},
                            runs_.servers(asked_.target, inject::needs_of(job)), folder_,
                            [&](double fraction) { bar_.show(t.change.name, fraction); });
    const report::row values = report::row_of(done.written);
    const verdicts::ledger failed =
        values.obligations.only({kind::exclusion, kind::progress}).where([](const auto& o) {
          return o.is == verdicts::state::refuted;
        });
    if (!failed.all().empty()) {
      failures_.add(failed, "what-if, " + t.change.name);
      return fmt::format("{}; see what-if/{} in the run folder",
                         verdicts::conclude(failed).headline(), done.written.name);
    }
    std::filesystem::remove_all(done.folder);
    if (cli::runner::is_interrupted()) return "";
    if (!values.complete) return report::headline_of(done.result.full_why());
    if (!done.result.shortfalls.empty()) return text_of(done.result.shortfalls.front());
    if (done.result.attempts() == 0) return "no attempt finished in a short run";
    t.samples.push_back({done.written.tps.value_or(0), done.written.success_rate.value_or(0),
                         done.result.totals.latency_at(0.99)});
    return "";
  }

  bool has_reproduced(const run::result& r) const {
    const auto p99_ns = static_cast<double>(r.totals.latency_at(0.99).value_ns);
    const double failed = 1 - r.success_rate();
    return std::ranges::any_of(unchanged_.samples, [&](const sample& s) {
      return (p99_ns < run::slow_tail_ns || !run::is_negligible(s.p99.value_ns, p99_ns)) &&
             (failed < run::tail_share || !run::is_negligible(1 - s.success_rate, failed));
    });
  }

  std::string method(const run::result& r) const {
    const std::string runs =
        job_.burst > 0 ? "bursts" : "runs of " + report::duration_text(length_.count());
    return fmt::format(
        "Means of {} interleaved {}{}{}, with 95 % intervals.{}{}", unchanged_.samples.size(), runs,
        !r.job.stages.empty() || job_.trace_from != r.job.trace_from ? " at the job's highest load"
                                                                     : "",
        r.job.faults.empty() ? "" : ", without the job's faults",
        cli::runner::is_interrupted() ? " The experiment was interrupted." : "",
        has_reproduced(r) ? ""
                          : " They did not reproduce the run's failures or its p99, so they may "
                            "miss what would help there.");
  }

  cli::runner& runs_;
  const request& asked_;
  const std::string scenario_;
  const std::filesystem::path folder_;
  cli::series_progress bar_;
  config::job job_;
  duration length_{};
  bool is_planned_ = false;
  trial unchanged_{{"", "unchanged", {}}};
  std::vector<trial> trials_;
  verdicts::ledger failures_;
};

}  // namespace

void experiment(cli::runner& runs, const cli::planned_run& plan, const request& asked,
                cli::executed& done) {
  experimenter e(runs, plan, asked, done);
  done.written.what_if = e.run(done.result);
  if (!e.failures().all().empty()) {
    verdicts::ledger kept = verdicts::ledger_of_run(done.written).where(verdicts::is_kept_with_run);
    for (const verdicts::obligation& failure : e.failures().all()) kept.record(failure);
    verdicts::add_conclusion(done.written, kept);
  }
  runs.save_run(done);
}

}  // namespace lockmark::what_if
