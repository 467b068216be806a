#include "program/commands/table/table_maker.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <random>
#include <utility>

#include "deploy/local/error.hpp"
#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "program/commands/table/table_output.hpp"
#include "program/runner/jobs.hpp"
#include "program/runner/row_labels.hpp"
#include "program/runner/trial.hpp"

namespace lockmark::cli {
namespace {

constexpr const char* index_name = "table_runs.json";

// The order of the published articles, with etcd beside ZooKeeper; real clients in processes of
// their own come last.
constexpr std::array<std::string_view, 5> in_the_article{"mysql", "zookeeper", "etcd", "redis",
                                                         "exec"};

// Whether this is what save() writes.
bool is_index(const nlohmann::json& index) {
  const auto has = [](const nlohmann::json& of, const char* key, nlohmann::json::value_t type) {
    return of.contains(key) && of.at(key).type() == type;
  };
  using enum nlohmann::json::value_t;
  if (!index.is_object() || !has(index, "runs", array)) return false;
  return std::ranges::all_of(index.at("runs"), [&](const nlohmann::json& one) {
    return one.is_object() && has(one, "row", string) && has(one, "run", string) &&
           has(one, "repetition", number_unsigned);
  });
}

// A finished run's part in the table's exit status.
int status_of(const report::row& r) {
  if (r.failed()) return 1;
  return r.valid ? 0 : 3;
}

struct known_run {
  explicit known_run(report::recorded_run read)
      : run(std::move(read)), as_row(report::row_of(run)) {}

  // The hypervisor gave the machine to others meanwhile. What a lock did wrong, it did all the
  // same.
  bool was_disturbed() const {
    const auto is_steal = [](const message& m) { return m.id == "steal"; };
    return std::ranges::any_of(as_row.reasons, is_steal) && status_of(as_row) != 1;
  }

  report::recorded_run run;
  report::row as_row;
};

}  // namespace

void table_maker::check_jobs() {
  try {
    needs_of_all();
  } catch (const std::exception& e) {
    tell_why_not(e.what());
    throw;
  }
}

int table_maker::make() {
  targets_ = read_targets(given_);
  // Servers that nobody would ask anything are not started.
  std::erase_if(targets_, [this](const named_target& t) {
    return t.is_local() && lines_on(context_.known, given_, expected_form(t.target)).empty();
  });
  resume();
  result_ = empty_comparison(given_);
  for (const named_target& t : targets_) {
    runs_in_all_ += given_.runs_a_row() * lines(t, expected_form(t.target)).size();
  }
  // Servers of one machine that nobody asks anything cost the others little, but not nothing.
  const std::size_t at_once = given_.full || !given_.preset.empty() ? 1 : targets_.size();
  for (std::size_t i = 0; i < targets_.size() && interrupts() == 0; i += at_once) {
    measure_group(std::span(targets_).subspan(i, at_once));
  }
  progress_.clear();
  if (subjects_.empty() && interrupts() == 0) {
    throw usage_error("no lock matches --locks on these topologies; see lockmark list");
  }
  if (interrupts() > 0) remember(3);
  save();
  if (junit_) junit_.write(report::junit_xml(cases()));
  print_table(result_, given_);
  save_page(result_, given_);
  if (given_.format == "text") print_next_steps(context_, result_, given_);
  if (!given_.quiet) fmt::print(stderr, "table and run folders: {}\n", out_.string());
  return status_;
}

std::vector<table_line> table_maker::lines(const named_target& t, std::string_view form) const {
  return lines_of(context_.known, given_, targets_, t, form);
}

report::row table_maker::merged_row(const table_row& s) const {
  std::vector<report::row> runs;
  for (const auto& [repetition, run] : s.runs) runs.push_back(run);
  report::row r = runs.empty() ? report::row{} : report::merged(std::move(runs));
  if (r.is_unmeasured()) {
    r.lock = s.of.lock->name;
    r.implementation = s.of.lock->algorithm;
    r.scenario = s.of.title();
    r.safety_class = name_of(s.of.lock->promises);
    r.topology = s.target->name;
    // The other rows of this lock know its options and the delay that was added to its network.
    for (const table_row& other : subjects_) {
      if (other.runs.empty() || other.target != s.target || other.lock_name() != s.lock_name())
        continue;
      r.implementation = other.runs.begin()->second.implementation;
      r.topology = other.runs.begin()->second.topology;
    }
  }
  if (!s.failure.empty()) r.reasons.push_back({"table_unmeasured", {s.failure}});
  if (s.of.point != nullptr) {
    r.sweep = given_.sweep.key + "=" + s.of.point->value;
    // The values of a sweep form one line, even if they add a delay or change an option.
    r.topology = s.target->name;
    if (given_.sweep.key.starts_with("options.")) r.implementation = s.of.lock->algorithm;
  }
  if (!given_.preset.empty() && r.complete && r.samples() < preset_samples) {
    r.reasons.push_back({"table_few_samples", {std::to_string(preset_samples)}});
  }
  return r;
}

// Sorted as asked for, of what there is so far.
std::vector<report::row> table_maker::rows() const {
  std::vector<report::row> all;
  for (const table_row& s : subjects_) {
    if (!s.runs.empty() || !s.failure.empty()) all.push_back(with_backend_labels(merged_row(s)));
  }
  const std::vector<std::string> topologies = distinct(all, &report::row::topology);
  all = report::ranked(std::move(all));
  if (!given_.preset.empty() && given_.order == "article") {
    std::ranges::stable_sort(all, {}, [&](const report::row& r) {
      return std::pair(std::ranges::find(topologies, r.topology), r.lock);
    });
  }
  if (given_.order == "article") return report::by_backend(std::move(all), in_the_article);
  return all;
}

// One of each row: that of its gravest run.
std::vector<report::test_case> table_maker::cases() const {
  using outcome = report::test_case::outcome;
  constexpr std::array from_the_gravest{outcome::failed, outcome::error, outcome::skipped,
                                        outcome::passed};
  const auto place = [&](const report::test_case& c) {
    return std::ranges::find(from_the_gravest, c.how);
  };
  std::vector<report::test_case> all;
  for (const table_row& s : subjects_) {
    if (!s.cases.empty()) all.push_back(*std::ranges::min_element(s.cases, {}, place));
  }
  return all;
}

// Of all scenarios, which share their servers.
inject::fault_needs table_maker::needs_of_all() const {
  inject::fault_needs all;
  for (const std::string& scenario : scenarios_of(given_)) {
    const std::vector<std::string> set = user_settings(given_, scenario);
    all.add(inject::needs_of(find_job(scenario, set).job));
    for (const sweep_point& point : given_.sweep.points) {
      std::vector<std::string> at = set;
      at.insert(at.end(), point.settings.begin(), point.settings.end());
      all.add(inject::needs_of(find_job(scenario, at).job));
    }
  }
  return all;
}

void table_maker::tell_why_not(const char* why) {
  if (!junit_) return;
  std::vector<report::test_case> all = cases();
  all.push_back(report::unmeasured("", "lockmark table", why));
  junit_.write(report::junit_xml(all));
}

// If the servers do not start, adds their rows with the reason and returns nothing.
std::optional<resolved_target> table_maker::start_servers(const named_target& t) {
  if (t.is_local()) progress_.show("starting " + t.name);
  if (!t.is_local()) progress_.clear();  // notes about the target may follow
  try {
    return resolve_target(t.target, needs_of_all());
  } catch (const local::start_error& e) {
    for (const table_line& l : lines(t, expected_form(t.target))) {
      fail(subjects_.emplace_back(table_row{&t, l, 0, {}, {}}), e.what());
      runs_in_all_ -= given_.runs_a_row();
    }
    if (!e.log().empty()) fmt::print(stderr, "{}\n", e.log());
    return std::nullopt;
  }
}

// All of them at once, so that their rows are measured in turns.
void table_maker::measure_group(std::span<const named_target> group) {
  std::deque<table_place> places;
  std::vector<std::pair<table_place*, table_row*>> all;
  for (const named_target& t : group) {
    if (interrupts() > 0) return;
    std::optional<resolved_target> where = start_servers(t);
    if (!where) continue;
    table_place& at = places.emplace_back(table_place{t, std::move(*where)});
    at.where.topology = t.name;
    const std::vector<table_line> known = lines(t, at.where.form);
    runs_in_all_ += given_.runs_a_row() * known.size();
    runs_in_all_ -= given_.runs_a_row() * lines(t, expected_form(t.target)).size();
    for (const table_line& l : known)
      all.emplace_back(&at, &subjects_.emplace_back(table_row{&t, l, 0, {}, {}}));
  }
  progress_.set_runs_in_all(runs_in_all_);
  for (std::uint64_t repetition = 0; repetition < given_.runs_a_row() && !all.empty();
       ++repetition) {
    if (given_.runs_a_row() > 1) {
      progress_.log(fmt::format("round {} of {}", repetition + 1, given_.runs_a_row()));
    }
    for (const auto& [at, row] : all) {
      if (interrupts() > 0) return;
      ++runs_begun_;
      const bool is_needed = row->failure.empty() && !is_known(*row, repetition);
      if (is_needed) measure(*at, *row, repetition);
      progress_.count_run(is_needed);
      ++row->rounds_done;
      log_if_done(*row);
    }
    std::ranges::shuffle(all, std::mt19937_64{repetition});
  }
}

// Prints the line of a lock once all of its rows are complete.
void table_maker::log_if_done(const table_row& row) {
  std::vector<std::string> results;
  for (const table_row& other : subjects_) {
    if (other.target != row.target || other.lock_name() != row.lock_name()) continue;
    if (other.rounds_done < given_.runs_a_row()) return;
    const report::row r = merged_row(other);
    results.push_back(fmt::format("{} {}", r.sweep.empty() ? r.scenario : r.sweep,
                                  r.is_unmeasured() ? "not measured" : r.cell("tps") + "/s"));
  }
  progress_.log(fmt::format("{} on {}: {}", row.lock_name(), row.target->name, joined(results)));
}

// Keeps a preset within its time. A run may use whatever the remaining runs are not expected to
// need.
std::vector<std::string> table_maker::time_limit() const {
  using namespace std::chrono_literals;
  constexpr duration whole_preset = 570s;
  constexpr duration usual_run = 15s;
  if (given_.preset.empty()) return {};
  const auto runs_left =
      static_cast<std::int64_t>(std::max(runs_in_all_, runs_begun_) - runs_begun_);
  const duration left =
      static_cast<std::int64_t>(given_.runs_a_row()) * whole_preset - (real_clock{}.now() - began_);
  const duration limit = std::clamp<duration>(left - runs_left * usual_run, 5s, 180s);
  return {fmt::format("stop.at_most={}s",
                      std::chrono::duration_cast<std::chrono::seconds>(limit).count())};
}

// A failing row does not stop the others.
void table_maker::measure(table_place& at, table_row& row, std::uint64_t repetition) {
  std::vector<std::string> set{fmt::format("lock={}", row.of.lock->name), seed_of(repetition)};
  if (!row.of.option.empty()) set.push_back(fmt::format("options.{}", row.of.option));
  const std::optional<double> per_s = row.of.load > 0 ? capacity_of(row) : 0;
  if (!per_s)
    return fail(row,
                "cannot choose a rate for this row, because the lock's maximum throughput was not "
                "measured");
  const auto phase = phase_of(row.of.scenario, repetition);
  set.insert(set.end(), phase.begin(), phase.end());
  const auto limit = time_limit();
  set.insert(set.end(), limit.begin(), limit.end());
  const auto more = settings_of(given_, row.of, at.where.form, *per_s);
  set.insert(set.end(), more.begin(), more.end());
  progress_.show(row.name());
  try {
    const named_job job = find_job(row.of.scenario, set);
    run_request e{job.job, row.of.title(), out_, context_.arguments, {}, {}, exporter_};
    e.from = from_;
    e.on_progress = [&](const run::progress& p) {
      progress_.show(row.name(), p.now > run::phase::measuring && p.now != run::phase::loading
                                     ? 1
                                     : p.fraction);
    };
    const executed done = execute(context_.known, at.where, std::move(e));
    remember(exit_status(done.result));
    keep(row, repetition, done.written);
    index_["runs"].push_back(
        {{"row", row.name()}, {"repetition", repetition}, {"run", done.written.name}});
    if (!done.result.why.empty() && !given_.quiet) {
      progress_.clear();
      fmt::print(stderr, "lockmark: {}: {}\n", row.name(), done.result.why);
    }
    save();
  } catch (const no_server& failure) {
    fail(row, failure.what());
  } catch (const usage_error& failure) {
    // A job that cannot run on this target; on the very first row it is a usage error.
    progress_.clear();
    if (runs_begun_ == 1 && given_.layout() != report::layout::overview) throw;
    fail(row, failure.what());
  }
}

// The median of its runs so far in a closed loop.
std::optional<double> table_maker::capacity_of(const table_row& row) const {
  for (const table_row& other : subjects_) {
    const bool is_it = other.target == row.target && other.of.lock == row.of.lock &&
                       other.of.option == row.of.option && other.of.scenario == row.of.scenario &&
                       other.of.load == 0;
    if (!is_it || other.runs.empty()) continue;
    std::vector<report::row> runs;
    for (const auto& [repetition, run] : other.runs) runs.push_back(run);
    const double per_s = report::merged(std::move(runs))["tps"].value.value_or(0);
    if (per_s > 0) return per_s;
  }
  return std::nullopt;
}

void table_maker::keep(table_row& row, std::uint64_t repetition, const report::recorded_run& run) {
  row.runs.emplace(repetition, report::row_of(run));
  row.cases.push_back(report::test_case_of(run));
}

// What was measured before --resume. A run that was interrupted, or is no longer there, is made
// again. Of several runs of one repetition the last counts that was not disturbed, or else the
// last.
bool table_maker::is_known(table_row& row, std::uint64_t repetition) {
  std::optional<known_run> found;
  for (const nlohmann::json& one : index_["runs"]) {
    if (one.at("row") != row.name() || one.at("repetition") != repetition) continue;
    const std::filesystem::path folder = out_ / one.at("run").get<std::string>();
    if (!std::filesystem::exists(folder / "run.json")) continue;
    known_run next{report::read_run(folder)};
    if (!next.as_row.complete) continue;
    if (!found || found->was_disturbed() || !next.was_disturbed()) found = std::move(next);
  }
  if (!found || (given_.again && found->was_disturbed())) return false;
  keep(row, repetition, found->run);
  remember(status_of(found->as_row));
  return true;
}

// The table must be the same one: its rows are compared.
void table_maker::resume() {
  std::vector<std::string> settings = words_of(given_.load);
  settings.insert(settings.end(), given_.set.begin(), given_.set.end());
  if (!given_.preset.empty()) settings.push_back("--preset=" + given_.preset);
  if (!given_.sweep.key.empty()) settings.push_back("--sweep=" + given_.sweep.key);
  const nlohmann::json fresh{
      {"full", given_.full}, {"set", settings}, {"runs", nlohmann::json::array()}};
  index_ = fresh;
  if (given_.resume.empty()) return;
  const std::filesystem::path file = out_ / index_name;
  const std::string text =
      std::filesystem::exists(file) ? read_input_file(file, max_result_bytes) : "";
  index_ = nlohmann::json::parse(text, nullptr, false);
  if (!is_index(index_)) {
    throw usage_error(
        "--resume: {} does not contain a valid {}; give the folder of an interrupted table",
        given_.resume, index_name);
  }
  if (index_["full"] != fresh["full"] || index_["set"] != fresh["set"]) {
    throw usage_error(
        "--resume: the table in {} was started with different settings; use the same --full, --set "
        "and load options",
        given_.resume);
  }
}

void table_maker::fail(table_row& row, const std::string& why) {
  const std::string reason = without_logins(why);
  progress_.clear();
  if (std::ranges::count(subjects_, reason, &table_row::failure) == 0) {
    fmt::print(stderr, "lockmark: {}: {}\n", row.name(), reason);
  }
  row.cases.push_back(report::unmeasured(row.of.title(), row.name(), reason));
  row.failure = reason;
  remember(2);
}

// A failed lock is worst, then a missing row, then an unreliable one.
void table_maker::remember(int status) {
  const auto gravity = [](int s) { return s == 1 ? 3 : s == 2 ? 2 : s == 3 ? 1 : 0; };
  if (gravity(status) > gravity(status_)) status_ = status;
}

void table_maker::save() {
  result_.rows = rows();
  std::error_code ignored;
  if (!std::filesystem::exists(out_, ignored)) create_private_folders(out_);
  if (!save_tables(result_, given_)) remember(2);
  if (!cli::save(out_ / index_name, index_.dump(1))) remember(2);
}

}  // namespace lockmark::cli
