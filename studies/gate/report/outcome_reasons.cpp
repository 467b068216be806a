#include "studies/gate/report/outcome_reasons.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/output/text/text.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

bool was_found_worse(const finding& f) {
  return f.how == decision::regression || f.how == decision::warning;
}

// A failed attempt ranks behind every grant.
bool may_be_worse_by_failures(const finding& f) {
  const bool is_lower_bound = figure_of(f.of.name).q > 0 && f.may_be_larger;
  return was_found_worse(f) &&
         (f.of.name == "success_rate" || is_lower_bound || f.candidate_not_granted);
}

std::string failing_share_text(const char* what, double before, double now) {
  return fmt::format("{} of the {} now fail{}", report::share_text(now), what,
                     before > 0 ? ", up from " + report::share_text(before) : "");
}

// Empty unless the candidate fails more often than the baseline.
std::string new_failures_text(const outcome& o) {
  constexpr double least_rate_in_p99 = 0.004;  // an attempt makes about two calls
  const double before = o.baseline_errors.rate();
  const double now = o.candidate_errors.rate();
  const bool has_new_errors = now > std::max(2 * before, least_rate_in_p99);
  const std::string error =
      has_new_errors ? ": " + report::headline_of(o.candidate_errors.top_error) : "";
  for (const finding& f : o.found.metrics) {
    if (f.of.name == "success_rate" && f.suspicious && f.candidate < f.baseline) {
      return failing_share_text("acquires", 1 - f.baseline, 1 - f.candidate) + error;
    }
  }
  return has_new_errors ? failing_share_text("calls", before, now) + error : "";
}

// A saved reason about metrics has the form "NAME, NAME: why".
std::vector<finding> findings_named_in(const std::string& reason, const conclusion& c) {
  const std::string names = ", " + reason.substr(0, reason.find(": ")) + ",";
  std::vector<finding> named = c.metrics;
  std::erase_if(named, [&](const finding& f) {
    return !reason.ends_with(": " + f.why) ||
           names.find(", " + f.of.name + ",") == std::string::npos;
  });
  return named;
}

std::string labeled_reason(const std::vector<finding>& named) {
  const finding& first = named.front();
  const std::string labels = joined(named, [](const finding& f) { return label_of(f.of.name); });
  if (first.of.exact && first.why.find(labels) != std::string::npos) return first.why;
  if (first.of.exact || !was_found_worse(first)) return labels + ": " + first.why;
  return labels + (named.size() == 1 ? " is " : " are ") + first.why;
}

std::string without_error_rate_name(const std::string& text) {
  constexpr std::string_view name = "error_rate: ";
  return text.starts_with(name) ? text.substr(name.size()) : text;
}

}  // namespace

std::vector<std::string> shown_reasons(const outcome& o) {
  const std::string failures = new_failures_text(o);
  std::vector<std::string> reasons;
  std::vector<std::string> of_metrics;
  for (const std::string& reason : o.found.reasons) {
    const std::vector<finding> named = findings_named_in(reason, o.found);
    if (named.empty()) {
      const bool is_ahead = of_metrics.empty() || o.found.how != decision::regression;
      (is_ahead ? reasons : of_metrics).push_back(without_error_rate_name(reason));
    } else if (!failures.empty() && std::ranges::all_of(named, may_be_worse_by_failures)) {
      of_metrics.insert(of_metrics.begin(), failures);
      // This reason has the latency of the grants.
      if (named.front().candidate_not_granted) of_metrics.push_back(labeled_reason(named));
    } else {
      of_metrics.push_back(labeled_reason(named));
    }
  }
  reasons.insert(reasons.end(), of_metrics.begin(), of_metrics.end());
  return distinct(reasons);
}

std::vector<std::string> shown_notes(const outcome& o, const verdicts::verdict& v) {
  const std::string reasons = joined(o.found.reasons);
  std::vector<std::string> notes;
  for (const verdicts::obligation& found : v.findings()) {
    const std::string why = text_of(found.why);
    if (why.empty() || reasons.find(why) == std::string::npos)
      notes.push_back(verdicts::sentence_of(found));
  }
  notes.insert(notes.end(), o.found.notes.begin(), o.found.notes.end());
  return distinct(notes, without_error_rate_name);
}

}  // namespace lockmark::gate
