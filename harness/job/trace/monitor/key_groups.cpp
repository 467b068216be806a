// SET NX also marks duplicates, and scripts also check and write caches and counters. A lock
// differs from those in that it is released. Single holds can expire or outlast the recording, so
// this is decided for each group of keys with the same prefix. If no group is ever released, the
// SET NX commands are taken as locks that end with their lease.
#include "harness/job/trace/monitor/key_groups.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/strings.hpp"

namespace lockmark::trace {
namespace {

// The keys of all further patterns share the last group.
constexpr std::size_t most_key_groups = 10'000;
// Fewer released locks than this may be unrelated, if other candidates outnumber them this much.
constexpr std::uint64_t convincing_locks = 100;
constexpr std::uint64_t candidates_per_doubtful_lock = 10;

// "shop:7:order:42" gives "shop:order:", and "order42" gives "order".
std::string pattern_of_key(std::string_view key) {
  constexpr std::string_view separators = ":/|_.";
  constexpr std::string_view digits = "0123456789";
  const std::size_t end = key.find_last_of(separators);
  if (end == std::string_view::npos) {
    const std::size_t number = key.find_first_of(digits);
    return std::string(key.substr(0, number == std::string_view::npos ? 0 : number));
  }
  std::string pattern;
  for (const std::string& part : words_in(key.substr(0, end), separators)) {
    if (part.find_first_of(digits) == std::string::npos) pattern += part + ':';
  }
  return pattern;
}

}  // namespace

void key_groups::line_count::add(const line_count& more) {
  if (more.count == 0) return;
  first_line = count == 0 ? more.first_line : std::min(first_line, more.first_line);
  count += more.count;
}

std::uint16_t key_groups::count(std::string_view key, row_kind kind, lock_source source,
                                std::uint64_t line) {
  auto known = numbers_.find(pattern_of_key(key));
  if (known == numbers_.end() && groups_.size() < most_key_groups) {
    known = numbers_.emplace(pattern_of_key(key), static_cast<std::uint16_t>(groups_.size())).first;
    groups_.emplace_back();
  }
  const std::size_t number = known == numbers_.end() ? groups_.size() - 1 : known->second;
  group& g = groups_[number];
  if (kind == row_kind::attempt) {
    g.attempts.add({1, line});
  } else if (kind == row_kind::grant) {
    g.grants.add({1, line});
  } else if (source == lock_source::unlisted_script) {
    g.unlisted_calls.add({1, line});
  }
  if (kind == row_kind::release) {
    g.is_released = true;
    g.is_released_by_script = g.is_released_by_script || source == lock_source::script;
  }
  return static_cast<std::uint16_t>(number);
}

std::set<std::uint16_t> key_groups::find_unrelated(const line_reader& lines) const {
  const bool has_releases = std::ranges::any_of(groups_, &group::has_locks);
  std::set<std::uint16_t> unrelated;
  line_count locks;
  line_count others = unknown_scripts_;
  for (std::size_t n = 0; n < groups_.size(); ++n) {
    const group& g = groups_[n];
    const bool is_replayed = has_releases ? g.has_locks() : g.attempts.count > 0;
    (is_replayed ? locks : others).add(g.attempts);
    (is_replayed ? locks : others).add(g.grants);
    if (is_replayed) continue;
    others.add(g.unlisted_calls);
    // The other groups have only renewals and releases, which find no hold.
    if (g.attempts.count + g.grants.count > 0) unrelated.insert(static_cast<std::uint16_t>(n));
  }
  if (locks.count == 0) {
    lines.fail(std::max<std::uint64_t>(others.first_line, 1),
               "the Redis MONITOR output has no SET NX or SETNX command, and no scripts that take "
               "and release a lock; for other kinds of locks, log the requests in the application");
  }
  const bool is_ambiguous = has_releases
                                ? locks.count < convincing_locks &&
                                      others.count > candidates_per_doubtful_lock * locks.count
                                : others.count > locks.count;
  if (!is_ambiguous) return unrelated;
  lines.fail(
      others.first_line,
      fmt::format(
          "it is ambiguous which commands are the locks: the log has {} (first in line {}) {}, "
          "but {} other script calls or SET NX commands (first in line {}) may be "
          "locks of an unknown kind; keep only the lines of your locks, or log the "
          "requests in the application",
          counted(locks.count, "acquire"), locks.first_line,
          has_releases ? "with releases" : "without any release", with_separators(others.count),
          others.first_line));
}

}  // namespace lockmark::trace
