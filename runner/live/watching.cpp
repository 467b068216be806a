#include "runner/live/watching.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "harness/base/process/interrupts.hpp"
#include "harness/job/values/quantity.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/run_names.hpp"

namespace lockmark::cli {
namespace {

// In one write: it may come from another thread, in the middle of a progress bar.
void say(const std::string& sentence) {
  fmt::print(stderr, "{}lockmark: {}\n", screen_of(stderr).in_place ? "\r\033[K" : "", sentence);
}

}  // namespace

prometheus_export::prometheus_export(const watching& given, std::string command,
                                     const std::string& target,
                                     const std::vector<std::string>& arguments)
    : given_(given),
      command_(std::move(command)),
      names_target_(target.find("://") != std::string::npos) {
  const auto is_alias = [](const std::string& word) {
    return word.starts_with("--metrics=") || word == "--metrics";
  };
  if (command_ == "gate" || std::ranges::none_of(arguments, is_alias))
    listen_option_ = "--prometheus";
}

void prometheus_export::start() {
  if (std::exchange(is_started_, true)) return;
  const auto linger = config::parse_duration(given_.linger);
  if (!linger) throw usage_error("--metrics-linger: {}", linger.error().sentence);
  if (given_.metrics.empty() && given_.push.empty()) return;
  exporter_ = std::make_unique<metrics::exporter>(
      metrics::options{given_.metrics, given_.push, *linger, listen_option_, command_}, say);
  results_ = std::make_unique<metrics::command_results>(
      metrics::session{command_, new_run_id(), wall_time_ns(), conclusion_.write});
  if (!exporter_->url().empty()) say(fmt::format("metrics at {}", exporter_->url()));
}

void prometheus_export::add_run(const std::string& row, std::uint64_t repetition,
                                const report::recorded_run& run, const run::result* measured) {
  start();
  if (!results_) return;
  const report::row values = report::row_of(run);
  std::string name = row;
  if (command_ == "run") {
    // The dashboards show the latest run of each name, so clients and servers need their own.
    const std::string lock = values.is_own_client() && !values.client_source().empty()
                                 ? values.client_source()
                                 : name_with_options(values);
    const std::string target = run.run.target;
    name =
        fmt::format("{} {} on {}", lock, values.scenario, names_target_ ? target : values.topology);
  }
  metrics::run_details details;
  if (measured != nullptr && values["longest_gap"].value) {
    details.outage_s = metrics::outage_s(measured->found);
  }
  const stored::safety_section& s = run.safety;
  details.violations_by_kind = {{"certain", s.certain_violations},
                                {"possible", s.possible_violations},
                                {"stale_token", s.stale_tokens},
                                {"lost_update", s.lost_updates + s.guard.lost_updates},
                                {"broken_promise", s.broken_promises}};
  results_->add_run(name, repetition, values, std::move(details));
  export_results();
}

void prometheus_export::mark_as_bound(const std::string& row) {
  if (!results_) return;
  results_->mark_as_bound(row);
  export_results();
}

void prometheus_export::add_unmeasured(const std::string& row, const std::string& scenario,
                                       const std::string& why, verdicts::kind of) {
  if (!results_) return;
  results_->add_row(row, scenario, why, of);
  export_results();
}

void prometheus_export::show_verdict(verdicts::verdict v) {
  if (!results_) return;
  results_->set_verdict(std::move(v));
  exporter_->show_results(results_->exported());
}

void prometheus_export::show_conclusion(const report::output& so_far) {
  start();
  if (!results_) return;
  if (results_->has_conclusion() && so_far.json) {
    results_->set_conclusion(nlohmann::ordered_json::parse(report::render(so_far, "json")));
    has_results_ = true;
  }
  show_verdict(verdicts::conclude(so_far.obligations));
}

void prometheus_export::export_results() {
  has_results_ = true;
  exporter_->show_results(results_->exported());
}

void prometheus_export::show_error() {
  if (conclusion_.after_error.is_null()) return;
  try {
    // An endpoint that opens only now would never be scraped.
    if (given_.metrics.empty()) start();
  } catch (const usage_error&) {
    return;  // the command reports its first error
  }
  if (!results_) return;
  results_->set_conclusion(conclusion_.after_error);
  export_results();
}

void prometheus_export::finish(bool is_complete) {
  if (!has_results_) return;
  if (is_complete) results_->set_finished();
  export_results();
  std::fflush(stdout);
  exporter_->linger(interrupts());
  if (is_complete && exporter_->is_unscraped() && given_.push.empty()) {
    say("warning: nothing scraped the metrics; shorten the scrape interval, or use --push");
  }
}

}  // namespace lockmark::cli
