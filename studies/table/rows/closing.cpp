#include "studies/table/rows/closing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/text/text.hpp"
#include "studies/table/rows/columns.hpp"

namespace lockmark::report {
namespace {

constexpr double even_fairness = 0.9;
constexpr double even_spread = 4;          // p99 over p50
constexpr double even_worst_client = 0.9;  // its success, over everybody's

// Of the sentences that praise or describe; what is wrong is told of every row.
constexpr std::size_t most_names = 6;

// Unset: not known.
std::optional<bool> is_fair(const row& r) {
  const auto& fairness = r["fairness"].value;
  return fairness ? std::optional(*fairness >= even_fairness) : std::nullopt;
}

std::optional<double> spread_of(const row& r) {
  const reading &p50 = r[r.headline("p50")], &p99 = r[r.headline("p99")];
  if (!p50.value || !p99.value || p50.censored || p99.refused || *p50.value <= 0)
    return std::nullopt;
  return *p99.value / *p50.value;
}

std::optional<bool> is_narrow(const row& r) {
  const auto spread = spread_of(r);
  if (!spread) return std::nullopt;
  if (*spread > even_spread) return false;
  return r["p99"].censored ? std::nullopt : std::optional(true);
}

std::optional<bool> serves_the_worst(const row& r) {
  const auto &worst = r["worst_success"].value, &all = r["success_rate"].value;
  if (!worst || !all) return std::nullopt;
  return *worst >= even_worst_client * *all;
}

// The sentence that a row is named in.
std::optional<pattern<arg::text>> place_of(const row& r, bool ranks_differ, bool dies) {
  if (r.has_violations()) return msg<"closing_violated">;
  if (r.stuck()) return msg<"closing_stuck">;
  if (r.is_unmeasured()) return msg<"closing_unmeasured">;
  if (!r.valid) return msg<"closing_invalid">;
  if (r.is_control) return msg<"closing_controls">;
  if (r.untested) return msg<"closing_untested">;
  if (r.safety_class == "none") return msg<"closing_no_safety">;
  if (r.is_bound(known_figure("tps"))) return msg<"closing_bounds">;
  const bool fast = ranks_differ && r.rank == 1U && r.declares_safety();
  if (dies) return fast ? std::optional(msg<"closing_soonest">) : std::nullopt;
  switch (waits_of(r)) {
    case waits::even: return fast ? msg<"closing_fast_even"> : msg<"closing_even">;
    case waits::uneven: return fast ? msg<"closing_fast_uneven"> : msg<"closing_uneven">;
    case waits::unknown: return msg<"closing_unknown">;
  }
  return std::nullopt;
}

// In the order of the sentences, and whether all rows are named.
struct sentence_place {
  pattern<arg::text> sentence;
  bool all = false;
  bool of_waits = false;
};
constexpr std::array places{
    sentence_place{msg<"closing_soonest">},
    sentence_place{msg<"closing_fast_even">, false, true},
    sentence_place{msg<"closing_even">, false, true},
    sentence_place{msg<"closing_fast_uneven">, false, true},
    sentence_place{msg<"closing_uneven">, false, true},
    sentence_place{msg<"closing_unknown">},
    sentence_place{msg<"closing_no_safety">},
    sentence_place{msg<"closing_controls">},
    sentence_place{msg<"closing_bounds">},
    sentence_place{msg<"closing_untested">},
    sentence_place{msg<"closing_violated">, true},
    sentence_place{msg<"closing_stuck">, true},
    sentence_place{msg<"closing_invalid">, true},
    sentence_place{msg<"closing_unmeasured">, true},
};

std::string with_figures(const row& r, const std::string& name, language in) {
  const auto spread = spread_of(r);
  if (!spread || !r["fairness"].value) return name;
  const std::string times = fmt::format("{}{:.1f}", r["p99"].censored ? "> " : "", *spread);
  return text_of(
      msg<"closing_figures">(name, cell_text(known_figure("fairness"), r["fairness"]), times), in);
}

std::string listed(std::vector<std::string> names, bool all, language in) {
  const std::size_t more = all || names.size() <= most_names ? 0 : names.size() - most_names;
  names.resize(names.size() - more);
  std::string text = joined(names, {}, list_comma(in));
  if (more > 0) text = text_of(msg<"closing_more">(text, more), in);
  return text;
}

// The names of a scenario's rows by the sentence they belong to.
std::vector<std::string> sentences_of(const std::vector<const row*>& rows, bool on_many,
                                      language in) {
  const auto ranked = [](const row* r) { return r->rank.has_value(); };
  const bool ranks_differ =
      std::ranges::any_of(rows, [](const row* r) { return r->rank.value_or(1) > 1; });
  const bool dies =
      std::ranges::any_of(rows, [](const row* r) { return (*r)["recovery"].value.has_value(); });
  std::vector<std::string> all;
  for (const auto& [sentence, names_all, of_waits] : places) {
    std::vector<std::string> names;
    for (const row* r : rows) {
      if (place_of(*r, ranks_differ, dies) != sentence) continue;
      std::string name = name_with_options(*r);
      if (on_many) name += fmt::format(" ({})", r->topology);
      names.push_back(rows.size() <= 2 && of_waits ? with_figures(*r, name, in) : name);
    }
    if (!names.empty()) {
      all.push_back(text_of(sentence(listed(std::move(names), names_all, in)), in));
    }
  }
  for (const row* r : rows) {
    if (const auto why = why_control_lost_none(*r, name_with_options(*r)))
      all.push_back(text_of(*why, in));
  }
  if (!ranks_differ && std::ranges::count_if(rows, ranked) > 1) {
    all.push_back(text_of(msg<"closing_alike">(), in));
  }
  return all;
}

bool tells_nothing(const std::vector<const row*>& rows) {
  return std::ranges::all_of(rows, [](const row* r) { return r->untested && !r->failed(); });
}

}  // namespace

waits waits_of(const row& r) {
  if (r.has_unserved_clients()) return waits::uneven;
  const std::array all{is_fair(r), is_narrow(r), serves_the_worst(r)};
  if (std::ranges::find(all, std::optional(false)) != all.end()) return waits::uneven;
  const bool known = std::ranges::all_of(all, [](const auto& one) { return one.has_value(); });
  return known ? waits::even : waits::unknown;
}

std::optional<message> why_control_lost_none(const row& r, const std::string& name) {
  if (!r.is_control || r["lost_updates"].value != 0) return std::nullopt;
  const message why = r.protection.value_or(msg<"verdict_blind_control">());
  return msg<"closing_control_lost_none">(name, why);
}

bool is_sound(const row& r) {
  return r.valid && !r.untested && !r.is_bound(known_figure("tps")) && !r.failed() &&
         r.safety_class != "none" && r.declares_safety();
}

std::string closing_text(const std::vector<row>& rows, language in) {
  std::vector<row_refs> groups = transformed(distinct(rows, &row::scenario), [&](const auto& name) {
    return rows_where(rows, [&](const row* r) { return r->scenario == name; });
  });
  if (!std::ranges::all_of(groups, tells_nothing)) std::erase_if(groups, tells_nothing);
  const bool on_many = has_several_topologies(rows);
  std::vector<std::string> all;
  for (const row_refs& its : groups) {
    const std::string& scenario = its.front()->scenario;
    std::vector<std::string> its_sentences = sentences_of(its, on_many, in);
    if (groups.size() > 1 && !its_sentences.empty()) {
      its_sentences.front() = text_of(
          msg<"closing_in">(translated(scenario, in), std::move(its_sentences.front())), in);
    }
    std::ranges::move(its_sentences, std::back_inserter(all));
  }
  if (all.empty()) return "";
  return in == language::chinese ? joined(all, {}, "。") + "。" : joined(all, {}, ". ") + ".";
}

const row* best_of(const std::vector<row>& rows) {
  const row* best = nullptr;
  for (const row& r : rows) {
    if (!is_sound(r)) continue;
    const bool is_even = waits_of(r) == waits::even;
    if (best == nullptr || (is_even && waits_of(*best) != waits::even)) best = &r;
  }
  return best;
}

}  // namespace lockmark::report
