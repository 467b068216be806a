// Chooses the key column of a trace.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "harness/job/trace/columns/column_search.hpp"

namespace lockmark::trace {
namespace {

constexpr int generic_key_rank = 2;  // "name"

bool names_a_lock(const column_search& search, std::size_t index) {
  const auto match = match_name(search.name(index), role::key);
  const word_list words(search.name(index));
  return (match && words.has(" lock lockkey lockname lockid ")) ||
         (words.has(" lock mutex ") && words.ends_with(" key name id path resource "));
}

bool identifies_something_else(const word_list& words) {
  return words.has(
      " trace span request req correlation thread process parent event session transaction host "
      "client worker owner token service pid message msg level ");
}

// How likely a column is to be the key, from least to most.
enum class key_fit : std::uint8_t {
  impossible,
  unlikely,
  number,
  constant_key,
  varying_text,
  name,
  entity_id,  // such as order_id
  other_key,  // such as partition_key
  usual_key,
  lock_key
};

key_fit fit_as_key(const column_search& search, std::size_t index) {
  const column_profile& values = search.rows[index];
  const std::string& name = search.name(index);
  const word_list words(name);
  const auto match = match_name(name, role::key);
  if (values.filled == 0) return key_fit::impossible;
  if (names_a_lock(search, index)) return key_fit::lock_key;
  if (match && match->rank_of_last_part() < generic_key_rank)
    return values.distinct > 1 ? key_fit::usual_key : key_fit::constant_key;
  if (words.ends_with(" key ") || (words.has(" resource ") && words.ends_with(" name ")))
    return values.distinct > 1 ? key_fit::other_key : key_fit::constant_key;
  // A bare "id" or "_id" numbers the rows.
  const bool is_id = words.ends_with(" id uuid sku ") && !identifies_something_else(words);
  if (is_id && name.size() <= 3 && !words.has(" sku ")) return key_fit::unlikely;
  if (is_id && values.distinct > 1) return key_fit::entity_id;
  if (values.mostly(values.dated) || values.mostly(values.durations) || names_a_duration(name) ||
      match_name(name, role::time) || values.mostly(values.acquires + values.releases))
    return key_fit::impossible;
  if (values.mostly(values.numbers) && values.first.find_first_of(".,") != std::string_view::npos)
    return key_fit::impossible;
  if (values.mostly(values.sentences) && !match && !words.ends_with(" label "))
    return key_fit::impossible;
  if (values.distinct == 1) return match ? key_fit::unlikely : key_fit::impossible;
  if (identifies_something_else(words)) return key_fit::unlikely;
  if (match || words.ends_with(" label ")) return key_fit::name;
  return values.mostly(values.numbers) ? key_fit::number : key_fit::varying_text;
}

std::optional<std::size_t> likeliest_key(const column_search& search) {
  const auto merit = [&](std::size_t i) {
    return std::tuple(fit_as_key(search, i), search.rows[i].distinct);
  };
  const std::vector<std::size_t> unused = search.unused();
  const auto best = std::ranges::max_element(unused, {}, merit);
  if (best == unused.end() || fit_as_key(search, *best) == key_fit::impossible) return std::nullopt;
  return *best;
}

bool have_same_values(const column_search& search, std::size_t a, std::size_t b) {
  return std::ranges::all_of(search.rows.records(), [&](const record* r) {
    return (*r)[a] == (*r)[b] || (*r)[b].empty();
  });
}

bool has_digit(std::string_view text) {
  return text.find_first_of("0123456789") != std::string_view::npos;
}

// A column named "lock" may only say whether there is one, or of which kind.
bool has_too_few_keys(const column_profile& values) {
  return values.distinct <= 1 ||
         (values.distinct == 2 &&
          is_listed(values.first, {"true", "false", "t", "f", "yes", "no"}));
}

// Whether `other` has a claim to be the key although `chosen` has a usual name.
bool rivals_key(const column_search& search, std::size_t chosen, std::size_t other) {
  const key_fit fit = fit_as_key(search, other);
  if (fit < key_fit::entity_id || have_same_values(search, chosen, other)) return false;
  const column_profile& values = search.rows[chosen];
  const bool varies = search.rows[other].distinct > 1;
  // A single lock such as "order:17" is likelier than a single lock such as "order".
  if (has_too_few_keys(values) && varies && (fit >= key_fit::other_key || !has_digit(values.first)))
    return true;
  const word_list words(search.name(chosen));
  const bool is_lock = names_a_lock(search, chosen);
  const bool numbers_grants = words.ends_with(" id ") && values.distinct == values.filled &&
                              search.rows[other].distinct < values.distinct && varies;
  if (numbers_grants || (!is_lock && words.has(" resource "))) return fit >= key_fit::other_key;
  const auto match = match_name(search.name(chosen), role::key);
  if (!match || match->is_nested()) return varies && fit >= fit_as_key(search, chosen);
  return !is_lock && varies && fit == key_fit::lock_key;
}

// Such as "GET /v2/orders/17" or "SELECT * FROM orders".
bool starts_with_verb(std::string_view value) {
  const std::size_t space = value.find(' ');
  return space != std::string_view::npos &&
         is_listed(value.substr(0, space), {"get", "post", "put", "patch", "delete", "head",
                                            "options", "select", "insert", "update"});
}

// Such as "GET /orders", "db.query" or a single "checkout".
bool names_operations(const column_search& search, std::size_t index) {
  constexpr std::size_t most_operations = 8;
  const column_profile& values = search.rows[index];
  const auto with_verb = std::ranges::count_if(
      search.rows.records(), [&](const record* r) { return starts_with_verb((*r)[index]); });
  if (values.mostly(static_cast<std::size_t>(with_verb))) return true;
  if (values.distinct == 1 && values.filled > 1) return !has_digit(values.first);
  return values.distinct <= most_operations &&
         std::ranges::any_of(search.rows.records(), [&](const record* r) {
           const std::string_view value = (*r)[index];
           return !has_digit(value) && (value.find_first_of(" ./") != std::string_view::npos ||
                                        word_list(value).has(" acquire release unlock "));
         });
}

// A "resource" can also be the route or the query of a span.
bool is_generic_key(const column_search& search, std::size_t index) {
  return !names_a_lock(search, index) && word_list(search.name(index)).has(" resource resourceid ");
}

// `others` has the unused columns, the likeliest key first. Returns whether there is a doubt.
bool doubt_generic_key(column_search& search, std::size_t chosen,
                       const std::vector<std::size_t>& others) {
  constexpr std::size_t far_more = 4;
  if (!is_generic_key(search, chosen)) return false;
  const bool has_operations = names_operations(search, chosen);
  const auto rival = std::ranges::find_if(others, [&](std::size_t other) {
    const key_fit fit = fit_as_key(search, other);
    if (have_same_values(search, chosen, other)) return false;
    if (has_operations && fit >= key_fit::entity_id) return true;
    return fit >= key_fit::varying_text &&
           search.rows[other].distinct >= far_more * search.rows[chosen].distinct;
  });
  if (!has_operations && rival == others.end()) return false;
  const std::string reason =
      has_operations
          ? "its values look like routes or operations"
          : fmt::format("it has far fewer distinct values than {}", search.label(*rival));
  search.doubts.push_back(
      fmt::format("{} may not be the key of the lock, because {}", search.label(chosen), reason));
  if (rival != others.end()) search.assign(role::key, {.index = *rival, .match = {}});
  return true;
}

void choose_specific_key(column_search& search, const std::vector<named_column>& candidates) {
  search.assign_best(role::key, candidates);
  const std::size_t chosen = candidates.front().index;
  std::vector<std::size_t> others = search.unused();
  std::ranges::stable_sort(others, std::greater{},
                           [&](std::size_t i) { return fit_as_key(search, i); });
  for (const std::size_t other : others) {
    if (!rivals_key(search, chosen, other)) continue;
    std::string doubt = fmt::format("both {} and {} could be the key column", search.label(chosen),
                                    search.label(other));
    if (std::ranges::count(search.doubts, doubt) == 0) search.doubts.push_back(std::move(doubt));
    if (has_too_few_keys(search.rows[chosen]) || word_list(search.name(chosen)).ends_with(" id ") ||
        fit_as_key(search, other) > fit_as_key(search, chosen) ||
        (is_generic_key(search, chosen) && names_operations(search, chosen)))
      search.assign(role::key, {.index = other, .match = {}});
    return;
  }
  if (doubt_generic_key(search, chosen, others)) return;
  if (others.empty() || fit_as_key(search, others.front()) < key_fit::other_key) return;
  search.note(fmt::format("{} is not part of the key", search.label(others.front())));
}

// A span, a logger or a request also has a name, so it is the key only if nothing else can be.
bool is_name_the_key(const column_search& search, std::size_t name) {
  const std::size_t distinct = search.rows[name].distinct;
  return !names_operations(search, name) &&
         std::ranges::none_of(search.unused(), [&](std::size_t other) {
           const key_fit fit = fit_as_key(search, other);
           const column_profile& values = search.rows[other];
           const bool can_rival = distinct == 1 || !values.mostly(values.numbers);
           return other != name &&
                  (fit >= key_fit::entity_id ||
                   (fit > key_fit::impossible && values.distinct > distinct && can_rival));
         });
}

// "fields.key" is a key of the record itself, but "cache.key" is that of something else.
bool is_nested_key_plausible(const column_search& search, std::size_t index) {
  const key_fit fit = fit_as_key(search, index);
  const std::string& name = search.name(index);
  return fit == key_fit::lock_key ||
         (fit == key_fit::usual_key &&
          word_list(name.substr(0, name.rfind('.')))
              .ends_with(
                  " attributes attrs fields tags labels meta result source data extra context "
                  "ctx mdc properties payload json "));
}

}  // namespace

void choose_key(column_search& search) {
  const std::vector<named_column> all = search.named(role::key);
  std::vector<named_column> specific = all;
  std::erase_if(specific, [&](const named_column& c) {
    const column_profile& values = search.rows[c.index];
    return c.match.rank_of_last_part() == generic_key_rank ||
           (c.match.is_nested() && !is_nested_key_plausible(search, c.index)) ||
           (values.has_both_events() && values.distinct <= 3 && !search.file.shape.has_header);
  });
  std::ranges::stable_partition(specific, [&](const named_column& c) {
    return !c.match.is_nested() || names_a_lock(search, c.index);
  });
  if (!specific.empty()) return choose_specific_key(search, specific);
  if (!all.empty() && all.front().match.rank == generic_key_rank &&
      is_name_the_key(search, all.front().index)) {
    search.assign_best(role::key, all);
    search.note(fmt::format("{} is used as the key, because no other column can be",
                            search.label(all.front().index)));
    return;
  }
  const auto guess = likeliest_key(search);
  if (!guess) search.fail_without(role::key);
  search.assign(role::key, {.index = *guess, .match = {}});
  const bool has_name = !all.empty() && all.front().match.rank == generic_key_rank;
  search.doubts.push_back(
      has_name ? fmt::format("{} may not be the key of the lock", search.label(all.front().index))
               : "no column is named as the key");
}

}  // namespace lockmark::trace
