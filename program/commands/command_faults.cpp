// The fault catalogue on every lock that it concerns: a matrix of safe and violated.
#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>

#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/report/fault_matrix.hpp"
#include "program/commands/fault_selection.hpp"
#include "program/console/declare.hpp"
#include "program/console/output_file.hpp"
#include "program/console/terminal.hpp"
#include "program/runner/client_option.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/execute.hpp"
#include "program/runner/trial.hpp"
#include "workloads/fault_catalogue.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

struct faults_options : fault_request {
  std::string client;
  std::string format;
  std::string out = "runs/faults";
  bool quiet = false;
};

std::vector<std::string_view> known_scenarios() {
  return distinct(workloads::fault_catalogue(), &workloads::scenario::name);
}

void check_names(const faults_options& g) {
  const auto known = known_scenarios();
  for (const std::string& name : g.scenarios) {
    const auto is_one = [&](std::string_view one) { return matches_any(name, one); };
    if (name == "all" || std::ranges::any_of(known, is_one)) continue;
    throw usage_error("unknown scenario \"{}\"; choose from {}", name, joined(known));
  }
}

// The first comment of a scenario's job: its action and its point.
std::string explanation_of(std::string_view scenario) {
  const auto& jobs = workloads::shipped_jobs();
  std::string_view text = jobs.find(fmt::format("faults/{}", scenario))->second;
  std::string all;
  while (text.starts_with("# ")) {
    const auto end = text.find('\n');
    all += fmt::format("     {}\n", text.substr(2, end - 2));
    text.remove_prefix(end + 1);
  }
  return all;
}

int print_scenarios() {
  for (const std::string_view name : known_scenarios()) {
    fmt::print("{}\n{}", name, explanation_of(name));
  }
  return 0;
}

class matrix_maker {
 public:
  matrix_maker(const context& c, const faults_options& g) : context_(c), given_(g), out_(g.out) {}
  int make();

 private:
  void run(const trial& t);
  void save();

  const context& context_;
  const faults_options& given_;
  std::filesystem::path out_;
  std::vector<report::recorded_run> runs_;
  std::vector<std::string> skipped_;
  int failures_ = 0;
};

int matrix_maker::make() {
  const auto [trials, skipped] = select_faults(context_.known, given_);
  for (const std::string& line : skipped) {
    fmt::print(stderr, "skipped for {}\n", line);
    skipped_.push_back(line);
  }
  if (trials.empty()) {
    throw usage_error(
        "these scenarios have no runs that match --locks \"{}\" and --topologies \"{}\"",
        given_.locks, given_.topologies);
  }
  for (const trial& t : trials) {
    if (interrupts() == 0) run(t);
  }
  const auto cells = report::fault_cells(runs_);
  print_result(report::render(report::faults_output(runs_, {}), page_format(given_.format),
                              {width_of(stdout), style_of(screen_of(stdout))}));
  fmt::print(stderr, "matrix and run folders: {}\n", out_.string());
  if (failures_ > 0) return 2;
  if (interrupts() > 0) return 3;
  const auto failed = [](const report::fault_cell& c) { return c.violated > 0 || c.stuck > 0; };
  if (std::ranges::any_of(cells, failed)) return 1;
  const auto unfinished = [](const report::fault_cell& c) { return c.incomplete > 0; };
  return std::ranges::any_of(cells, unfinished) ? 3 : 0;
}

// A failing trial does not stop the others.
void matrix_maker::run(const trial& t) {
  try {
    runs_.push_back(run_trial(context_, t, out_, given_.quiet));
    if (!given_.quiet) {
      const auto cell = report::fault_cells({runs_.back()});
      fmt::print(stderr, "{}: {}\n", t.title, report::verdict_text(cell.front()));
    }
    if (const auto& why = runs_.back().content.at("run").at("why"); why.is_string()) {
      fmt::print(stderr, "lockmark: {}: could not finish: {}\n", t.title, why.get<std::string>());
    }
    save();
  } catch (const std::runtime_error& failure) {
    fmt::print(stderr, "lockmark: {}: {}\n", t.title, failure.what());
    ++failures_;
  }
}

void matrix_maker::save() {
  const report::output result = report::faults_output(runs_, skipped_);
  const bool page = cli::save(out_ / "faults.md", report::render(result, "md"));
  if (!cli::save(out_ / "faults.json", report::render(result, "json")) || !page) ++failures_;
}

}  // namespace

command_action faults_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<faults_options>();
  app.add_option("scenarios", g->scenarios,
                 "scenarios to run, given as names, glob patterns or all; omit this argument to "
                 "list the scenarios")
      ->type_name("SCENARIO");
  app.add_option("--locks", g->locks, "test only the locks that match this glob pattern")
      ->type_name("LOCK")
      ->capture_default_str();
  declare_client(app, g->client);
  app.add_option("--topologies", g->topologies,
                 "use only the topologies that match this glob pattern")
      ->type_name("TOPOLOGY")
      ->capture_default_str();
  app.add_option("--repeat", g->repeat,
                 "number of runs for each combination of scenario, lock and topology")
      ->type_name("N")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  declare_set(app, g->set, "override a job key in every scenario (repeatable)");
  declare_page_format(app, g->format);
  declare(app, "--out", g->out, "DIR", "folder for faults.md, faults.json and the run folders");
  app.add_flag("--quiet", g->quiet, "suppress progress messages");
  app.footer(
      "Exit status:\n"
      "  0  no safety violation was observed\n"
      "  1  a lock had a safety violation (even an expected one) or was STUCK\n"
      "  2  usage error, or a run could not start\n"
      "  3  interrupted, or a run could not finish\n\n"
      "Examples:\n"
      "  lockmark faults holder_paused --locks redis/lua\n"
      "  lockmark faults 'redlock_*' --repeat 5\n"
      "  lockmark faults all --client my_lock.py --topologies redis\n"
      "  lockmark faults all --topologies zookeeper-3");
  return [c, g] {
    if (g->scenarios.empty()) return print_scenarios();
    check_names(*g);
    std::vector<std::string> locks{g->locks};
    select_client(g->client, locks, g->set);
    g->locks = locks.front();
    interrupts();
    return matrix_maker(c, *g).make();
  };
}

}  // namespace lockmark::cli
