#include "harness/engine/agents/local_check.hpp"

#include "harness/engine/run/run_job.hpp"

namespace lockmark::agents {
namespace {

constexpr std::int64_t findings_every_ns = 1'000'000'000;
// Most of the time between two reports.
constexpr duration local_slice = std::chrono::milliseconds{80};
constexpr std::size_t max_reported_dirty_keys = 500'000;

bool has_large_key_space(const config::job& job) {
  return job.key_count() > small_key_space;
}

std::vector<check::journal*> addresses_of(std::deque<check::journal>& journals) {
  std::vector<check::journal*> all;
  all.reserve(journals.size());
  for (check::journal& j : journals) all.push_back(&j);
  return all;
}

run::history_checker::shape local_shape(const run::process_pool_setup& who, key_set& dirty) {
  auto shape = run::shape_of({.lock = who.lock, .job = who.job, .holders = who.holders});
  if (has_large_key_space(who.job)) shape.dirty = &dirty;
  return shape;
}

}  // namespace

// The coordinator needs every event to analyze faults, stages, bursts, mixes, steps, commits and
// the guarded register, and to clean up after a lock that leaves data for each key.
bool can_check_locally(const run::process_pool_setup& who) {
  return who.job.has_private_keys() && who.job.faults.empty() && who.job.stages.empty() &&
         who.job.burst == 0 && who.job.operations.empty() && !who.workload.has_steps &&
         who.job.guard == config::guard_kind::none && !who.notes_answers && !who.paced &&
         !who.lock.has.has(feature::optimistic) &&
         !(who.lock.leaves_data && has_large_key_space(who.job));
}

local_check::local_check(const run::process_pool_setup& who, run::window& measured,
                         const real_clock& clock)
    : clock_(clock),
      journals_(who.numbers.size()),
      reader_(addresses_of(journals_), local_shape(who, dirty_), measured,
              {.now = [&clock] { return clock.now(); }, .slice = local_slice}) {}

void local_check::add(std::size_t member, std::span<const check::event> events,
                      std::int64_t complete_until_ns) {
  for (const check::event& e : events) journals_[member].note(e);
  journals_[member].publish(complete_until_ns);
}

std::optional<run::local_findings> local_check::step(bool load_has_ended, bool is_last) {
  if (finished_) return std::nullopt;
  const time_point now = clock_.now();
  if (load_has_ended && !load_ended_) load_ended_ = now;
  reader_.read();
  if (load_ended_ && reader_.is_behind()) {
    reader_.hurry(is_last ? duration::zero() : *load_ended_ + run::checking_after_load - now);
  }
  while (is_last && reader_.is_behind()) reader_.read();
  finished_ = load_ended_ && !reader_.is_behind();
  if (!finished_ && to_ns(now) - reported_ns_ < findings_every_ns) return std::nullopt;
  reported_ns_ = to_ns(now);
  run::history_checker& checker = reader_.checker();
  if (finished_) checker.finish(to_ns(*load_ended_));
  run::local_findings so_far{.found = checker.result(), .dirty_keys = {}, .complete = finished_};
  if (finished_) so_far.dirty_keys = dirty_.batch(0, max_reported_dirty_keys);
  return so_far;
}

}  // namespace lockmark::agents
