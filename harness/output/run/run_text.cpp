#include "harness/output/run/run_text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <sstream>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/session_override.hpp"
#include "harness/base/strings.hpp"
#include "harness/measure/tally.hpp"
#include "harness/output/rows/cause.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/load_text.hpp"
#include "harness/output/run/node_text.hpp"
#include "harness/output/run/server_cpu_text.hpp"
#include "harness/output/run/wait_text.hpp"
#include "harness/output/run/what_if_text.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/markdown.hpp"
#include "harness/output/text/run_numbers.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {

extern const lockmark::templates::texts templates;

namespace {

std::string unknown_text(const row& r) {
  if (!r["violations"].value) return "unknown: " + r.verdict().reason();
  const char* const why = r.obligations.has(verdicts::kind::one_target, verdicts::state::refuted)
                              ? "the target was not one cluster"
                          : r.complete ? "the requested experiment did not take place"
                                       : "the run did not finish";
  return fmt::format("unknown: no violation was observed, but {}", why);
}

std::string exclusion_text(const recorded_run& run, const row& r, bool is_brief = false) {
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
  if (is_brief) return fmt::format("{}: no violation in {} {}", held, with_separators(chances), of);
  return fmt::format(
      "{}: no violation in {} {} (violation rate below 1 in {:.0f}, with 95 % confidence)", held,
      chances, of, std::floor(1 / below));
}

std::string verdict_text(const recorded_run& run, const row& r, bool is_brief = false) {
  if (!r.stuck() || !r.progress_note) return exclusion_text(run, r, is_brief);
  const bool violated = r.lock_state() == verdicts::lock_state::not_held;
  return (violated ? exclusion_text(run, r) + "; " : "") + text_of(*r.progress_note);
}

std::string figures_text(const recorded_run& run, const row& r) {
  if (!r.complete) return "INCOMPLETE";
  if (r.fell_short) return "INVALID: the requested experiment did not take place";
  // Only its limits can make a noisy run pass.
  if (r.only_noise && r.verdict().is() == verdicts::grade::qualified) {
    return "INVALID for comparisons, but good enough for the limits: noise only adds latency";
  }
  if (r.only_noise) return "INVALID: host noise distorted the timings";
  if (!r.valid) return "INVALID: do not use these results";
  if (r.stuck()) return "not ranked: the results include the time during which the lock was stuck";
  if (r.bound && r.affected.is_own_limit)
    return "limited by the load generator: actual performance is at least this good";
  std::string text = r.unexpected_errors ? "valid, but with errors" : "valid";
  if (run.verdict.saturated) {
    text += "; saturated: the lock could not keep up";
  }
  if (r.bound) text += "; host noise may have made the marked values worse";
  return text;
}

// Older runs count an attempt without time for a retry as a timeout, however briefly it waited.
bool gave_up_early(const recorded_run& run) {
  const stored::number& longest_ns = run.fairness.longest_wait_ns;
  return run.counts.tries == run.counts.attempts && longest_ns &&
         2 * *longest_ns < static_cast<double>(run.run.wait_ns);
}

// The words that follow a count of run.json's `counts`. Empty if the count is not listed.
std::string_view counter_text(std::string_view name, const recorded_run& run) {
  if (name == "refused_deadline" && gave_up_early(run)) return "refused with no time to retry";
  const auto found = std::ranges::find(run::counter_table, name, &run::counter_info::name);
  return found == run::counter_table.end() ? "" : found->phrase;
}

std::string success_text(const recorded_run& run, const row& r) {
  if (r.samples() == 0) return "no attempts";
  std::vector<std::string> others;
  stored::for_each_field(run.counts, [&](std::string_view name, std::uint64_t n) {
    const std::string_view text = n == 0 ? "" : counter_text(name, run);
    if (!text.empty()) others.push_back(fmt::format("{} {}", n, text));
  });
  if (run.late_grants.count > 0) {
    others.push_back(fmt::format("{} granted up to {} after the timeout", *run.late_grants.count,
                                 time_text(run.late_grants.max_overrun_ns)));
  }
  return fmt::format("{} of {} attempts{}{}", shown_share(run.success_rate),
                     r.samples() + (run.earlier.success_omits_dropped ? 0 : run.counts.dropped),
                     others.empty() ? "" : "; ", joined(others));
}

std::string rate_text_of(const recorded_run& run, const row& r) {
  const figure& tps = known_figure("tps");
  const reading& grants = r[tps.name];
  if (!grants.value) return "-";
  if (r.writes()) {
    return fmt::format("{} commits/s over {:.2f} s{}", with_plain_numbers(r.cell(tps.name)),
                       run.writes.selling_s,
                       r["sold_out"].value > 0 ? ", until the last sale" : "");
  }
  return fmt::format("{} grants/s over {:.2f} s", with_plain_numbers(r.cell(tps.name)),
                     run.run.window_s);
}

// What was found beside "held": "; 7 certain violations".
json safety_findings(const stored::safety_section& s) {
  json found = json::array();
  for (const auto& [times, what] : {std::pair(s.certain_violations, "certain violations"),
                                    {s.possible_violations, "possible violations"},
                                    {s.stale_tokens, "stale tokens"},
                                    {s.lost_updates, "lost updates"},
                                    {s.broken_promises, "reentrancy failures"}}) {
    if (times > 0) found.push_back({{"times", times}, {"what", what}});
  }
  return found;
}

// The end of the setup line: a shipped client's options, local servers' settings, and overrides.
std::string chosen_settings(const recorded_run& run, const row& r) {
  std::vector<std::string> options, settings, overrides;
  for (const auto& [name, value] : run.provenance.lock_options) {
    const bool is_shipped = r.is_external() && !r.is_own_client();
    if (is_shipped && name != "version") options.push_back(name + "=" + value);
  }
  const auto collect = [](const auto& facts, const char* prefix, std::vector<std::string>& to) {
    for (const auto& [key, value] : facts) {
      std::string_view name = key;
      if (take_prefix(name, prefix)) to.push_back(fmt::format("{}={}", name, value));
    }
  };
  collect(run.provenance.server, "server.setting.", settings);
  collect(run.provenance.server, "override.", overrides);
  collect(run.writes.server, "override.", overrides);
  const std::string transport = stored::value_named(run.provenance.server, session_fact::transport);
  return (transport.empty() ? "" : "; transport: " + transport) +
         (options.empty() ? "" : "; client options: " + joined(options)) +
         (settings.empty() ? "" : "; server settings: " + joined(settings)) +
         (overrides.empty() ? "" : "; session overrides: " + joined(distinct(overrides)));
}

// Times count from the start of the measurement, or from the first grant if that was earlier.
void add_examples(std::vector<stored::violation> examples, json& data) {
  constexpr std::size_t examples_shown = 3;
  examples.resize(std::min(examples.size(), examples_shown));
  double origin_ns = 0;
  for (const auto& v : examples)
    origin_ns = std::min({origin_ns, v.first.granted_ns, v.second.granted_ns});
  for (stored::violation& v : examples) v.count_from(origin_ns);
  data["examples"] = stored::encode(examples);
  data["lead_ns"] = -origin_ns;
}

// The content, and what its lines say beyond it.
json data_of(const recorded_run& run, const row& r) {
  constexpr std::size_t most_listed = 5;
  json data = run.content();
  data["limits"] = run.limits.verdict.empty() ? json() : stored::encode(run.limits);
  data["verdict_says"] = verdict_text(run, r);
  data["is_shared"] = run.safety.holders_allowed != 1U || !run.roles.empty();
  data["has_backlog"] = run.durations.queue_lag.count > 0;
  data["headline"] = r.verdict().answer();
  data["figures_are"] = figures_text(run, r);
  std::vector<message> of_figures = r.reasons;
  if (r.untested) std::erase(of_figures, *r.untested);
  if (r.partly_checked) {
    std::erase(of_figures, *r.partly_checked);
    data["partly_checked"] = text_of(*r.partly_checked);
  }
  if (r.progress_note) std::erase(of_figures, *r.progress_note);
  erase_findings(of_figures, finding_type::some_errors);
  // These are in the verdict line and among the marks.
  for (const message& m : cluster_messages(run)) std::erase(of_figures, m);
  // The verdict line has the first stuck key.
  data["blocked_keys"] = progress_texts(run, r.stuck() ? 1 : 0, most_listed);
  std::vector<stored::counted_text> errors = run.verdict.errors.texts;
  errors.resize(std::min(errors.size(), most_listed));
  data["error_texts"] = stored::encode(errors);
  data["errors_timed"] = r.errors > 0 && run.verdict.errors.from_s;
  data["reasons"] = texts_of(of_figures);
  data["found"] = safety_findings(run.safety);
  add_examples(run.safety.examples, data);
  if (!run.marks.empty()) data["marks"][0]["first"] = true;
  data["safety_is"] = r.declares_safety() ? r.safety_class : "the client declares no safety class";
  data["origin"] = joined(provenance_lines(r.origin), {}, "; ") + chosen_settings(run, r);
  data["cause"] = fault_at_violation(run);
  data["success"] = success_text(run, r);
  data["grants_text"] = needs_grants_text(r) ? json(grants_text(r, "  ")) : json();
  data["has_uncounted_max"] = r.has_uncounted_max();
  data["rate"] = rate_text_of(run, r);
  data["bound"] = r.bound;
  data["bound_from"] = r.affected.from_quantile;
  data.update(load_data(run));
  data.update(wait_data(run));
  data["node_text"] = node_text(run);
  data["server_cpu_text"] = server_cpu_text(run);
  data["server_cpu_method"] = server_cpu_method(run);
  return data;
}

// The templates also show fields that the record does not have.
std::string fill_template(const templates::kind& of, const char* name, const json& data,
                          const recorded_run& run) {
  try {
    return templates::filled(of, name, data);
  } catch (const json::exception& e) {
    refuse_content(run, e.what());
  }
}

// A line of the template is one of the text.
std::string on_one_line(const std::string& text) {
  return terminal_text(text);
}

std::vector<run_line> lines_of(const recorded_run& run, const json& data, const row& r) {
  std::istringstream text(
      fill_template({templates, on_one_line, formatted_for_run, true}, "run_lines", data, run));
  const verdicts::verdict v = r.verdict();
  std::vector<run_line> lines;
  for (std::string each; std::getline(text, each);) {
    const auto tab = each.find('\t');
    run_line& l = lines.emplace_back(run_line{each.substr(0, tab), each.substr(tab + 1)});
    if (l.label == "burst" || l.label == "deadlock") l.text = with_plain_numbers(l.text);
    if (l.label == "result") l.shade = tone_of(v);
    if (l.label == "verdict") l.shade = tone_of_lock(v);
    if (l.label == "figures" && !r.valid) l.shade = tone::doubtful;
    if (l.label == "progress" || l.label == "errors") l.shade = tone::doubtful;
    if (l.label == "checked" || l.label == "hang" || l.label == "deadlock")
      l.shade = tone::doubtful;
    if (l.label == "violation") l.shade = tone::bad;
  }
  return lines;
}

json facts_of(const json& provenance) {
  json facts = json::array();
  for (const char* group : {"host", "server"}) {
    const std::string before = std::string_view(group) == "host" ? "host " : "";
    for (const auto& [name, value] : stored::member_of(provenance, group).items()) {
      facts.push_back({{"name", before + name}, {"value", value}});
    }
  }
  return facts;
}

std::optional<std::string> formatted_safely(const std::string& format, const json& value,
                                            const templates::lookup& get) {
  return format == "safe" ? markdown_text(shown(value)) : formatted_for_run(format, value, get);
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

std::string run_summary_terminal(const recorded_run& run, std::size_t width, const style& look) {
  constexpr std::size_t indent = 11;
  std::string text = joined(terminal_lines(run_title(run), width), {}, "\n") + "\n";
  for (const run_line& l : run_lines(run)) {
    std::string label = l.label;
    for (const std::string& part : terminal_lines(l.text, width - indent)) {
      text += fmt::format("{:<{}}{}\n", label, indent, look.paint(part, l.shade));
      label.clear();
    }
  }
  return text + what_if_terminal(run, width, look);
}

std::vector<run_line> run_lines(const recorded_run& run) {
  const row r = row_of(run);
  return lines_of(run, data_of(run, r), r);
}

std::string run_title(const recorded_run& run) {
  const std::string& scenario = run.run.scenario;
  return fmt::format("{}{}{} on {}", name_of_lock(run), scenario.empty() ? "" : ", ", scenario,
                     run.run.target);
}

std::string brief_verdict_sentence(const recorded_run& run) {
  return terminal_text(verdict_text(run, row_of(run), true));
}

std::string verdict_sentence(const recorded_run& run) {
  return verdict_text(run, row_of(run));
}

std::string run_markdown(const recorded_run& run) {
  const row r = row_of(run);
  json data = data_of(run, r);
  data["title"] = run_title(run);
  data["lines"] = json::array();
  std::vector<run_line> lines = lines_of(run, data, r);
  std::ranges::stable_partition(lines, [](const run_line& l) { return l.label == "result"; });
  for (const run_line& l : lines) {
    if (l.label == "response" || l.label == "service") continue;
    data["lines"].push_back({{"label", l.label}, {"says", l.text}});
  }
  data["what_if_block"] = what_if_markdown(run);
  data["facts"] = facts_of(run.content().at("provenance"));
  data["job_block"] = markdown_block(run.provenance.job, "yaml");
  const templates::kind markdown{templates, templates::unchanged, formatted_safely, true};
  std::string whole = fill_template(markdown, "run_markdown", data, run);
  if (whole.size() <= most_markdown_bytes) return whole;
  data["long"] = true;
  return markdown_cut(fill_template(markdown, "run_markdown", data, run));
}

}  // namespace lockmark::report
