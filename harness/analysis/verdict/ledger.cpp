#include "harness/analysis/verdict/ledger.hpp"

#include <algorithm>
#include <ranges>

#include "harness/base/errors.hpp"

namespace lockmark::verdicts {
namespace {

// Of two records of one obligation, the one with the higher number stays.
int precedence(const obligation& o) {
  const bool one_proof_is_enough = o.of == kind::exclusion || o.of == kind::lock_probe;
  if (o.is == state::refuted) return 5;
  if (o.is == state::proven) return one_proof_is_enough ? 4 : 0;
  return o.has_no_reason() ? 1 : o.is_note() ? 2 : 3;
}

}  // namespace

void ledger::record(obligation next) {
  if (next.is == state::proven && next.observations == 0) next.is = state::unknown;
  const auto [place, is_new] = all_.try_emplace({next.of, next.subject}, next);
  obligation& known = place->second;
  if (is_new) return;
  if (known.is == state::proven && next.is == state::proven) {
    known.observations += next.observations;
  } else if (precedence(next) > precedence(known)) {
    known = std::move(next);
  }
}

void ledger::leave_open(kind of, message why, std::string cause) {
  record({.of = of, .why = std::move(why), .cause = std::move(cause)});
}

void ledger::prove(kind of, std::uint64_t observations) {
  record({.of = of, .is = state::proven, .observations = observations});
}

void ledger::refute(kind of, message why, std::string cause) {
  record({.of = of, .is = state::refuted, .why = std::move(why), .cause = std::move(cause)});
}

void ledger::add(const ledger& part, const std::string& name) {
  for (obligation o : part.all()) {
    if (o.is != state::proven && !name.empty()) {
      o.subject = o.subject.empty() ? name : name + ", " + o.subject;
    }
    record(std::move(o));
  }
}

void ledger::add_missing(const ledger& plan) {
  for (const auto& [key, planned] : plan.all_) {
    const auto found = all_.lower_bound(key);
    const bool has_kind = found != all_.end() && found->first.first == planned.of;
    if (planned.subject.empty() ? !has_kind : !all_.contains(key)) record(planned);
  }
}

ledger ledger::only(std::initializer_list<kind> kinds) const {
  return where([kinds](const obligation& o) { return std::ranges::contains(kinds, o.of); });
}

std::vector<obligation> ledger::all() const {
  return std::ranges::to<std::vector>(std::views::values(all_));
}

const obligation* ledger::find(kind of, state is) const {
  for (auto at = all_.lower_bound({of, ""}); at != all_.end() && at->first.first == of; ++at) {
    if (at->second.is == is) return &at->second;
  }
  return nullptr;
}

kind kind_of_error(const std::exception& error) {
  const bool is_other_code = dynamic_cast<const other_code_error*>(&error) != nullptr;
  return is_other_code ? kind::same_code : kind::completed;
}

ledger ledger_of_error(const std::string& error, kind of) {
  ledger failed;
  failed.refute(of, error, "unmeasured");
  return failed;
}

}  // namespace lockmark::verdicts
