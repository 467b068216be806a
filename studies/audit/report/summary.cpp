// The sentences that all formats share.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

verdict verdict_of_case(const case_result& c) {
  return c.shown.is;
}

// The sentences that keep an audit without new bugs from a plain pass.
std::string reservations_of(const audit_result& r) {
  std::string text;
  if (const std::size_t limits = grouped(r, verdict::limit).size(); limits > 0) {
    text += fmt::format(" It has {} {} of any lock of its kind (LIMIT).", limits,
                        limits == 1 ? "weakness" : "weaknesses");
  }
  const auto unjudged = std::ranges::count_if(r.cases, [](const case_result& c) {
    return c.shown.is == verdict::inconclusive ||
           (c.shown.is == verdict::skip && !c.shown.unmet_premise.empty());
  });
  if (unjudged > 0)
    text += fmt::format(" {} could not be judged.",
                        counted(static_cast<std::uint64_t>(unjudged), "other case"));
  return text;
}

}  // namespace

report::tone tone_of(verdict v) {
  if (v == verdict::skip || v == verdict::not_run) return report::tone::plain;
  const case_result one{.id = "", .title = "", .shown = {v}, .attempts = 1};
  return report::tone_of(verdicts::conclude(ledger_of(one)));
}

std::string lock_name(std::string_view kind, const std::string& label, const std::string& file) {
  report::row lock;
  lock.lock = kind;
  lock.client_file = file;
  lock.client_label = label;
  return report::name_of_lock(lock);
}

report::provenance provenance_of(const audit_result& r) {
  return {r.started_utc, r.cpu, r.server_version, r.client, r.lockmark_version};
}

// The audit tolerates a few inconclusive cases; its doubt says when there are too many.
verdicts::ledger ledger_of(const case_result& c) {
  using verdicts::kind;
  verdicts::ledger found;
  found.prove(kind::completed, 1);
  if (c.fails_audit()) {
    found.refute(kind::conformance, c.shown.finding);
  } else if (c.shown.is == verdict::pass) {
    found.prove(kind::conformance, c.attempts);
  } else if (c.shown.is == verdict::skip) {
    const bool is_gap = !c.shown.unmet_premise.empty() && c.replay_id.empty();
    if (is_gap) found.refute(kind::advisory, "SKIP: " + c.shown.finding, "unmet_premise");
  } else if (c.shown.is != verdict::not_run) {
    const std::string type(c.is_accepted ? "accepted" : name_of(c.shown.is));
    found.prove(kind::conformance, 1);
    found.refute(kind::advisory, type + ": " + c.shown.finding, type);
  }
  return found;
}

verdicts::ledger ledger_of(const audit_result& r) {
  verdicts::ledger all;
  for (const case_result& c : r.cases) all.add(ledger_of(c), c.id);
  if (!r.doubt.empty()) all.leave_open(verdicts::kind::conformance, r.doubt);
  if (!r.is_complete) {
    all.leave_open(verdicts::kind::completed, msg<"verdict_interrupted">(), "interrupted");
  }
  return all;
}

std::string title_of(const audit_result& r) {
  return fmt::format("{}{} on {}", r.name, r.client.empty() ? "" : " (" + r.client + ")", r.target);
}

std::string summary_of(const audit_result& r) {
  std::vector<std::string> parts;
  for (const verdict v :
       {verdict::fail, verdict::inconclusive, verdict::limit, verdict::pass, verdict::skip}) {
    const auto count = std::ranges::count(r.cases, v, verdict_of_case);
    if (count == 0 && v != verdict::fail) continue;
    parts.push_back(fmt::format("{} {}", count, name_of(v)));
  }
  const auto accepted = std::ranges::count_if(r.cases, &case_result::is_accepted);
  if (accepted > 0) parts.front() += fmt::format(" ({} accepted)", accepted);
  const auto unmet = std::ranges::count_if(r.cases, [](const case_result& c) {
    return c.shown.is == verdict::skip && !c.shown.unmet_premise.empty();
  });
  if (unmet > 0) parts.back() += fmt::format(" ({} with an unmet premise)", unmet);
  const auto not_run = std::ranges::count(r.cases, verdict::not_run, verdict_of_case);
  if (not_run > 0) parts.push_back(fmt::format("{} not run", not_run));
  if (const std::size_t findings = grouped(r, verdict::fail).size(); findings > 0) {
    parts.front().insert(0, fmt::format("{} finding{}: ", findings, findings == 1 ? "" : "s"));
  }
  return fmt::format("{} in {:.0f} s", joined(parts),
                     static_cast<double>(r.took / std::chrono::milliseconds{1}) / 1000);
}

std::string answer_of(const audit_result& r, const verdicts::verdict& v) {
  const bool is_undecided = v.is() == verdicts::grade::undecided;
  if (v.is() == verdicts::grade::error || (is_undecided && r.is_complete)) return v.headline();
  std::uint64_t judged = 0;
  for (const case_result& c : r.cases) {
    const verdict is = c.shown.is;
    if (is == verdict::pass || is == verdict::limit || is == verdict::fail) ++judged;
  }
  if (is_undecided) {
    const auto not_run = std::ranges::count(r.cases, verdict::not_run, verdict_of_case);
    return fmt::format("{}: the audit was interrupted after {}{}.", v.word(),
                       counted(judged, "case"),
                       not_run > 0 ? fmt::format(", with {} not run", not_run) : "");
  }
  std::vector<finding_group> bugs = grouped(r, verdict::fail);
  const std::size_t accepted = std::erase_if(bugs, [](const auto& g) { return g.is_accepted; });
  std::string text = fmt::format("{}: {} in {}", v.word(),
                                 bugs.empty() ? "no findings" : counted(bugs.size(), "finding"),
                                 counted(judged, "case"));
  if (!r.is_complete) {
    text += " (unfinished)";
  } else if (2 * judged < r.cases.size()) {
    text += " (most were skipped)";
  }
  text += accepted == 0 ? "." : fmt::format(", apart from {} that you accepted.", accepted);
  if (bugs.empty()) {
    if (v.is() == verdicts::grade::fail) return v.headline();
    const std::string reservations = reservations_of(r);
    const bool is_explained = v.is_green() || accepted > 0 || !reservations.empty();
    return text + (is_explained ? reservations : fmt::format(" Note: {}", v.explanation()));
  }
  return r.doubt.empty() ? text : fmt::format("{} {}", text, doubt_of(r));
}

std::string doubt_of(const audit_result& r) {
  if (r.doubt.empty()) return "";
  const bool fails = std::ranges::any_of(r.cases, &case_result::fails_audit);
  return (fails ? "The audit may have missed other failures: " : "The audit is inconclusive: ") +
         r.doubt;
}

bool has_generated_cases(const audit_result& r) {
  return std::ranges::any_of(r.cases,
                             [](const case_result& c) { return c.id.starts_with("generated."); });
}

std::string method_of(const audit_result& r) {
  return fmt::format(
      "{}: {}. Cases that wait for expiry use a lease of {} and a session timeout of {}.{}",
      r.features_are_assumed ? "Assumed features (the adapter declares none)" : "Features",
      r.features, config::print_duration(r.lease), config::print_duration(r.session_timeout),
      has_generated_cases(r) ? fmt::format(" Generated sequences use seed {}.", r.seed) : "");
}

// Version 1.0 of audit.json does not have the command.
std::string rerun_hint(const audit_result& r, const case_result& c) {
  const char* const hint = r.rerun.empty() ? "Rerun with:" : "Rerun:";
  if (c.shown.is != verdict::fail) return hint;
  return fmt::format("Reproduced {} of {} times. {}", c.failures, c.attempts, hint);
}

std::string rerun_command(const audit_result& r, const case_result& c) {
  return fmt::format("{}{}--case {}", r.rerun, r.rerun.empty() ? "" : " ",
                     c.replay_id.empty() ? c.id : c.replay_id);
}

}  // namespace lockmark::audit
