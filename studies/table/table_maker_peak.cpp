// The part of a table_maker that makes the trials of peak_search.hpp.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/redact.hpp"
#include "studies/table/peak_search.hpp"
#include "studies/table/table_maker.hpp"

namespace lockmark::cli {

bool table_maker::searches_peak(const active_row& row, const config::job& job) const {
  return table_.shape == report::layout::overview && row.of.scenario == report::peak_scenario &&
         is_searchable(job);
}

planned_run table_maker::trial_plan(const active_row& row, const config::job& usual,
                                    std::uint64_t clients) const {
  return {.row = row.record->trial_name(clients),
          .scenario = row.of.title(),
          .job = job_of(given_, row.of, row.where->form, 0, 0, peak_settings(usual, clients, true)),
          .is_trial = true};
}

// The metrics show a trial that counts for its row as an extra repetition.
void table_maker::export_trial(const active_row& row, const report::recorded_run& trial) {
  runner_.metrics().add_run(row.record->name(), table_.repeats, trial);
}

void table_maker::resume_trials(active_row& row, const config::job& usual) {
  for (auto clients = fewest_peak_clients; clients <= most_peak_clients; clients *= 2) {
    const planned_run plan{
        .row = row.record->trial_name(clients), .scenario = "", .job = usual, .is_trial = true};
    const auto earlier = runner_.resumed(plan);
    if (earlier && row.record->add_trial(*earlier).failed()) export_trial(row, *earlier);
  }
}

std::optional<executed> table_maker::search_peak(active_row& row, const config::job& usual) {
  std::vector<report::peak_trial> trials;
  bool has_failed = false;
  const auto note = [&](const report::row& run) {
    trials.push_back(trial_of(run));
    std::ranges::sort(trials, {}, &report::peak_trial::clients);
    row.clients = run.failed() ? run.clients : best_clients(trials);
    has_failed = has_failed || run.failed();
  };
  row.clients = first_peak_clients;
  for (const auto& [clients, run] : row.record->trials) note(run);
  const std::uint64_t most = most_clients_for(usual, row.target->is_local());
  const bool fewer_first = most_clients_for(usual, false) == first_peak_clients;
  while (const auto next = has_failed ? std::nullopt : next_trial(trials, most, fewer_first)) {
    report::row not_made;
    not_made.clients = *next;
    try {
      executed done = run_on_warm_servers(row, trial_plan(row, usual, *next));
      const report::row run = report::row_of(done.written);
      if (!run.complete || run.failed()) export_trial(row, done.written);
      if (!run.complete && !run.failed()) return done;
      note(row.record->add_trial(done.written));
    } catch (const std::runtime_error& e) {
      // The server or this machine may have no room for more clients.
      const bool is_too_many =
          *next > first_peak_clients || dynamic_cast<const too_many_clients*>(&e) != nullptr;
      if (!is_too_many || runner::is_interrupted()) throw;
      runner_.log(fmt::format("lockmark: {}: {}", printable(row.record->trial_name(*next)),
                              without_logins(e.what())));
      note(not_made);
    }
  }
  return std::nullopt;
}

}  // namespace lockmark::cli
