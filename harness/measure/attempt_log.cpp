#include "harness/measure/attempt_log.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "harness/base/key_space.hpp"
#include "harness/base/stats/fairness.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

constexpr std::uint64_t hottest_of_zipf = 64;
// The attempts of a group were due within this time, and their response times share their highest
// bits, as in a histogram with two digits.
constexpr std::int64_t group_length_ns = 5'000'000;
constexpr unsigned group_bits = 8;

}  // namespace

std::uint64_t hot_keys_of(const config::job& job) {
  using enum config::key_choice::shape;
  const config::key_choice keys = config::operations_of(job).front().keys;
  if (keys.kind == zipf) return std::min(keys.keys, hottest_of_zipf);
  if (keys.kind != hotspot) return 0;
  return keys.hot_share > keys.hot_keys ? keys.hot_count() : 0;
}

bool makes_key_dirty(const check::event& e, bool always) {
  using enum check::event_kind;
  if (e.kind == began) return always;
  if (e.kind == answered) return static_cast<check::answer>(e.token) != check::answer::done;
  return e.kind == ended || e.kind == died;
}

void attempt_log::start() {
  sample_ = check::key_sample(shape_.keys, shape_.hot_keys, window_.sample.listed_keys());
  looks_ = 0;
}

void attempt_log::narrow(const check::event& next) {
  const double fill = static_cast<double>(journal_.unread()) / static_cast<double>(shape_.room);
  const std::uint64_t limit = std::min(window_.sample.limit.load(std::memory_order_relaxed),
                                       check::limit_for_buffer(fill, shape_.keys));
  if (!sample_.narrow(limit)) return;
  journal_.note({next.at_ns, limit, next.key, next.client, check::event_kind::narrowed});
}

void attempt_log::abandon(const client& c) {
  if (c.checked) return;
  may_have_used(c.key);
  for (const std::uint32_t key : c.keys) may_have_used(key);
}

void attempt_log::may_have_used(std::uint32_t key) {
  if (shape_.keys > small_key_space) totals_.dirty_keys.push_back(key);
}

// The same bookkeeping as history_checker::count().
void attempt_log::count(client& c, const check::event& e) {
  if (shape_.keys > small_key_space && makes_key_dirty(e, shape_.all_keys_dirty)) {
    totals_.dirty_keys.push_back(e.key);
  }
  if (e.begins_attempt()) {
    c.key = e.key;
    c.began_ns = e.at_ns;
    c.due_ns = e.at_ns - static_cast<std::int64_t>(e.token);
  }
  if (e.decides_attempt()) count_outcome(c, e, e.grants_attempt());
  if (e.ends_attempt()) count_in_flight(c, e.at_ns);
}

void attempt_log::count_outcome(client& c, const check::event& e, bool granted) {
  if (!std::exchange(c.has_totals, true)) with_totals_.push_back(&c);
  c.totals.number = e.client;
  totals_.grants += granted ? 1 : 0;
  const bool in_window = window_.contains(e.at_ns);
  const std::int64_t until_ns = e.at_ns - e.excluded_ns();
  const std::int64_t overlap_ns = window_.overlap_ns(c.began_ns, until_ns);
  c.totals.waited_ns += overlap_ns;
  if (overlap_ns > 0 || window_.contains(c.due_ns)) {
    totals_.longest_wait_ns = std::max(totals_.longest_wait_ns, until_ns - c.began_ns);
  }
  if (in_window && granted) {
    ++c.totals.grants;
    add_grant(totals_.grant_spans, e.at_ns);
  }
  if (!window_.contains(c.due_ns)) return;
  const std::int64_t took_ns = until_ns - c.due_ns;
  if (shape_.has_stages || window_.is_paced()) add_to_group(c, took_ns, granted, e.early);
  if (shape_.clients <= stats::client_outcomes::most_with_quantiles) {
    auto& failures = e.early ? c.refusals : c.other_failures;
    auto& times = granted ? c.responses : failures;
    if (!times) times = std::make_unique<stats::histogram>(2);
    times->record(took_ns);
  } else if (granted) {
    ++c.granted;
  } else {
    ++c.totals.failed;
    c.totals.failed_wait_ns += took_ns;
  }
}

void attempt_log::count_in_flight(const client& c, std::int64_t until_ns) {
  const std::int64_t from = std::max(c.began_ns, window_.start_ns.load(std::memory_order_relaxed));
  const std::int64_t to = std::min(until_ns, window_.end_ns.load(std::memory_order_relaxed));
  if (to > from) totals_.in_flight_ns += to - from;
}

void attempt_log::add_to_group(const client& c, std::int64_t took_ns, bool granted, bool refused) {
  const std::int64_t period =
      (c.due_ns - window_.start_ns.load(std::memory_order_relaxed)) / group_length_ns;
  const auto took = static_cast<std::uint64_t>(std::max<std::int64_t>(took_ns, 0));
  const auto shift = static_cast<unsigned>(std::bit_width(took >> group_bits));
  const std::uint64_t bucket = (std::uint64_t{shift} << group_bits) | (took >> shift);
  const std::uint64_t id = (static_cast<std::uint64_t>(period) << 17U) | (bucket << 2U) |
                           (refused ? 2U : 0U) | (granted ? 1U : 0U);
  const finished_attempt first{.due_ns = (period * group_length_ns) + (group_length_ns / 2),
                               .took_ns = took_ns,
                               .granted = granted,
                               .count = 0,
                               .refused = refused};
  ++groups_.try_emplace(id, first).first->second.count;
}

unchecked_attempts attempt_log::report() {
  const auto move_buckets = [](stats::histogram* times,
                               std::vector<unchecked_attempts::bucket>& to) {
    if (times == nullptr) return;
    times->for_each_bucket([&](std::int64_t, std::int64_t highest_ns, std::int64_t count) {
      to.push_back({std::min(highest_ns, times->max_ns()), count});
    });
    times->reset();
  };
  totals_.clients.reserve(with_totals_.size());
  for (client* const c : with_totals_) {
    auto& sent = totals_.clients.emplace_back(std::exchange(c->totals, {}));
    c->has_totals = false;
    if (c->granted > 0) sent.responses.push_back({0, std::exchange(c->granted, 0)});
    move_buckets(c->responses.get(), sent.responses);
    move_buckets(c->refusals.get(), sent.refusals);
    move_buckets(c->other_failures.get(), sent.other_failures);
  }
  with_totals_.clear();
  totals_.finished.reserve(groups_.size());
  for (const auto& [id, group] : groups_) totals_.finished.push_back(group);
  groups_.clear();
  return std::exchange(totals_, {});
}

}  // namespace lockmark::run
