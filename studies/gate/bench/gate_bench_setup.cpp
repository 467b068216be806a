// What a session of the gate compares: its metrics, its blocks and the code of its two sides.
#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "harness/base/lists.hpp"
#include "harness/base/stats/confidence.hpp"
#include "harness/base/stats/median.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/rows/row.hpp"
#include "studies/gate/bench/gate_bench.hpp"
#include "studies/gate/decision/latencies.hpp"
#include "studies/gate/decision/metric_names.hpp"

namespace lockmark::cli {
namespace {

// Below this, a server has counted little more than lockmark's own queries.
constexpr double least_commands_per_grant = 0.5;
// With fewer attempts in a block, those queries are a large part of its count.
constexpr std::uint64_t fewest_attempts_for_server_count = 20;

bool is_pooled_tail(const gate::metric& m) {
  return m.summary == gate::summary_kind::pooled_tail;
}

// The fingerprint of a script says nothing about the executable that it starts.
bool is_wrapper_script(const std::string& program) {
  std::ifstream in(program, std::ios::binary);
  return in.get() == '#' && in.get() == '!';
}

gate::side_identity identity_of_stored(const std::vector<stored_run>& all) {
  gate::side_identity first = gate::identity_of(all.front().run);
  const auto fingerprint = [](const stored_run& one) {
    return gate::identity_of(one.run).client_fingerprint;
  };
  first.is_partial = first.is_partial || distinct(all, fingerprint).size() > 1;
  return first;
}

// The number of an operation's attempts varies from block to block, so a metric needs twice as many
// as its minimum.
void drop_rare_operations(std::vector<gate::metric>& metrics,
                          std::initializer_list<const report::recorded_run*> runs,
                          std::vector<std::string>& notes) {
  std::vector<std::string> dropped;
  std::erase_if(metrics, [&](const gate::metric& m) {
    const std::string_view operation = gate::operation_in(m.name);
    if (operation.empty() || m.is_required) return false;
    const auto needed = 2 * stats::samples_needed(std::max(0.5, gate::figure_of(m.name).q));
    const bool is_rare = std::ranges::any_of(runs, [&](const report::recorded_run* run) {
      return report::operation_of(*run, operation).samples < static_cast<std::uint64_t>(needed);
    });
    if (is_rare) dropped.push_back(gate::label_of(m.name));
    return is_rare;
  });
  if (dropped.empty()) return;
  notes.push_back(fmt::format(
      "not compared, because a block has too few such attempts: {}; use longer blocks (--block)",
      joined(dropped)));
}

}  // namespace

// A pooled metric follows its typical metric, unless the user names it.
std::vector<gate::metric> gate_bench::candidates_for_comparison() const {
  const bool alone = gate::nobody_waits(candidate_.job.job) &&
                     (!plan_.stored.empty() || gate::nobody_waits(baseline_.job.job));
  const auto is_named = [this](std::string_view name) {
    return std::ranges::count(plan_.metrics, name, &gate::metric::name) > 0;
  };
  std::vector<gate::metric> all;
  for (gate::metric& m : gate::metrics_of(candidate_.job.job, alone)) {
    const std::string typical(gate::typical_name(m.name));
    m.is_required = is_named(m.name);
    if (!plan_.metrics.empty() && !m.is_required && !is_named(typical)) continue;
    const std::string bare = typical.substr(typical.find('.') + 1);
    if (std::ranges::count(plan_.left_out, bare) > 0) continue;
    // A finite stock may not last for enough commits.
    if (!m.is_required && candidate_.job.job.stock > 0 &&
        gate::figure_of(m.name).from == report::source::writes &&
        std::cmp_less(candidate_.job.job.stock, stats::samples_needed(gate::figure_of(m.name).q)))
      continue;
    for (const std::string& name : {bare, typical, m.name}) {
      if (plan_.tolerated.contains(name)) m.tolerated = plan_.tolerated.at(name);
    }
    m.shares_server = plan_.stored.empty() && baseline_.what.target == candidate_.what.target;
    all.push_back(std::move(m));
  }
  return all;
}

void gate_bench::choose_metrics(const report::recorded_run& baseline,
                                const report::recorded_run& candidate) {
  if (report::row_of(candidate).is_control)
    throw usage_error(
        "the candidate is a control, which loses updates; compare it with lockmark table");
  const bool by_name = !plan_.metrics.empty();
  metrics_ = candidates_for_comparison();
  drop_rare_operations(metrics_, {&baseline, &candidate}, notes_);
  metrics_ = gate::measured_by(metrics_, by_name, candidate, "the candidate");
  metrics_ = gate::measured_by(metrics_, by_name, baseline, "the baseline");
  for (const stored_run& one : plan_.stored) drop_missing_metrics(one.run);
  if (metrics_.empty()) {
    const auto takeover = [](const report::recorded_run& run) {
      return run.standby ? run.standby->text : "unknown";
    };
    throw usage_error(
        "cannot compare the takeovers of this standby job; baseline: {}; candidate: {}",
        takeover(baseline), takeover(candidate));
  }
  if (candidate_.job.job.is_standby()) return;
  const auto lacks_latencies = [](const stored_run& one) {
    return gate::read_latencies(one.run, one.folder).empty();
  };
  if (std::ranges::any_of(metrics_, is_pooled_tail) &&
      std::ranges::any_of(plan_.stored, lacks_latencies)) {
    const char* const why = "a stored run has no readable latency.hlog";
    if (std::ranges::find_if(metrics_, is_pooled_tail)->is_required) {
      throw usage_error("--metrics: cannot compare pooled_p99, because {}", why);
    }
    std::erase_if(metrics_, is_pooled_tail);
    notes_.push_back(fmt::format("pooled p99 was not compared, because {}", why));
  }
  if (by_name) return;
  const auto by_server = std::ranges::find(metrics_, true, &gate::metric::is_counted_by_server);
  const auto is_unused = [&by_server](const report::recorded_run& run) {
    return gate::value_of(by_server->name, run, "") < least_commands_per_grant;
  };
  const char* why = nullptr;
  if (std::ranges::count(metrics_, "commands_per_acquire", &gate::metric::name) > 0) {
    // The clients' own count is better, because it leaves out other traffic.
  } else if (by_server == metrics_.end()) {
    why = "the server did not count them";
  } else if (!candidate_.job.job.faults.empty() || !baseline_.job.job.faults.empty()) {
    why = "a fault can reset the server's counters";
  } else if (report::row_of(candidate).samples() < fewest_attempts_for_server_count) {
    why = "lockmark's own queries would distort the server's count for so few attempts";
  } else if (is_unused(baseline) && is_unused(candidate)) {
    why = "the clients sent hardly any to the target";
  } else {
    return;
  }
  if (by_server != metrics_.end()) metrics_.erase(by_server);
  if (why != nullptr) {
    notes_.push_back(fmt::format("commands were not compared, because {}", why));
  }
}

// On many keys, clients seldom meet, so a block may have no hand-off. That must not keep the gate
// from deciding on the other metrics.
void gate_bench::drop_missing_metrics(const report::recorded_run& run) {
  for (std::size_t index = metrics_.size(); index-- > 0;) {
    const gate::metric& m = metrics_[index];
    if (m.is_required || !gate::lacks_events_for(m, run)) continue;
    notes_.push_back(
        fmt::format("{} was not compared, because clients waited for each other too rarely",
                    gate::label_of(m.name)));
    const auto place = static_cast<std::ptrdiff_t>(index);
    metrics_.erase(metrics_.begin() + place);
    if (!stored_medians_.empty()) stored_medians_.erase(stored_medians_.begin() + place);
    if (session_) session_->drop_metric(index);
  }
}

// The first pair determines which metrics can be compared.
void gate_bench::begin_session(const report::recorded_run& baseline,
                               const report::recorded_run& candidate) {
  choose_metrics(baseline, candidate);
  for (const message& reason : report::row_of(candidate).reasons) {
    if (reason.is(finding_type::even_arrivals)) notes_.push_back(text_of(reason));
  }
  outcome_.started_utc = candidate.run.started_utc;
  outcome_.provenance = candidate.content().at("provenance");
  outcome_.candidate_lock = report::name_of_lock(candidate);
  outcome_.candidate = side_text(candidate_.what, outcome_.candidate_lock, *candidate_.where);
  if (!plan_.stored.empty()) return begin_with_stored(candidate);
  outcome_.baseline = side_text(baseline_.what, report::name_of_lock(baseline), *baseline_.where);
  session_.emplace(metrics_);
  if (plan_.is_quick) session_->prefer_speed();
  if (pairing() == gate::pairing::paired_executables) session_->distrust_control();
}

void gate_bench::begin_with_stored(const report::recorded_run& candidate) {
  const std::string here = gate::host_fingerprint(candidate);
  elsewhere_ = std::ranges::any_of(
      plan_.stored, [&](const stored_run& one) { return gate::host_fingerprint(one.run) != here; });
  std::vector<gate::block> blocks;
  blocks.reserve(plan_.stored.size());
  for (const stored_run& one : plan_.stored) {
    blocks.push_back(gate::block_of(metrics_, one.run, "the baseline", pairing()));
    blocks.back().latencies = gate::read_latencies(one.run, one.folder);
    // From another machine: the difference is already known.
    if (elsewhere_) blocks.back().control.reset();
  }
  for (std::size_t m = 0; m < metrics_.size(); ++m) {
    stored_medians_.push_back(stats::median(gate::values_of({blocks}, m)));
  }
  session_.emplace(metrics_, std::move(blocks));
  const report::recorded_run& first = plan_.stored.front().run;
  outcome_.stored = first.name;
  outcome_.baseline = fmt::format("{} stored run{}, {} on {}", plan_.stored.size(),
                                  plan_.stored.size() == 1 ? "" : "s", report::name_of_lock(first),
                                  first.run.target);
  if (gate::identity_of(first).lockmark_version != gate::identity_of(candidate).lockmark_version) {
    notes_.emplace_back(
        "another build of lockmark made the stored runs, so the control lock cannot tell a slower "
        "build from a slower machine; compare two builds with with=");
  }
}

gate::pairing gate_bench::pairing() const {
  if (!plan_.stored.empty()) return gate::pairing::stored;
  return baseline_.binary_fingerprint == candidate_.binary_fingerprint &&
                 (baseline_.what.program == candidate_.what.program ||
                  !is_wrapper_script(candidate_.what.program))
             ? gate::pairing::paired
             : gate::pairing::paired_executables;
}

gate::block gate_bench::block_of(const report::recorded_run& run, const used_side& side) const {
  gate::block b = gate::block_of(metrics_, run, "the " + side.what.name, pairing());
  if (std::ranges::none_of(metrics_, is_pooled_tail)) return b;
  b.latencies = gate::read_latencies(run, runner_.folder().path() / run.name);
  if (b.latencies.empty()) {
    throw run_failure(
        fmt::format("cannot read latency.hlog of the {}'s run {}", side.what.name, run.name));
  }
  return b;
}

gate::side_identity gate_bench::identity_of(const report::recorded_run& run,
                                            const used_side& side) {
  gate::side_identity found = gate::identity_of(run);
  found.binary_fingerprint = side.binary_fingerprint;
  found.is_partial = found.is_partial || is_wrapper_script(side.what.program);
  return found;
}

void gate_bench::add_identities(gate::outcome& o) const {
  const bool is_stored = !plan_.stored.empty();
  // A side that never ran is known only by its executable.
  const auto known = [](const used_side& side) {
    return side.identity.value_or(
        gate::side_identity{.binary_fingerprint = side.binary_fingerprint, .is_partial = true});
  };
  const gate::side_identity baseline =
      is_stored ? identity_of_stored(plan_.stored) : known(baseline_);
  const gate::side_identity candidate = known(candidate_);
  o.sides = {baseline, candidate};
  if (o.found.pairs == 0) return;
  const bool setups_differ = is_stored || baseline_.what.target != candidate_.what.target ||
                             gate::jobs_differ(baseline_.job.job, candidate_.job.job);
  gate::likeness alike = gate::compare_identities(baseline, candidate, setups_differ);
  gate::compare_protocols(baseline, candidate, o.found);
  o.is_identical = alike.is_identical;
  if (!alike.note.empty()) o.found.notes.insert(o.found.notes.begin(), std::move(alike.note));
}

}  // namespace lockmark::cli
