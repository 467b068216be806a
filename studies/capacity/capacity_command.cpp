#include "studies/capacity/capacity_command.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/redaction.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/rows/cause.hpp"
#include "harness/output/rows/row.hpp"
#include "runner/clients/client_features.hpp"
#include "runner/console/terminal.hpp"
#include "runner/saved_command.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "studies/capacity/answer/answer.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/capacity_rows.hpp"
#include "studies/capacity/capacity_runs.hpp"
#include "studies/capacity/report/prometheus.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::cli {
namespace {

void add_notes(capacity::findings& f) {
  if (f.what.in_memory) {
    f.notes.push_back(
        "A memory target has no server, so these results measure the load generator, not a lock "
        "service.");
  }
  if (f.what.locks_rows && !f.writes) f.notes.emplace_back(capacity::nothing_written);
  if (!f.has_queue_model) {
    f.notes.emplace_back(
        "The queue model does not cover this job, so the plan has no shards or servers.");
  } else if (f.what.optimistic) {
    f.notes.push_back(
        "An optimistic lock does not make clients wait, so the hand-off time, throughput limit and "
        "queue model do not apply. A conflict counts as a failed try.");
  }
}

// The steps of a search are judged one by one, so its run counts as valid. No confirmed rate rests
// on the other runs, but the report marks their results.
void note_runs(const std::vector<report::recorded_run>& made, capacity::findings& f) {
  for (const report::recorded_run& run : made) {
    const auto is_in_run = [&run](const capacity::probed& step) {
      return std::ranges::count(step.runs, run.name) > 0;
    };
    const bool is_search = std::ranges::any_of(f.search.probes, is_in_run) ||
                           (f.server_search && run.name == f.server_search->run);
    const report::row r = report::row_of(run);
    if (!is_search && !r.valid) f.invalid_runs.push_back(run.name);
    if (const auto changes = report::cluster_messages(run); !changes.empty()) {
      f.notes.push_back(fmt::format("Run {} may have distorted these results: {}.", run.name,
                                    joined(texts_of(changes), {}, "; ")));
    }
  }
  if (!made.empty() && !made.back().run.reimplements.empty())
    f.notes.push_back(report::reimplementation_note(made.back()) + ".");
  if (!made.empty() && report::provenance_of_run(made.back()).relayed) {
    f.notes.push_back(text_of(msg<"origin_relayed">()));
  }
}

class capacity_command_run {
 public:
  capacity_command_run(const context& c, const capacity_options& g, runner& runs)
      : context_(c), given_(g), runner_(runs) {}

  int conduct() {
    rows_ = capacity_rows(context_.known, given_);
    settings_ = capacity_settings(given_, rows_.size());
    if (check_and_record_rows()) {
      const std::filesystem::path file = runner_.folder().path() / "capacity.json";
      return runner_.finish(open_result(context_, {"capacity", file}, open_capacity));
    }
    std::vector<capacity::findings> all;
    for (capacity_row& row : rows_) {
      all.push_back(prepare_row(context_.known, settings_, row));
      all.back().arguments = context_.arguments;
      for (std::string& word : all.back().arguments) word = without_home(word);
      studies_.push_back(capacity::study_json(all.back(), {}));
    }
    const std::vector<bool> is_done = reuse_complete_studies();
    announce_overloaded_keys(all);
    announce_time(all, is_done);
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      if (i > 0 && rows_[i].target != rows_[i - 1].target) runner_.stop_servers();
      if (!is_done[i]) study_row(i, all[i]);
    }
    const report::output result = runner_.ended(capacity::output_of(studies_));
    save(result, true);
    runner_.save_report(result);
    runner_.log("");
    return runner_.finish(result);
  }

 private:
  // Returns true if --resume names a folder in which exactly these rows are complete.
  bool check_and_record_rows() {
    result_folder& folder = runner_.folder();
    const std::size_t earlier_jobs = folder.index().jobs.size();
    for (const capacity_row& row : rows_) {
      capacity::check_study(row.job.job, row.job.name, settings_);
      if (row.job.job.read_share > 0) {
        throw usage_error(
            "read_share: lockmark capacity supports only exclusive locks; remove read_share from "
            "the job");
      }
      runner_.check(row.job.job, row.target.empty() ? given_.required_target() : row.target);
      folder.record_job(rows_.size() == 1 ? row.job.name : row.label, row.job.job);
      folder.record_target(rows_.size() == 1 ? "--on" : row.label, row.target);
    }
    // Status 2 means that a study could not be completed.
    return folder.earlier_status().value_or(2) != 2 && earlier_jobs == rows_.size() &&
           folder.index().jobs.size() == earlier_jobs;
  }

  // The file may be that of an earlier command, and an external client may have changed.
  bool can_reuse(const stored::json& saved, std::size_t index) const {
    const capacity::saved_study was = capacity::load_study(saved);
    const capacity::saved_study now = capacity::load_study(studies_[index]);
    return was.complete == true && was.job == now.job && was.objectives == now.objectives &&
           was.wanted_per_s == now.wanted_per_s &&
           std::ranges::equal(was.growth, now.growth, {}, &capacity::saved_growth::wanted_per_s,
                              &capacity::saved_growth::wanted_per_s) &&
           backend_of(rows_[index].job.job.lock) != "exec";
  }

  // The index records which study belongs to which row.
  std::vector<bool> reuse_complete_studies() {
    std::vector<bool> is_done(rows_.size(), false);
    stored::json& details = runner_.folder().index().details;
    const stored::json earlier_rows = stored::member_of(details, "rows");
    details["rows"] = stored::json::array();
    for (const capacity_row& row : rows_) details["rows"].push_back(row.label);
    if (given_.resume.empty()) return is_done;
    runner_.log("lockmark: a search is one continuous run, so it starts again from the beginning");
    const std::filesystem::path file = runner_.folder().path() / "capacity.json";
    if (rows_.size() == 1 || !earlier_rows.is_array() || !std::filesystem::exists(file)) {
      return is_done;
    }
    const auto saved =
        capacity::read_studies(read_input_file(file, max_result_bytes), file.string());
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      for (std::size_t k = 0; k < std::min(saved.size(), earlier_rows.size()); ++k) {
        if (earlier_rows[k] != rows_[i].label || !can_reuse(saved[k], i)) continue;
        studies_[i] = saved[k];
        is_done[i] = true;
        runner_.log(fmt::format("lockmark: {} is complete", printable(rows_[i].label)));
      }
    }
    return is_done;
  }

  void announce_overloaded_keys(const std::vector<capacity::findings>& all) {
    std::vector<std::string> lines;
    std::string lock;
    for (const capacity::findings& f : all) {
      const std::optional<capacity::answer> a = capacity::answer_to(f);
      if (!a || a->is != capacity::verdict::no) continue;
      if (lines.empty()) lock = f.what.lock;
      lines.push_back(printable(fmt::format("NO. {} {}", a->reason, a->fix)));
    }
    if (lines.empty()) return;
    const std::string whose = lines.size() == all.size() ? "" : " for " + printable(lock);
    runner_.say_instead_of_log("NO" + whose +
                               ": the keys are too busy. Measuring for the plan; Ctrl-C stops.");
    runner_.log(lines.size() == all.size() ? lines.front()
                                           : printable(lock) + ": " + lines.front());
    runner_.log("Measuring what the keys and servers sustain, to complete the plan. Ctrl-C stops.");
  }

  void announce_time(const std::vector<capacity::findings>& all, const std::vector<bool>& is_done) {
    double studies_s = 0;
    double sweeps_s = 0;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (is_done[i]) continue;
      studies_s += capacity::study_time_s(all[i], settings_);
      sweeps_s += capacity::sweep_time_s(settings_);
    }
    if (studies_s <= 0) return;
    const std::string sweep =
        sweeps_s > 0 ? fmt::format(", and the sweep up to {} more", capacity::time_text(sweeps_s))
                     : "";
    runner_.say(fmt::format("The search takes up to {}{}.", capacity::time_text(studies_s), sweep));
  }

  // Rendering a page would delay the collector, so a search saves only the data.
  void save(const report::output& result, bool with_markdown) {
    runner_.save("capacity.json", report::render(result, "json"));
    if (with_markdown) runner_.save("capacity.md", report::render(result, "md"));
  }

  void save_so_far(bool with_markdown) {
    save(runner_.publish(capacity::output_of(studies_)), with_markdown);
  }

  // The plan must not recommend a lease to a lock that has none, or renew one that cannot be.
  void adopt_declared_features(const resolved_target& where, const config::job& job,
                               capacity::subject& what) const {
    const lock_kind& lock = context_.known.lock(job.lock);
    if (where.form != any_server_form && !lock.takes_any_option) return;
    const declared_client client = ask_client(lock, lock_options(lock, job), where, job.prefix);
    what.renewable = client.has.has(feature::renewable);
    if (where.form != any_server_form) return;
    what.leased = client.has.has(feature::lease) || client.has_watchdog;
    what.renewable = what.renewable && what.leased;
    what.shares_session = client.has.has(feature::session_timeout);
    what.session_bound = what.shares_session || client.has.has(feature::session_bound);
    what.fair = client.has.has(feature::fair);
  }

  void measure(std::size_t index, capacity::findings& found, std::optional<capacity_runs>& made) {
    capacity_row& row = rows_[index];
    capacity::settings settings = settings_;
    settings.elapsed_s = [this, from = runner_.now()] { return to_seconds(runner_.now() - from); };
    settings.say = [this](const std::string& sentence) { runner_.log(sentence); };
    if (rows_.size() > 1) runner_.log("\n" + printable(row.label));
    resolved_target& where = runner_.servers(row.target, inject::needs_of(row.job.job));
    found.what = subject_of(context_.known, where, row.job);
    adopt_declared_features(where, row.job.job, found.what);
    found.job = config::print_job(config::redacted(row.job.job));
    add_notes(found);
    if (row.job.job.loop == config::loop_kind::open && row.job.job.trace_file.empty()) {
      found.notes.emplace_back(
          "The arrivals are evenly spaced, so they meet less often than random ones. For those, "
          "use --set load.loop=poisson.");
    }
    if (found.what.in_memory) runner_.log("lockmark: " + found.notes.front());
    capacity_runs& runs = made.emplace(runner_, where, row.job.name, settings_.objectives);
    capacity::study study(
        found, row.job.job, std::move(settings),
        [&runs](const config::job& job, const std::string& title, run::pacer* pacer) {
          return runs.make(job, title, pacer);
        },
        [&](const capacity::probed* step) {
          if (step != nullptr) runs.show_step(*step);
          studies_[index] = capacity::study_json(found, runs.made());
          save_so_far(step == nullptr);
        });
    study.find_rate();
    study.find_server_rate();
    study.test_advice();
    study.plan();
    study.sweep();
    found.is_complete = true;
  }

  // One row that cannot be measured does not stop the others.
  void study_row(std::size_t index, capacity::findings& found) {
    std::optional<capacity_runs> made;
    const auto end_early = [&](const std::exception& error, int status) {
      const std::string why = without_logins(error.what());
      runner_.clear_progress();
      if (!runner::is_interrupted() || made)
        print_unless_in_summary("lockmark: " + why, given_.output.verbose);
      found.ended_early = {.why = why, .exit_status = status};
      const auto a = capacity::answer_to(found);
      if (!a || !a->explains_early_end()) found.notes.push_back(capacity::ended_early_note(why));
    };
    try {
      if (runner::is_interrupted()) throw study_ended("interrupted", 3);
      measure(index, found, made);
    } catch (const client_broken& end) {
      found.search = {};
      found.server_search.reset();
      found.slows_down.reset();
      found.declines.reset();
      found.stalls.reset();
      found.model.clear();
      found.plan.clear();
      found.advice_tests.clear();
      end_early(end, end.status);
    } catch (const study_ended& end) {
      end_early(end, end.status);
    } catch (const std::runtime_error& error) {
      const auto a = capacity::answer_to(found);
      const bool has_result = found.search.conclusion || (a && a->is == capacity::verdict::no);
      if (rows_.size() == 1 && !has_result) throw;
      const auto failed = verdicts::ledger_of_error(error.what(), verdicts::kind_of_error(error));
      end_early(error, verdicts::conclude(failed).exit_status());
    }
    if (const auto why = capacity::why_unconfirmed(found); why && why->cause == "floor") {
      print_unless_in_summary(
          fmt::format("lockmark: no rate can meet this objective (run {})", found.search.run),
          given_.output.verbose);
    }
    const std::vector<report::recorded_run> none;
    note_runs(made ? made->made() : none, found);
    studies_[index] = capacity::study_json(found, made ? made->made() : none);
    save_so_far(true);
  }

  const context& context_;
  const capacity_options& given_;
  runner& runner_;
  std::vector<capacity_row> rows_;
  capacity::settings settings_;
  std::vector<stored::json> studies_;  // one for each row, as far as it has come
};

}  // namespace

report::output open_capacity(const std::filesystem::path& file) {
  const std::string text = read_result_file(file);
  std::vector<report::recorded_run> runs;
  for (const std::filesystem::path& folder : run_folders_of(file.parent_path())) {
    const bool is_cited = text.find(folder.filename().string()) != std::string::npos;
    if (is_cited) runs.push_back(report::read_run(folder));
  }
  return capacity::read_output(text, file.string(), runs);
}

int run_capacity(const context& c, capacity_options& g) {
  apply_single_values(g);
  runner runs(c, g, "capacity");
  runs.export_conclusion({metrics::add_capacity});
  return runs.conduct("capacity", "search", [&] {
    complete_lock_names(c.known, g.targets, g);
    return capacity_command_run(c, g, runs).conduct();
  });
}

}  // namespace lockmark::cli
