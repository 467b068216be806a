#include "harness/output/run/verdict_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/output.hpp"
#include "harness/output/rows/cause.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_listed_findings = 5;
constexpr std::size_t most_listed_violations = 3;
constexpr std::size_t most_logged_texts = 3;

// The brief wording has no bound on the violation rate.
enum class wording : std::uint8_t { full, brief };

std::string unknown_text(const row& r) {
  if (!r["violations"].value) return "unknown: " + r.verdict().reason();
  const char* const why = r.obligations.has(verdicts::kind::one_target, verdicts::state::refuted)
                              ? "the target was not one cluster"
                          : r.complete ? "the requested experiment did not take place"
                                       : "the run did not finish";
  return fmt::format("unknown: no violation was observed, but {}", why);
}

std::string exclusion_text(const recorded_run& run, const row& r, wording how) {
  const stored::verdict_section& verdict = run.verdict;
  if (verdict.probe.state == "granted_twice") return r.verdict().headline();
  if (run.violations() > 0) {
    const std::string cause = verdict.cause ? "; " + text_of(*verdict.cause) : "";
    if (run.writes.message && run.safety.lost_updates > 0)
      return "NOT HELD: " + text_of(*run.writes.message) + cause;
    return fmt::format("NOT HELD: {} violation{}{}{}", run.violations(),
                       run.violations() == 1 ? "" : "s",
                       r.only_stale_tokens ? " of fencing token order" : "", cause);
  }
  if (r.untested) {
    const bool was_probed =
        !r.is_control && verdict.probe.state == "passed" &&
        std::ranges::any_of(r.obligations.all(), &verdicts::obligation::is_note);
    return text_of(*r.untested) + (was_probed ? "; the lock probe passed" : "");
  }
  if (r.lock_state() == verdicts::lock_state::unknown) return unknown_text(r);
  const std::uint64_t chances = verdict.exposure.chances;
  const std::string of = exposure_text(verdict.exposure.of);
  if (chances == 0) return fmt::format("held, but there were no {} to test the lock", of);
  const double below = verdict.exposure.violation_share_below_95;
  const char* const held = r.partly_checked ? "held in the part that was checked" : "held";
  if (below > 0.5) {
    return fmt::format("{}: no violation in {} {} (too few to estimate a violation rate)", held,
                       chances, of);
  }
  if (how == wording::brief)
    return fmt::format("{}: no violation in {} {}", held, with_separators(chances), of);
  return fmt::format(
      "{}: no violation in {} {} (violation rate below 1 in {:.0f}, with 95 % confidence)", held,
      chances, of, std::floor(1 / below));
}

std::string verdict_text(const recorded_run& run, const row& r, wording how) {
  if (!r.stuck() || !r.progress_note) return exclusion_text(run, r, how);
  const bool violated = r.lock_state() == verdicts::lock_state::not_held;
  return (violated ? exclusion_text(run, r, how) + "; " : "") + text_of(*r.progress_note);
}

std::string figures_text(const recorded_run& run, const row& r) {
  if (!r.complete) return "INCOMPLETE";
  if (r.fell_short) return "INVALID: the requested experiment did not take place";
  // Only its limits can make a noisy run pass.
  if (r.only_noise && r.verdict().is() == verdicts::grade::qualified) {
    return "INVALID for comparisons, but good enough for the limits: noise only adds latency";
  }
  if (r.only_noise) return "INVALID: delays outside the lock distorted the timings";
  if (!r.valid) return "INVALID: do not use these results";
  if (r.stuck()) return "not ranked: the results include the time during which the lock was stuck";
  if (r.bound && r.affected.is_own_limit)
    return "limited by the load generator: actual performance is at least this good";
  std::string text = r.unexpected_errors ? "valid, but with errors" : "valid";
  if (run.verdict.saturated) {
    text += verdicts::machine_may_limit_rate(run)
                ? "; saturated: the lock or lockmark's machine could not keep up"
                : "; saturated: the lock could not keep up";
  }
  if (r.bound) text += "; host noise may have made the marked values worse";
  return text;
}

// Leaves out the reasons that other facts state.
std::vector<message> reasons_about_figures(const recorded_run& run, const row& r) {
  std::vector<message> reasons = r.reasons;
  for (const std::optional<message>& stated : {r.untested, r.partly_checked, r.progress_note}) {
    if (stated) std::erase(reasons, *stated);
  }
  erase_findings(reasons, finding_type::some_errors);
  for (const message& m : cluster_messages(run)) std::erase(reasons, m);
  return reasons;
}

fact errors_fact(const stored::errors_section& errors, const row& r) {
  if (errors.texts.empty()) return {};
  std::string total = errors.total ? std::to_string(*errors.total) : "unknown";
  if (r.errors > 0 && errors.from_s) {
    total += fmt::format(", from about {:.1f} s to {} s", *errors.from_s,
                         shown_number(errors.until_s, 1));
  }
  fact all = total + (errors.unexpected ? "" : ", in a run with injected faults");
  for (const stored::counted_text& e : errors.texts | std::views::take(most_listed_findings))
    all.add(fmt::format("- {} x {}", e.count, e.text));
  return all;
}

std::string safety_text(const stored::safety_section& s, const row& r) {
  std::string text = r.declares_safety() ? r.safety_class : "the client declares no safety class";
  for (const auto& [times, what] : {std::pair(s.certain_violations, "certain violations"),
                                    {s.possible_violations, "possible violations"},
                                    {s.stale_tokens, "stale tokens"},
                                    {s.lost_updates, "lost updates"},
                                    {s.broken_promises, "reentrancy failures"}}) {
    if (times > 0) text += fmt::format("; {} {}", times, what);
  }
  return text;
}

// Times count from the start of the measurement, or from the first grant if that was earlier.
fact violations_fact(const std::vector<stored::violation>& all) {
  if (all.empty()) return {};
  const auto examples = all | std::views::take(most_listed_violations);
  double origin_ns = 0;
  for (const stored::violation& v : examples)
    origin_ns = std::min({origin_ns, v.first.granted_ns, v.second.granted_ns});
  const auto hold_text = [origin_ns](const stored::violation::hold& h) {
    return fmt::format("{} held it from {:.3f} to {:.3f} ms{}", h.who,
                       (h.granted_ns - origin_ns) / 1e6, (h.release_sent_ns - origin_ns) / 1e6,
                       h.open_at_end ? " (end of the run)" : "");
  };
  fact found;
  for (const stored::violation& v : examples) {
    found.add(fmt::format("key {}: {}, {} ({:.3f} ms of overlap{})", v.key, hold_text(v.first),
                          hold_text(v.second), static_cast<double>(v.overlap_ns) / 1e6,
                          v.certain ? "" : ", within the clock error"));
  }
  found.add(fmt::format(
      "(times are relative to {}the start of the measurement)",
      origin_ns < 0 ? "the first of these grants, " + ns_text(-origin_ns) + " before " : ""));
  return found;
}

std::string guard_text(const stored::safety_section::guard_section& guard) {
  if (!guard.stale_accesses) return "";
  return fmt::format(
      "{} writes, {} lost updates; {}", guard.writes, guard.lost_updates,
      guard.fenced ? fmt::format("fencing would have rejected {} accesses", *guard.stale_accesses)
                   : "this lock has no fencing token");
}

}  // namespace

std::vector<std::string> progress_texts(const recorded_run& run, std::size_t first_key,
                                        std::size_t most) {
  const stored::progress_section& p = run.verdict.progress;
  std::vector<std::string> texts;
  for (std::size_t i = first_key; i < std::min(p.keys.size(), most); ++i)
    texts.push_back(p.keys[i].text);
  for (std::size_t i = 0; i < std::min(p.unserved.size(), most); ++i) {
    if (std::ranges::count(texts, p.unserved[i].text) == 0) texts.push_back(p.unserved[i].text);
  }
  return texts;
}

std::string verdict_sentence(const recorded_run& run) {
  return verdict_text(run, row_of(run), wording::full);
}

bool lost_its_server(const recorded_run& run) {
  return run.run.status == "server_lost";
}

bool has_failed_probe(const recorded_run& run) {
  const std::string& state = run.verdict.probe.state;
  return state == "granted_twice" || state == "never_freed";
}

void add_safety_facts(const recorded_run& run, const row& r, run_facts& to) {
  to.verdict.add(verdict_text(run, r, wording::full), verdict_text(run, r, wording::brief));
  if (r.partly_checked) to.checked = text_of(*r.partly_checked);
  // The verdict has the first stuck key.
  for (std::string& text : progress_texts(run, r.stuck() ? 1 : 0, most_listed_findings))
    to.progress.add(std::move(text));
  to.figures = figures_text(run, r);
  to.figure_reasons = reasons_about_figures(run, r);
  for (const message& reason : to.figure_reasons) to.figures.add("- " + text_of(reason));
  if (!run.limits.verdict.empty()) to.limits = run.limits.verdict + ": " + run.limits.text;
  to.errors = errors_fact(run.verdict.errors, r);
  for (const auto& logged : run.verdict.errors.logged | std::views::take(most_logged_texts))
    to.logged.add(fmt::format("{} x {}", logged.count, logged.text));
  for (const std::string& warning : run.provenance.preflight) to.preflight.add(warning);
  for (const stored::mark& m : run.marks)
    to.meanwhile.add(fmt::format("at {} s: {}", shown_number(m.at_s, 2), m.text));
  to.safety = safety_text(run.safety, r);
  to.violations = violations_fact(run.safety.examples);
  to.fault = fault_at_violation(run);
  to.guard = guard_text(run.safety.guard);

  const verdicts::verdict v = r.verdict();
  to.result = v.answer();
  // Other facts state the limits, or the command prints them after the report.
  for (const verdicts::obligation& limit : r.obligations.only({verdicts::kind::limit}).all())
    to.result.covers.push_back(id_of(limit));

  to.result.shade = tone_of(v);
  to.verdict.shade = tone_of_lock(v);
  to.violations.shade = tone::bad;
  to.checked.shade = to.progress.shade = to.errors.shade = tone::doubtful;
  if (!r.valid) to.figures.shade = tone::doubtful;
}

}  // namespace lockmark::report
