#include "studies/gate/gate_command.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/output/limits/threshold_check.hpp"
#include "runner/console/output_file.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/saved_command.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/saving/junit_names.hpp"
#include "runner/servers/lock_names.hpp"
#include "studies/gate/bench/gate_bench.hpp"
#include "studies/gate/bench/stored_baseline.hpp"
#include "studies/gate/bench/user_commit.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/exports.hpp"
#include "studies/gate/report/history.hpp"
#include "studies/gate/report/prometheus.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

// A few more than a p50 or a p99 needs.
constexpr int samples_for_median = 24;
constexpr int samples_for_p99 = 370;
constexpr duration short_block = 200ms;

bool compares_p99(const gate_options& g) {
  return g.compared.empty() ? !g.quick
                            : std::ranges::count(g.compared, "acquire_p99", gate::typical_name) +
                                      std::ranges::count(g.compared, "operation_p99") >
                                  0;
}

bool injects_faults(const gate_options& g, const job_template& job) {
  const auto sets_a_fault = [](const std::string& text) {
    return text.find("faults.") != text.npos;
  };
  return !job.draft().faults.empty() || std::ranges::any_of(g.set, sets_a_fault) ||
         std::ranges::any_of(g.baseline, sets_a_fault) ||
         std::ranges::any_of(g.candidate, sets_a_fault);
}

// The shorter the blocks, the more alike the noise in the two blocks of a pair. They also let the
// pooled metrics see more pairs. If clients queue or arrive at a rate, the load needs more time.
bool suits_short_blocks(const gate_options& g, const gate_plan& plan) {
  const auto is_pooled = [](const std::string& name) {
    return gate::typical_name(name) == "acquire_p99" || gate::typical_name(name) == "throughput";
  };
  if (!g.compared.empty() && std::ranges::none_of(g.compared, is_pooled)) return false;
  if (!g.block.empty() || !plan.stored.empty() || !plan.limits.empty()) return false;
  if (g.agents.agents > 0 || !g.agents.hosts.empty()) return false;
  return std::ranges::all_of(std::array{&plan.baseline, &plan.candidate}, [&](const gate_side* s) {
    const config::job job = plan.job.resolve({}, {.defaults = s->set});
    return gate::nobody_waits(job) && job.loop == config::loop_kind::closed &&
           job.participants == 0 && !job.has_timeline();
  });
}

// The job without what only one side sets.
config::job common_job(const gate_options& g, const gate_plan& plan) {
  config::job job = plan.job.draft();
  for (const std::string& setting : plan.job.assignments(g, {})) config::apply_set(job, setting);
  return job;
}

// The attempts that a block needs for limits on a success rate, and for the limits and metrics that
// name an operation.
int samples_for_checks(const gate_options& g, const gate_plan& plan) {
  const config::job job = common_job(g, plan);
  double most = 0;
  const auto need = [&](const std::string& operation, double of_its_own, const std::string& where) {
    const double share =
        operation.empty() ? 1 : config::check_operation(job, operation, where).share;
    most = std::max(most, 1.5 * of_its_own / share);
  };
  const auto need_for_metric = [&](const std::string& operation, const std::string& metric,
                                   const std::string& where) {
    const bool is_tail = metric.find("p9") != std::string::npos;
    if (!operation.empty()) need(operation, is_tail ? samples_for_p99 : samples_for_median, where);
  };
  for (const gate::threshold& limit : plan.limits) {
    need_for_metric(limit.operation, limit.figure, limit.name());
    const auto in_all_blocks = static_cast<double>(gate::attempts_to_meet(limit));
    need(limit.operation, in_all_blocks / gate::first_rounds, limit.name());
  }
  for (const std::string& name : g.compared)
    need_for_metric(std::string(gate::operation_in(name)), name, "--metrics");
  return static_cast<int>(std::min(most, 1e9));
}

std::vector<std::string> stop_settings(const gate_options& g, const gate_plan& plan) {
  const int for_checks = samples_for_checks(g, plan);
  if (g.block.empty() && common_job(g, plan).is_standby()) return {};
  if (!g.block.empty()) {
    if (common_job(g, plan).burst > 0) {
      throw usage_error(
          "--block: each block of this job is one burst; for longer blocks, raise load.burst");
    }
    if (!common_job(g, plan).stages.empty())
      throw usage_error("--block: has no effect, because load.stages sets the length of a block");
    const auto block = config::parse_duration(g.block);
    if (!block) throw usage_error("--block: {}", block.error().sentence);
    if (*block < 500ms) throw usage_error("--block: must be at least 500ms");
    return {"stop.samples=0", "stop.duration=" + config::print_duration(*block),
            "stop.at_most=" + config::print_duration(3 * *block)};
  }
  // Percentiles are comparable only between runs of similar length.
  if (!plan.stored.empty() && !g.quick) {
    const config::job stored = job_of_stored_run(plan.stored.front().run);
    // The first blocks of a gate's candidate have a shorter limit.
    const duration at_most =
        std::max(stored.stop_at_most, job_of_stored_run(plan.stored.back().run).stop_at_most);
    return {fmt::format("stop.samples={}", stored.stop_samples),
            "stop.duration=" + config::print_duration(stored.stop_duration),
            "stop.at_most=" + config::print_duration(at_most)};
  }
  bool needs_p99 = compares_p99(g);
  // A short block could lack the samples for a rare percentile.
  bool needs_more = false;
  for (const gate::threshold& limit : plan.limits) {
    const bool is_tail = limit.figure.find("p9") != std::string::npos;
    needs_p99 = needs_p99 || is_tail;
    needs_more = needs_more || (is_tail && limit.figure.size() > std::string_view("p99").size());
  }
  duration length = plan.has_short_blocks ? short_block : 1s;
  if (needs_more && !g.quick) length = 6s;
  // A block that ends before its faults do is INVALID.
  if (injects_faults(g, plan.job)) length = std::max<duration>(6s, plan.job.draft().stop_duration);
  return {fmt::format("stop.samples={}",
                      std::max(for_checks, needs_p99 ? samples_for_p99 : samples_for_median)),
          "stop.duration=" + config::print_duration(length),
          "stop.at_most=" + config::print_duration(std::max<duration>(18s, length))};
}

void check_metric(const char* option, const std::string& name, const config::job& job) {
  const auto known = gate::metrics_of(job, true);
  if (std::ranges::find(known, name, &gate::metric::name) != known.end()) return;
  throw usage_error(
      "{}: unknown metric {}; choose from {}", option,
      config::in_quotes(gate::option_name_of(name)),
      joined(known, [](const gate::metric& m) { return gate::option_name_of(m.name); }));
}

std::map<std::string, double> tolerances(const std::vector<std::string>& texts,
                                         const config::job& job) {
  std::map<std::string, double> all;
  for (const std::string& text : texts) {
    const auto equals = std::min(text.find('='), text.size());
    const std::string name = gate::released_name(text.substr(0, equals));
    check_metric("--tolerate", name, job);
    std::string share = text.substr(std::min(equals + 1, text.size()));
    if (share.ends_with('%')) share.pop_back();
    const auto percent = config::parse_number(share);
    if (!percent || *percent < 0 || *percent > 1000) {
      throw usage_error("--tolerate: expected METRIC=SHARE, such as p99=20%, not {}",
                        config::in_quotes(text));
    }
    all[name] = *percent / 100;
  }
  return all;
}

// Whether the value in the user's file replaces the gate's default. A resumed session goes on as it
// began, and earlier releases did not use these values.
template <class T>
bool uses_file(const gate_plan& plan, const char* key, T config::job::* member) {
  return plan.job.file_sets(key) &&
         (!plan.resumed_job || *plan.resumed_job.*member == plan.job.draft().*member);
}

// Short blocks have no queues to fill. A candidate must warm up as the stored runs did.
duration warmup_of(const gate_options& g, const gate_plan& plan) {
  const duration stored_block = plan.stored.empty()
                                    ? duration::max()
                                    : job_of_stored_run(plan.stored.front().run).stop_duration;
  if (plan.has_short_blocks || stored_block == short_block) return short_block;
  return g.quick || stored_block < 500ms ? 500ms : 1000ms;
}

// The settings of both sides. The seed is not among them, because each pair has its own.
std::vector<std::string> common_settings(const gate_options& g, const gate_plan& plan) {
  command_options without_seed = static_cast<const command_options&>(g);
  without_seed.load.seed.clear();
  job_changes changes{.defaults = stop_settings(g, plan)};
  // A trace would replace the length that --block sets.
  if (!g.block.empty() && !g.load.trace.empty()) without_seed.load.duration = g.block;
  // The user's own warm-up applies, unless stored runs had another one.
  const bool keeps_warmup =
      uses_file(plan, "warmup", &config::job::warmup) &&
      (plan.stored.empty() ||
       job_of_stored_run(plan.stored.front().run).warmup == plan.job.draft().warmup);
  if (!keeps_warmup)
    changes.defaults.push_back("warmup=" + config::print_duration(warmup_of(g, plan)));
  if (!uses_file(plan, "floor", &config::job::floor)) changes.defaults.emplace_back("floor=50ms");
  std::ranges::copy(g.lock_settings(), std::back_inserter(changes.defaults));
  return plan.job.assignments(without_seed, changes);
}

// The runner's agents and live metrics exist only in this process, so the blocks have to run here.
// The process of another lockmark starts its own agents, and only its finished runs are exported.
void choose_processes(gate_options& g, gate_plan& plan) {
  const bool is_watched = !g.metrics.metrics.empty() || !g.metrics.push.empty();
  if (plan.baseline.program == this_lockmark && plan.candidate.program == this_lockmark) {
    plan.in_process = is_watched || g.agents.agents > 0 || !g.agents.hosts.empty();
    return;
  }
  plan.agents = agent_arguments(std::exchange(g.agents, {}));
}

// Completes the name of each side's lock, and reports the settings that a side would not use.
void complete_sides(const catalogue& known, const gate_options& g, gate_plan& plan) {
  std::vector<unused_setting> unused;
  for (gate_side* side : {&plan.baseline, &plan.candidate}) {
    if (side == &plan.baseline && !plan.stored.empty()) continue;
    const config::job job = plan.job.resolve({}, {.defaults = side->set});
    if (const std::string lock = full_lock_name(known, job.lock, side->target); lock != job.lock) {
      std::erase_if(side->set, [](const std::string& s) { return key_in(s) == "lock"; });
      side->set.push_back("lock=" + lock);
    }
    std::ranges::move(unused_settings(plan.job, g, job, {"--" + side->name, side->own_set}, {},
                                      "the gate chooses the length of its blocks (see --block)"),
                      std::back_inserter(unused));
  }
  report_unused(unused, g);
}

gate_plan plan_of(const catalogue& known, gate_options& g, const result_index& index) {
  if (g.against.empty() && g.baseline.empty() && g.candidate.empty()) {
    throw usage_error(
        "nothing to compare; describe the two sides, as in --baseline on=redis://old --candidate "
        "on=redis://new, or give stored runs with --against");
  }
  if (!g.against.empty() && !g.baseline.empty()) {
    throw usage_error("--against and --baseline cannot be used together");
  }
  for (std::string& name : g.compared) name = gate::released_name(name);
  gate_plan plan{.job = job_or_replay(g.job, g)};
  plan.job.check_values(g);
  if (!index.jobs.empty())
    plan.resumed_job = config::draft_job(index.jobs.begin()->second, "the saved job");
  gate_side common;
  common.program = this_lockmark;
  common.target = g.target();
  plan.is_quick = g.quick;
  plan.limits = read_limits(g.limits);
  plan.stored = read_stored_baseline(g.against);
  plan.job_argument = g.job.empty() ? replay_job : g.job;
  const auto read_sides = [&] {
    common.set = common_settings(g, plan);
    plan.candidate = read_side(common, "candidate", g.candidate);
    plan.baseline = read_side(common, "baseline", g.baseline);
    apply_load_words(plan.candidate, g.load.clients, plan.job.draft());
    apply_load_words(plan.baseline, g.load.clients, plan.job.draft());
  };
  read_sides();
  plan.has_short_blocks = suits_short_blocks(g, plan);
  if (plan.has_short_blocks) read_sides();
  if (!g.target().empty() && plan.candidate.target != g.target() &&
      (plan.baseline.target != g.target() || !g.against.empty())) {
    warn_of_unused_target(config::redacted_argument(g.target()), "on= replaces it on every side");
  }
  complete_sides(known, g, plan);
  plan.may_cut_blocks = std::ranges::count(g.set, "stop.at_most", key_in) == 0 &&
                        std::ranges::count(plan.candidate.own_set, "stop.at_most", key_in) == 0;
  choose_processes(g, plan);
  const config::job job = plan.job.resolve({}, {.defaults = plan.candidate.set});
  for (const std::string& name : g.compared) {
    check_metric("--metrics", name, job);
    plan.metrics.push_back({name});
  }
  // The p99 of one second is mostly noise, and rests on few attempts.
  const bool is_small_burst = job.burst > 0 && job.burst < samples_for_p99;
  if ((g.quick || is_small_burst) && g.compared.empty())
    plan.left_out = {"acquire_p99", "operation_p99"};
  plan.tolerated = tolerances(g.tolerated, job);
  plan.seed = seed_option(g).value_or(plan.job.file_sets("seed") ? plan.job.draft().seed
                                                                 : std::random_device{}());
  return plan;
}

void append(const std::string& file, const std::string& line) {
  try {
    append_to_file(file, line);
  } catch (const file_error& e) {
    throw usage_error("--history: {}", e.what());
  }
}

// A saved side is hidden from its first secret onward, so different gates could get the same JUnit
// names. The parsed sides hide less, and are saved as a label.
void label_hidden_sides(gate_options& g, const gate_plan& plan, result_index& index) {
  const auto is_side = [](const std::string& word) {
    return word.starts_with("--baseline=") || word.starts_with("--candidate=");
  };
  const auto has_secret = [&is_side](const std::string& word) {
    return is_side(word) && word.find(hidden) != std::string::npos;
  };
  const auto is_label = [](const std::string& word) { return word.starts_with("--junit-label="); };
  if (std::ranges::none_of(g.saved, has_secret) || std::ranges::any_of(g.saved, is_label)) return;
  const auto quoted = [](const std::string& word) {
    return word.contains(' ') ? "'" + word + "'" : word;
  };
  std::vector<std::string> options = g.saved;
  std::erase_if(options, is_side);
  for (const gate_side* side : {&plan.baseline, &plan.candidate}) {
    if (side->target != g.target()) {
      options.push_back(
          fmt::format("--{}=on={}", side->name, shown_target(side->target)));
    }
    if (!side->own.empty())
      options.push_back(fmt::format("--{}={}", side->name, joined(side->own, quoted, " ")));
  }
  g.saved.push_back("--junit-label=" + junit_label(options, plan.job.name(), index.directory));
  index.options.push_back(g.saved.back());
}

int compare_sides(const context& c, gate_options& g, runner& runs) {
  if (!g.otava.empty() && g.history.empty()) {
    throw usage_error("--otava requires --history, because it exports the history file");
  }
  const output_file otava("--otava", g.otava);
  const output_file benchmark("--benchmark-json", g.benchmark_json);
  const output_file bencher("--bencher-json", g.bencher_json);
  if (g.resume.empty()) {
    benchmark.remove_stale();
    bencher.remove_stale();
  }
  if (!g.history.empty()) append(g.history, "");
  if (otava) check_input_size(g.history, max_result_bytes);
  gate_plan plan = plan_of(c.known, g, runs.folder().index());
  if (!runs.host().starts_processes()) plan.in_process = true;
  label_hidden_sides(g, plan, runs.folder().index());
  // A resumed session needs the same order of the sides.
  if (g.load.seed.empty()) {
    runs.folder().index().options.push_back(fmt::format("--seed={}", plan.seed));
  }
  gate_bench bench(std::move(plan), runs);
  // Status 2 means that an error ended the session.
  if (runs.folder().earlier_status().value_or(2) != 2) {
    return runs.finish(open_result(c, {"gate", runs.folder().path() / "gate.json"}, open_gate));
  }
  gate::outcome o = bench.measure();
  o.commit = g.commit.empty() ? detect_user_commit(runs.folder().path()) : g.commit;
  const report::output result = runs.ended(gate::output_of(o));
  for (const char* format : {"json", "md"}) {
    runs.save(fmt::format("gate.{}", format), report::render(result, format));
  }
  runs.save_report(result);
  if (const std::optional<std::string>& error = bench.error()) {
    if (!runs.prints_result_beside_messages()) print_message("lockmark: " + *error);
    return runs.finish(result);  // without exports, which others would take for a measurement
  }
  runs.save("benchmark.json", gate::benchmark_action_json(o));
  runs.save("bencher.json", gate::bencher_json(o, g.bmf_version));
  if (!g.history.empty()) append(g.history, gate::history_line(o));
  if (benchmark) benchmark.write(gate::benchmark_action_json(o));
  if (bencher) bencher.write(gate::bencher_json(o, g.bmf_version));
  if (otava) {
    // The limit was checked before the session, whose own line must not make the export fail.
    otava.write(
        gate::otava_csv(gate::parse_history(read_input_file(g.history, 2 * max_result_bytes))));
  }
  return runs.finish(result);
}

}  // namespace

report::output open_gate(const std::filesystem::path& file) {
  return gate::output_of(gate::read_outcome(read_result_file(file), file.string()));
}

int run_gate(const context& c, gate_options& g) {
  runner runs(c, g, "gate");
  const std::string job = std::filesystem::path(g.job.empty() ? replay_job : g.job).stem();
  // A dashboard would otherwise go on showing the previous gate.
  runs.export_conclusion(
      {metrics::add_gate, {{"job", job}, {"verdict", "INCONCLUSIVE"}, {"invalid", true}}});
  return runs.conduct("gate " + job, "session", [&] { return compare_sides(c, g, runs); });
}

}  // namespace lockmark::cli
