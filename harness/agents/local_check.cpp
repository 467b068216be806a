#include "harness/agents/local_check.hpp"

#include "harness/run/run_job.hpp"

namespace lockmark::agents {
namespace {

constexpr std::int64_t findings_every_ns = 1'000'000'000;
constexpr std::size_t max_reported_dirty_keys = 500'000;

bool has_large_key_space(const config::job& job) {
  return job.keys.count(job.clients_in_all()) > small_key_space;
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

// The coordinator needs every event to analyze faults, stages, commits and the guarded register,
// and to clean up after a lock that leaves data for each key.
bool can_check_locally(const run::process_pool_setup& who) {
  return who.job.keys.is_private() && who.job.faults.empty() && who.job.stages.empty() &&
         who.job.guard == config::guard_kind::none && !who.notes_answers && !who.paced &&
         !who.lock.has.has(feature::optimistic) &&
         !(who.lock.leaves_data && has_large_key_space(who.job));
}

local_check::local_check(const run::process_pool_setup& who, const run::window& measured)
    : journals_(who.numbers.size()),
      merger_(addresses_of(journals_)),
      checker_(local_shape(who, dirty_), measured) {}

void local_check::add(std::size_t member, std::span<const check::event> events,
                      std::int64_t complete_until_ns) {
  for (const check::event& e : events) journals_[member].note(e);
  journals_[member].publish(complete_until_ns);
}

std::optional<run::local_findings> local_check::step(std::int64_t now_ns, bool load_has_ended) {
  if (finished_) return std::nullopt;
  merger_.drain([this](const check::event& e) { checker_.see(e); });
  if (!load_has_ended && now_ns - reported_ns_ < findings_every_ns) return std::nullopt;
  reported_ns_ = now_ns;
  finished_ = load_has_ended;
  if (finished_) checker_.finish(now_ns);
  run::local_findings so_far{.found = checker_.result(), .dirty_keys = {}, .complete = finished_};
  if (finished_) so_far.dirty_keys = dirty_.batch(0, max_reported_dirty_keys);
  return so_far;
}

}  // namespace lockmark::agents
