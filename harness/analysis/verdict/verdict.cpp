#include "harness/analysis/verdict/verdict.hpp"

#include <algorithm>
#include <array>
#include <tuple>

#include "harness/base/messages/catalog_verdict.hpp"

namespace lockmark::verdicts {
namespace {

struct consequence {
  grade allows;
  pattern<> word;
  const char* type;
};

struct kind_rule {
  std::string_view name;
  consequence if_unknown;
  consequence if_refuted;
};

constexpr consequence reservation{grade::qualified, msg<"word_qualified">, "reservation"};
constexpr consequence not_tested{grade::qualified, msg<"word_qualified">, "untested"};
constexpr consequence unfinished{grade::undecided, msg<"word_undecided">, "incomplete"};
constexpr consequence inconclusive{grade::undecided, msg<"word_inconclusive">, "inconclusive"};
constexpr consequence invalid_run{grade::undecided, msg<"word_invalid">, "invalid"};

// In the order of `kind`.
constexpr std::array<kind_rule, kind_count> kind_rules{{
    {"exclusion", not_tested, {grade::fail, msg<"word_not_held">, "violation"}},
    {"progress", reservation, {grade::fail, msg<"word_stuck">, "stuck"}},
    {"completed", unfinished, {grade::error, msg<"word_error">, "failed"}},
    {"limit",
     {grade::undecided, msg<"word_undecided">, "undecided"},
     {grade::fail, msg<"word_failed">, "threshold"}},
    {"no_regression", inconclusive, {grade::fail, msg<"word_regression">, "regression"}},
    {"conformance",
     {grade::undecided, msg<"word_inconclusive">, "INCONCLUSIVE"},
     {grade::fail, msg<"word_failed">, "FAIL"}},
    {"required_rate", inconclusive, {grade::fail, msg<"word_failed">, "capacity"}},
    {"some_rate", inconclusive, {grade::error, msg<"word_error">, "no_rate"}},
    {"one_target", reservation, invalid_run},
    {"same_code", unfinished, invalid_run},
    {"load_delivered", unfinished, invalid_run},
    {"calls_answered", unfinished, invalid_run},
    {"valid_timings", unfinished, invalid_run},
    {"no_errors", reservation, reservation},
    {"lock_probe", reservation, reservation},
    {"advisory", reservation, reservation},
    {"full_speed", reservation, reservation},
}};

// REQUIRES: `o` is not proven.
const consequence& consequence_of(const obligation& o) {
  const kind_rule& rule = kind_rules.at(static_cast<std::size_t>(o.of));
  return o.is == state::refuted ? rule.if_refuted : rule.if_unknown;
}

// A reservation about the job or the machine, which must not hide one about the lock.
bool is_routine(const obligation& o) {
  if (grade_of(o) != grade::qualified || o.of == kind::progress) return false;
  return o.is == state::unknown || o.of == kind::full_speed;
}

bool has_held(const ledger& obligations) {
  const ledger tested = obligations.where([](const obligation& o) { return !o.is_note(); });
  return lock_state_of(tested) == lock_state::held;
}

}  // namespace

std::string_view name_of(grade g) {
  constexpr std::array names{"fail", "error", "undecided", "qualified", "pass"};
  return names.at(static_cast<std::size_t>(g));
}

std::string_view name_of(kind k) {
  return kind_rules.at(static_cast<std::size_t>(k)).name;
}

std::string_view name_of(state s) {
  constexpr std::array names{"unknown", "proven", "refuted"};
  return names.at(static_cast<std::size_t>(s));
}

std::string_view name_of(lock_state s) {
  constexpr std::array names{"held", "not tested", "unknown", "STUCK", "NOT HELD"};
  return names.at(static_cast<std::size_t>(s));
}

grade grade_of(const obligation& o) {
  return o.is == state::proven || o.is_note() ? grade::pass : consequence_of(o).allows;
}

std::string sentence_of(const obligation& o, language in) {
  std::string text = text_of(o.why, in);
  if (o.has_no_reason()) text = text_of(msg<"verdict_not_shown">(name_of(o.of)), in);
  if (is_untested(o.why.type())) text = text_of(msg<"verdict_exclusion_was">(text), in);
  // The text about a limit may quote it, with or without its option.
  const bool is_limit = o.subject.starts_with("--");
  const std::string quoted = is_limit ? o.subject.substr(o.subject.find(' ') + 1) : o.subject;
  const bool needs_subject = text.find(quoted) == std::string::npos;
  return needs_subject ? text_of(msg<"closing_in">(o.subject, text), in) : text;
}

int verdict::exit_status() const {
  constexpr std::array statuses{1, 2, 3, 0, 0};
  return statuses.at(static_cast<std::size_t>(grade_));
}

std::string verdict::word(language in) const {
  return text_of((findings_.empty() ? msg<"word_pass"> : consequence_of(findings_[0]).word)(), in);
}

std::string verdict::type() const {
  if (findings_.empty()) return "";
  return findings_[0].cause.empty() ? consequence_of(findings_[0]).type : findings_[0].cause;
}

std::string verdict::reason(language in) const {
  return findings_.empty() ? "" : sentence_of(findings_[0], in);
}

std::string verdict::explanation(language in) const {
  const auto others = std::ranges::count(findings_, grade_, grade_of) - 1;
  std::string text =
      others <= 0 ? reason(in) : text_of(msg<"verdict_more">(reason(in), others), in);
  // A pass starts with what passed.
  if (grade_ != grade::qualified || !has_held(obligations_)) return text;
  return text_of(
      (findings_[0].subject.empty() ? msg<"verdict_held_but"> : msg<"verdict_held_and">)(text), in);
}

std::string verdict::headline(language in) const {
  return findings_.empty() ? word(in) : after_word(explanation(in), in);
}

std::string verdict::after_word(const std::string& text, language in) const {
  const bool has_word =
      text.find(text_of(msg<"closing_in">(word(in), ""), in)) != std::string::npos;
  return has_word ? text : text_of(msg<"closing_in">(word(in), text), in);
}

std::optional<obligation> verdict::main_fact() const {
  if (exit_status() != 0) return std::nullopt;
  // A slow load generator only makes the lock look slower than it is.
  const auto about_lock =
      std::ranges::find_if(findings_, [](const obligation& o) { return o.of != kind::full_speed; });
  if (about_lock != findings_.end()) return *about_lock;
  const obligation* const untested = obligations_.find(kind::exclusion, state::unknown);
  if (untested == nullptr || has_held(obligations_)) return std::nullopt;
  return *untested;
}

std::string verdict::answer(language in) const {
  const std::optional<obligation> fact = main_fact();
  if (!fact) return headline(in);
  std::string text = sentence_of(*fact, in);
  if (fact->is_note()) return text_of(msg<"verdict_fact_first">(text, headline(in)), in);
  if (findings_.size() > 1) text = text_of(msg<"verdict_more">(text, findings_.size() - 1), in);
  if (has_held(obligations_)) text = text_of(msg<"verdict_fact_held">(text), in);
  return text_of(msg<"verdict_fact_first">(text, word(in)), in);
}

verdict conclude(ledger obligations) {
  ledger least;
  least.leave_open(kind::completed);
  obligations.add_missing(least);

  verdict v;
  v.findings_ = obligations.all();
  std::erase_if(v.findings_, [](const obligation& o) { return grade_of(o) == grade::pass; });
  std::ranges::stable_sort(v.findings_, {}, [](const obligation& o) {
    // "INVALID" says more than "UNDECIDED", unless the lock stopped granting.
    const bool is_open = grade_of(o) == grade::undecided && o.is == state::unknown &&
                         !o.why.is(finding_type::stopped_granting);
    return std::tuple(grade_of(o), o.has_no_reason(), is_open, is_routine(o));
  });
  if (!v.findings_.empty()) {
    // Obligations that were never reached follow from the deciding one, and add nothing to it.
    const auto rest = std::ranges::remove_if(v.findings_.begin() + 1, v.findings_.end(),
                                             &obligation::has_no_reason);
    v.findings_.erase(rest.begin(), rest.end());
  }
  v.grade_ = v.findings_.empty() ? grade::pass : grade_of(v.findings_[0]);
  v.obligations_ = std::move(obligations);
  return v;
}

lock_state lock_state_of(const ledger& obligations) {
  if (obligations.has(kind::exclusion, state::refuted)) return lock_state::not_held;
  if (obligations.has(kind::progress, state::refuted)) return lock_state::stuck;
  if (const obligation* open = obligations.find(kind::exclusion, state::unknown)) {
    return is_untested(open->why.type()) ? lock_state::not_tested : lock_state::unknown;
  }
  return obligations.has(kind::exclusion, state::proven) ? lock_state::held : lock_state::unknown;
}

}  // namespace lockmark::verdicts
