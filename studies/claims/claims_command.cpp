#include "studies/claims/claims_command.hpp"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "harness/output/sheet/sheet.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/next_step.hpp"
#include "runner/runner.hpp"
#include "runner/saved_command.hpp"
#include "studies/claims/report.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

constexpr std::uint64_t most_repetitions = 20;

bool is_fault(const claims::experiment& x) {
  return x.job.starts_with("faults/");
}

// By chance three runs differ from three others once in ten times, five from five once in 126. A
// lock that a fault breaks in one of seven phases shows it in 20 with 95 %.
std::uint64_t repetitions_of(const claims_options& g, const claims::experiment& x) {
  if (is_fault(x)) return g.full ? most_repetitions : 1;
  return g.full ? 5 : 3;
}

// "7" selects 7a, 7b and so on.
bool wanted(const claims_options& g, const claims::claim& c) {
  if (g.ids.empty()) return true;
  return std::ranges::any_of(g.ids, [&](const std::string& id) {
    return c.id == id || (c.id.size() == id.size() + 1 && c.id.starts_with(id) &&
                          std::isalpha(static_cast<unsigned char>(c.id.back())) != 0);
  });
}

std::vector<claims::claim> chosen(const claims_options& g) {
  auto all = claims::read_claims(workloads::shipped_claims(), "claims.yaml");
  std::vector<std::string> ids;
  ids.reserve(all.size());
  for (const auto& c : all) ids.push_back(c.id);
  std::erase_if(all, [&](const claims::claim& c) { return !wanted(g, c); });
  if (all.empty()) {
    throw usage_error("unknown claim \"{}\"; choose from {}", fmt::join(g.ids, " "),
                      fmt::join(ids, ", "));
  }
  return all;
}

// Repeats all experiments in turn, so that a machine that slows down affects all of them. A failing
// run does not stop the others.
claims::evidence gather(const claims_options& g, const claims::claim& what, runner& runs) {
  std::map<std::string, job_template> jobs;
  claims::runs_by_label made;
  for (std::uint64_t i = 0; i < most_repetitions; ++i) {
    for (const claims::experiment& x : what.experiments) {
      if (runner::is_interrupted() || i >= repetitions_of(g, x)) continue;
      job_changes changes{.defaults = {"lock=" + x.lock}, .overrides = x.set, .repetition = i};
      const planned_run plan{fmt::format("claim {}: {}", what.id, x.label), i,
                             x.job.substr(x.job.rfind('/') + 1),
                             jobs.try_emplace(x.job, x.job).first->second.resolve(g, changes)};
      if (i == 0) runs.folder().record_job(plan.row, plan.job);
      auto run = runs.resumed(plan);
      const bool is_new = !run;
      if (is_new) run = runs.run_isolated(plan, "local:" + x.topology);
      runs.use_progress_bar().count_run(is_new && run);
      if (run) made[x.label].push_back(std::move(*run));
    }
  }
  return claims::evidence(std::move(made));
}

std::uint64_t planned_runs(const claims_options& g, const std::vector<claims::claim>& all) {
  std::uint64_t runs = 0;
  for (const claims::claim& what : all) {
    for (const claims::experiment& x : what.experiments) runs += repetitions_of(g, x);
  }
  return runs;
}

int test_claims(const context& c, const claims_options& g, runner& runs) {
  std::vector<claims::tested> all;
  const auto result = [&] {
    return with_failures(claims::output_of(all, own_name(c)), runs.folder().index().failures);
  };
  const auto save = [&runs](const report::output& of) {
    for (const char* format : {"md", "json"}) {
      runs.save(fmt::format("claims.{}", format), report::render(of, format));
    }
  };
  const std::vector<claims::claim> planned = chosen(g);
  runs.use_progress_bar().set_runs_in_all(planned_runs(g, planned));
  for (const claims::claim& what : planned) {
    if (runner::is_interrupted()) break;
    claims::evidence found = gather(g, what, runs);
    const claims::judgement verdict = judge(what, found);
    runs.log(
        fmt::format("claim {}: {}: {}", what.id, claims::name_of(verdict.is), verdict.because));
    all.push_back({what, std::move(found), verdict});
    save(runs.publish(result()));
  }
  const report::output whole = runs.ended(result());
  if (!all.empty()) {
    save(whole);
    runs.save_report(whole);
  }
  return runs.finish(whole);
}

int print_list(const claims_options& g) {
  constexpr std::size_t id_width = 5;
  report::sheet summary;
  report::sheet_section& statements = summary.add_section();
  std::string full;
  for (const claims::claim& c : chosen(g)) {
    statements.add(
        {.text = c.says, .role = report::text_role::fact, .label = c.id, .label_width = id_width},
        {.most_lines = 1});
    full += fmt::format("{:3}  {}\n     predicted: {}\n", c.id, c.says, c.predicts);
  }
  summary.conclusion.add({"Name a claim to see its whole statement and its prediction."});
  print_listing(summary, full, g.output.verbose || !g.ids.empty());
  return 0;
}

claims::answer answer_named(const std::string& name) {
  using enum claims::answer;
  for (const claims::answer known : {confirmed, refuted, depends}) {
    if (name == claims::name_of(known)) return known;
  }
  return inconclusive;
}

// Uses the saved wording and verdict, because a later version may define the claim differently.
claims::tested claim_in(const claims::saved_claim& saved, const std::filesystem::path& file) {
  if (saved.claim.empty()) report::refuse_result(file.string(), "a claim has no name");
  claims::claim what;
  what.id = saved.claim;
  what.says = saved.says;
  what.predicts = saved.predicts;
  what.mind = saved.mind;
  claims::runs_by_label runs;
  for (const claims::saved_experiment& x : saved.experiments) {
    what.experiments.push_back({x.label, x.job, x.topology, x.lock, x.set});
    for (const std::string& name : x.runs) runs[x.label].push_back(run_beside(file, name));
  }
  return {what,
          claims::evidence(std::move(runs)),
          {answer_named(saved.verdict), saved.because, answer_named(saved.explanation),
           saved.explained_by}};
}

}  // namespace

report::output open_claims(const context& c, const std::filesystem::path& file) {
  const std::string text = read_result_file(file);
  std::vector<claims::tested> all;
  for (const auto& saved :
       stored::decode<std::vector<claims::saved_claim>>(saved_json::parse(text)))
    all.push_back(claim_in(saved, file));
  const auto index = read_index(file.parent_path(), "claims");
  return with_failures(claims::output_of(all, own_name(c)),
                       index ? index->failures : std::vector<failed_run>{});
}

int run_claims(const context& c, const claims_options& g) {
  if (g.list) return print_list(g);
  runner runs(c, g, "claims");
  return runs.conduct("claims", "lockmark claims", [&] { return test_claims(c, g, runs); });
}

}  // namespace lockmark::cli
