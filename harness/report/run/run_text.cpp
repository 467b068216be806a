#include "harness/report/run/run_text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <sstream>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/report/rows/cause.hpp"
#include "harness/report/rows/row.hpp"
#include "harness/report/run/load_text.hpp"
#include "harness/report/run/wait_text.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/text/markdown.hpp"
#include "harness/report/text/run_numbers.hpp"
#include "harness/report/text/text.hpp"
#include "harness/report/verdict_view.hpp"
#include "harness/verdict/run_ledger.hpp"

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

std::string exclusion_text(const json& content, const row& r, bool is_brief = false) {
  const json& verdict = content.at("verdict");
  if (look(verdict, {"probe", "state"}) == "granted_twice") return r.verdict().headline();
  if (r["violations"].value.value_or(0) > 0) {
    const std::string violations = verdict.at("violations").dump();
    const std::optional<message> cause = cluster_cause(content);
    if (const json& lost = look(content, {"writes", "message"});
        !lost.is_null() && content.at("safety").at("lost_updates") != 0) {
      return "NOT HELD: " + text_of(verdicts::saved_message(lost)) +
             (cause ? "; " + text_of(*cause) : "");
    }
    return fmt::format("NOT HELD: {} violation{}{}{}", violations, violations == "1" ? "" : "s",
                       r.only_stale_tokens ? " of fencing token order" : "",
                       cause ? "; " + text_of(*cause) : "");
  }
  if (r.untested) {
    const bool was_probed =
        !r.is_control && look(verdict, {"probe", "state"}) == "passed" &&
        std::ranges::any_of(r.obligations.all(), &verdicts::obligation::is_note);
    return text_of(*r.untested) + (was_probed ? "; the lock probe passed" : "");
  }
  if (r.lock_state() == verdicts::lock_state::unknown) return unknown_text(r);
  const json& exposure = verdict.at("exposure");
  const auto chances = whole_count(exposure.at("chances"));
  const std::string of = exposure_text(exposure.at("of"));
  if (chances == 0) return fmt::format("held, but there were no {} to test the lock", of);
  const double below = exposure.at("violation_share_below_95");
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

std::string verdict_text(const json& content, const row& r, bool is_brief = false) {
  if (!r.stuck() || !r.progress_note) return exclusion_text(content, r, is_brief);
  const bool violated = r.lock_state() == verdicts::lock_state::not_held;
  return (violated ? exclusion_text(content, r) + "; " : "") + text_of(*r.progress_note);
}

std::string figures_text(const json& content, const row& r) {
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
  if (content.at("verdict").at("saturated").get<bool>()) {
    text += "; saturated: the lock could not keep up";
  }
  if (r.bound) text += "; host noise may have made the marked values worse";
  return text;
}

// Before format 1.20, an attempt without time for a retry was a timeout, however briefly it waited.
bool gave_up_early(const json& content) {
  const json& longest_ns = look(content, {"fairness", "longest_wait_ns"});
  const bool was_never_retried =
      look(content, {"counts", "tries"}) == look(content, {"counts", "attempts"});
  return was_never_retried && longest_ns.is_number() &&
         2 * real_of(longest_ns) < real_of(look(content, {"run", "wait_ns"}));
}

// The words that follow a count of run.json's `counts`.
std::string_view counter_text(std::string_view name, const json& content) {
  if (name == "refused_deadline" && gave_up_early(content)) return "refused with no time to retry";
  static constexpr std::pair<std::string_view, std::string_view> texts[] = {
      {"refused_busy", "refused before the timeout"},
      {"refused_deadline", "timed out"},
      {"refused_conflict", "lost to conflicts"},
      {"unavailable", "reached no server"},
      {"doubt_deadline", "in doubt (no reply)"},
      {"doubt_lost", "in doubt (failed with an error)"},
      {"in_flight_at_end", "still waiting at the end"},
      {"dropped", "dropped because no client was free"},
      {"release_not_owner", "lost the lock before release"},
      {"release_doubt", "got an error or no reply on release"},
      {"release_unavailable", "failed to release"},
      {"renewals_lost", "failed to renew"},
      {"renewals_late", "renewed late"},
      {"broken_promises", "refused on re-entry"},
      {"holds_stopped", "stopped holding early"}};
  for (const auto& [counter, text] : texts) {
    if (counter == name) return text;
  }
  return name;
}

std::string success_text(const json& content, const row& r) {
  if (r.samples() == 0) return "no attempts";
  std::vector<std::string> others;
  for (const auto& [name, n] : content.at("counts").items()) {
    const bool is_ending =
        name != "attempts" && name != "granted" && name != "tries" && name != "renewals";
    if (is_ending && n != 0)
      others.push_back(fmt::format("{} {}", n.dump(), counter_text(name, content)));
  }
  if (const json& late = look(content, {"late_grants"}); count_of(look(late, {"count"})) > 0) {
    others.push_back(fmt::format("{} granted up to {} after the timeout", late.at("count").dump(),
                                 shown_time(late.at("max_overrun_ns"))));
  }
  // Before format 1.14, the success rate left out dropped attempts.
  const bool counts_dropped = content.at("verdict").contains("incomplete");
  const std::uint64_t dropped = whole_count(content.at("counts").value("dropped", json(0)));
  return fmt::format("{} of {} attempts{}{}", shown_share(content.at("success_rate")),
                     r.samples() + (counts_dropped ? dropped : 0), others.empty() ? "" : "; ",
                     joined(others));
}

std::string rate_text_of(const json& content, const row& r) {
  const figure& tps = known_figure("tps");
  const reading& grants = r[tps.name];
  if (!grants.value) return "-";
  if (r.writes()) {
    return fmt::format("{} commits/s over {:.2f} s{}", with_plain_numbers(r.cell(tps.name)),
                       real_of(look(content, {"writes", "selling_s"})),
                       r["sold_out"].value > 0 ? ", until the last sale" : "");
  }
  return fmt::format("{} grants/s over {:.2f} s", with_plain_numbers(r.cell(tps.name)),
                     content.at("run").at("window_s").get<double>());
}

// What was found beside "held": "; 7 certain violations".
json safety_findings(const json& safety) {
  json found = json::array();
  for (const char* what : {"certain_violations", "possible_violations", "stale_tokens",
                           "lost_updates", "broken_promises"}) {
    if (safety.at(what) == 0) continue;
    std::string words = what;
    if (words == "broken_promises") words = "reentrancy failures";
    std::ranges::replace(words, '_', ' ');
    found.push_back({{"times", safety.at(what)}, {"what", words}});
  }
  return found;
}

// A few elements of a list that older runs lack.
json excerpt(const json& content, const char* path, std::size_t first) {
  constexpr std::size_t most = 5;
  const json::json_pointer list(path);
  json some = json::array();
  if (!content.contains(list)) return some;
  const json& all = content.at(list);
  for (std::size_t i = first; i < std::min(all.size(), most); ++i) some.push_back(all.at(i));
  return some;
}

// The end of the setup line: a shipped client's options, local servers' settings, and overrides.
std::string chosen_settings(const json& content, const row& r) {
  std::vector<std::string> options, settings;
  const json& provenance = content.at("provenance");
  for (const auto& [name, value] : provenance.at("lock_options").items()) {
    const bool is_shipped = r.is_external() && !r.is_own_client();
    if (is_shipped && name != "version") options.push_back(name + "=" + shown(value));
  }
  for (const auto& [key, value] : provenance.at("server").items()) {
    std::string_view name = key;
    if (!take_prefix(name, "server.setting.")) continue;
    settings.push_back(fmt::format("{}={}", name, shown(value)));
  }
  std::vector<std::string> overrides;
  for (const json* facts : {&provenance.at("server"), &look(content, {"writes", "server"})}) {
    for (const auto& [key, value] : facts->items()) {
      std::string_view name = key;
      if (take_prefix(name, "override."))
        overrides.push_back(fmt::format("{}={}", name, shown(value)));
    }
  }
  return (options.empty() ? "" : "; client options: " + joined(options)) +
         (settings.empty() ? "" : "; server settings: " + joined(settings)) +
         (overrides.empty() ? "" : "; session overrides: " + joined(distinct(overrides)));
}

// Times count from the start of the measurement, or from the first grant if that was earlier.
void add_examples(json examples, json& data) {
  constexpr std::size_t examples_shown = 3;
  while (examples.size() > examples_shown) examples.erase(examples.size() - 1);
  double origin_ns = 0;
  for (const json& each : examples) {
    for (const char* hold : {"first", "second"}) {
      origin_ns = std::min(origin_ns, each.at(hold).at("granted_ns").get<double>());
    }
  }
  for (json& each : examples) {
    for (const char* hold : {"first", "second"}) {
      for (const char* end : {"granted_ns", "release_sent_ns"}) {
        each[hold][end] = each[hold].at(end).get<double>() - origin_ns;
      }
    }
  }
  data["examples"] = std::move(examples);
  data["lead_ns"] = -origin_ns;
}

// The content, and what its lines say beyond it.
json data_of(const json& content, const row& r) {
  json data = content;
  data["limits"] = content.value("limits", json());
  data["verdict_says"] = verdict_text(content, r);
  data["has_backlog"] = count_of(look(content, {"durations", "queue_lag", "count"})) > 0;
  data["headline"] = r.verdict().headline();
  data["figures_are"] = figures_text(content, r);
  std::vector<message> of_figures = r.reasons;
  if (r.untested) std::erase(of_figures, *r.untested);
  if (r.partly_checked) {
    std::erase(of_figures, *r.partly_checked);
    data["partly_checked"] = text_of(*r.partly_checked);
  }
  if (r.progress_note) std::erase(of_figures, *r.progress_note);
  erase_findings(of_figures, finding_type::some_errors);
  // These are in the verdict line and among the marks.
  for (const message& m : cluster_messages(content)) std::erase(of_figures, m);
  // The verdict line has the first stuck key.
  data["blocked_keys"] = excerpt(content, "/verdict/progress/keys", r.stuck() ? 1 : 0);
  for (const json& finding : excerpt(content, "/verdict/progress/unserved", 0)) {
    const auto is_same = [&](const json& key) { return key.at("text") == finding.at("text"); };
    if (std::ranges::none_of(data["blocked_keys"], is_same))
      data["blocked_keys"].push_back(finding);
  }
  data["error_texts"] = excerpt(content, "/verdict/errors/texts", 0);
  data["errors_timed"] =
      r.errors > 0 && content.at("verdict").at("errors").at("from_s").is_number();
  data["reasons"] = texts_of(of_figures);
  data["found"] = safety_findings(content.at("safety"));
  add_examples(content.at("safety").at("examples"), data);
  if (content.contains("marks") && !content.at("marks").empty()) data["marks"][0]["first"] = true;
  data["safety_is"] = r.declares_safety() ? r.safety_class : "the client declares no safety class";
  data["origin"] = joined(provenance_lines(r.origin), {}, "; ") + chosen_settings(content, r);
  data["cause"] = fault_at_violation(content);
  data["success"] = success_text(content, r);
  const bool has_both = (has_refused_percentile(r) || r["p50"].censored) && r["granted_p50"].value;
  data["grants_text"] = has_both ? json(grants_text(r, "  ")) : json();
  data["rate"] = rate_text_of(content, r);
  data["bound"] = r.bound;
  data["bound_from"] = r.affected.from_quantile;
  data.update(load_data(content));
  data.update(wait_data(content));
  return data;
}

// A line of the template is one of the text.
std::string on_one_line(const std::string& text) {
  return terminal_text(text);
}

std::vector<run_line> lines_of(const json& data, const row& r) {
  std::istringstream text(
      templates::filled({templates, on_one_line, formatted_for_run, true}, "run_lines", data));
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

std::string title_of(const json& content) {
  const json& run = content.at("run");
  const json& scenario = run.at("scenario");
  return fmt::format("{}{} on {}", name_of_lock(lock_in(content)),
                     scenario.is_null() ? "" : ", " + scenario.get<std::string>(),
                     run.at("target").get<std::string>());
}

json facts_of(const json& provenance) {
  json facts = json::array();
  for (const char* group : {"host", "server"}) {
    const std::string before = std::string_view(group) == "host" ? "host " : "";
    for (const auto& [name, value] : provenance.at(group).items()) {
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

std::string run_summary_terminal(const recorded_run& run, std::size_t width, const style& look) {
  const row r = row_of(run);
  return from_content(run, [&](const json& content) {
    constexpr std::size_t indent = 11;
    std::string text = joined(terminal_lines(title_of(content), width), {}, "\n") + "\n";
    const std::vector<run_line> lines = lines_of(data_of(content, r), r);
    for (const run_line& l : lines) {
      std::string label = l.label;
      for (const std::string& part : terminal_lines(l.text, width - indent)) {
        text += fmt::format("{:<{}}{}\n", label, indent, look.paint(part, l.shade));
        label.clear();
      }
    }
    return text;
  });
}

std::vector<run_line> run_lines(const recorded_run& run) {
  const row r = row_of(run);
  return from_content(run, [&](const json& content) { return lines_of(data_of(content, r), r); });
}

std::string run_title(const recorded_run& run) {
  return from_content(run, title_of);
}

std::string brief_verdict_sentence(const recorded_run& run) {
  return terminal_text(verdict_text(run.content, row_of(run), true));
}

std::string verdict_sentence(const recorded_run& run) {
  const row r = row_of(run);
  return from_content(run, [&](const json& content) { return verdict_text(content, r); });
}

std::string run_markdown(const recorded_run& run) {
  const row r = row_of(run);
  return from_content(run, [&](const json& content) {
    json data = data_of(content, r);
    data["title"] = title_of(content);
    data["lines"] = json::array();
    std::vector<run_line> lines = lines_of(data, r);
    std::ranges::stable_partition(lines, [](const run_line& l) { return l.label == "result"; });
    for (const run_line& l : lines) {
      if (l.label == "response" || l.label == "service") continue;
      data["lines"].push_back({{"label", l.label}, {"says", l.text}});
    }
    data["facts"] = facts_of(content.at("provenance"));
    data["job_block"] =
        markdown_block(content.at("provenance").at("job").get<std::string>(), "yaml");
    const auto text = [&] {
      return templates::filled({templates, templates::unchanged, formatted_safely, true},
                               "run_markdown", data);
    };
    std::string whole = text();
    if (whole.size() <= most_markdown_bytes) return whole;
    data["long"] = true;
    return markdown_cut(text());
  });
}

}  // namespace lockmark::report
