#include "harness/engine/load/cycle_load.hpp"

#include <algorithm>
#include <utility>

#include "harness/base/async/scope.hpp"
#include "harness/engine/load/batching.hpp"

namespace lockmark::run {
namespace {

constexpr duration exchange_every = std::chrono::milliseconds{20};
// A closed loop queues this many times what a client has ever used between two exchanges.
constexpr std::size_t queue_margin = 8;
constexpr std::size_t shortest_queue = 4;
constexpr std::size_t first_batch_cycles = 4096;
constexpr std::size_t most_batch_cycles = 50'000;

std::size_t depth_within(std::size_t wanted, std::size_t batch_cycles, const config::job& job) {
  return std::max(shortest_queue, std::min<std::size_t>(wanted, batch_cycles / job.clients));
}

// Enough for a fast lock until the first report shows the real speed.
std::size_t first_queue_depth(const config::job& job) {
  const duration cycle = job.hold.first + job.think.first + std::chrono::microseconds{50};
  const auto cycles = static_cast<std::size_t>(exchange_every / cycle) + 1;
  return depth_within(queue_margin * cycles, first_batch_cycles, job);
}

}  // namespace

cycle_load::cycle_load(const stage& s, const std::vector<cycle_session*>& sessions,
                       const std::vector<actor*>& actors, duration patience)
    : stage_(s),
      actors_(actors),
      patience_(patience),
      replay_(s, actors, s.where.now()),
      queue_depth_(first_queue_depth(s.job)) {
  for (cycle_session* session : sessions) feeds_.emplace_back(s.where, *session, s.job.clients);
}

task<void> cycle_load::run(time_point start, std::function<void(std::exception_ptr)> on_failure) {
  start_ = start;
  on_failure_ = std::move(on_failure);
  scope sessions{stage_.where};
  for (std::size_t i = 0; i < feeds_.size(); ++i) sessions.spawn(serve(i));
  co_await sessions.join();
  replay_.finish();
}

time_point cycle_load::decided_until() const {
  time_point until = replay_.decided_until();
  if (!stage_.job.arrives_by_rate()) return until;
  for (const feed& f : feeds_) {
    if (!f.outbox.empty()) until = std::min(until, f.outbox.front().due);
  }
  return std::min(until, schedule_ ? schedule_->next_due() : start_);
}

// Arrivals that were sent already still run if the window needs any of them.
void cycle_load::stop() {
  if (std::exchange(stopping_, true)) return;
  const bool is_decided = to_ns(decided_until()) >= stage_.window.end_ns.load();
  if (is_decided || !stage_.job.arrives_by_rate()) give_order(cycle_order::discard);
}

void cycle_load::hurry() {
  replay_.count_skipped_as(counter::in_flight_at_end);
  give_order(cycle_order::hurry);
}

void cycle_load::give_order(cycle_order order) {
  for (feed& f : feeds_) {
    f.order = std::max(f.order, order);
    f.wake.set();
  }
}

bool cycle_load::is_over() const {
  if (!stopping_ || !replay_.is_idle()) return false;
  if (stage_.job.faults.empty() && replay_.expects_late_replies()) return false;
  return std::ranges::all_of(feeds_, [](const feed& f) { return f.outbox.empty(); });
}

// Every session reports until all are done, because the replay waits for the slowest.
task<void> cycle_load::serve(std::size_t session) {
  feed& f = feeds_[session];
  try {
    while (!is_over()) {
      const time_point began = stage_.where.now();
      co_await exchange(session);
      time_point next = began + exchange_every;
      if (began < start_) next = std::min(next, start_);
      co_await f.wake.wait_until(next);
    }
    co_return;
  } catch (...) {
    on_failure_(std::current_exception());
  }
  // The replay must also count the arrivals that could no longer be sent.
  for (const planned_cycle& cycle : std::exchange(f.outbox, {})) {
    replay_.sent(session, cycle, stage_.where.now(), f.reported_at);
  }
  replay_.cut(session);
}

task<void> cycle_load::exchange(std::size_t session) {
  feed& f = feeds_[session];
  if (stage_.job.arrives_by_rate()) {
    if (!stopping_) plan_arrivals();
  } else if (!stopping_ && stage_.where.now() >= start_) {
    fill_queues(session);
  }
  // An order affects only earlier requests, so it follows the cycles that were planned before it.
  const bool defers = f.order == cycle_order::hurry && !f.outbox.empty();
  const cycle_order order = defers ? cycle_order{} : std::exchange(f.order, cycle_order::go_on);
  const std::vector<planned_cycle> cycles = std::exchange(f.outbox, {});
  const time_point now = stage_.where.now();
  for (const planned_cycle& cycle : cycles) replay_.sent(session, cycle, now, f.reported_at);
  cycle_report report = co_await f.session->exchange(cycles, order, now + patience_);
  f.reported_at = report.until;
  if (!stage_.job.arrives_by_rate()) count_starts(f, report);
  replay_.add(session, std::move(report));
}

planned_cycle cycle_load::cycle_of(const plan& drawn) {
  return {.id = cycles_++,
          .key = drawn.key,
          .hold = drawn.hold,
          .wait = drawn.wait,
          .shared = drawn.shared,
          .operation = drawn.operation};
}

// The draws are in the same order as in a closed loop with a built-in lock.
void cycle_load::fill_queues(std::size_t session) {
  feed& f = feeds_[session];
  const bool is_first = std::exchange(f.filled_to, queue_depth_) == 0;
  for (std::uint32_t client = 0; client < f.queued.size(); ++client) {
    actor& who = *actors_[(session * f.queued.size()) + client];
    for (std::size_t& queued = f.queued[client]; queued < queue_depth_; ++queued) {
      const duration think = is_first && queued == 0 ? duration{} : who.think();
      planned_cycle& cycle = f.outbox.emplace_back(cycle_of(who.draw()));
      cycle.client = client;
      cycle.think = think;
    }
  }
}

// All clients get the depth of the fastest, because an unfair lock can favor any of them next.
void cycle_load::count_starts(feed& f, const cycle_report& report) {
  for (const cycle_event& e : report.events) {
    if (e.what == cycle_event::type::start) --f.queued[e.client];
  }
  if (stopping_) return;
  const std::size_t used = f.filled_to - std::ranges::min(f.queued);
  queue_depth_ =
      std::max(queue_depth_, depth_within(queue_margin * used, most_batch_cycles, stage_.job));
}

// A new speed applies from the horizon on. A pause then drops the backlog, so that an overload does
// not carry over into the next rate.
void cycle_load::plan_arrivals() {
  const bool is_paced = stage_.window.is_paced();
  const double speed = is_paced ? stage_.window.speed.load(std::memory_order_relaxed) : 1;
  if (!schedule_) {
    schedule_ = std::make_unique<schedule>(pace::arrivals(stage_.job, stage_.mine, is_paced),
                                           pace::playback(start_, speed));
  }
  schedule& ahead = *schedule_;
  const std::int64_t end_ns = stage_.window.end_ns.load();
  if (!ahead.next && ahead.arrivals.can_resume() && end_ns != window::never) {
    ahead.arrivals.resume();
    ahead.playing = pace::playback(from_ns(end_ns), speed);
    ahead.next = ahead.arrivals.next();
  }
  const time_point now = stage_.where.now();
  const time_point horizon = now + planning_lead;
  plan_arrivals_until(ahead, horizon);
  if (ahead.next && speed != ahead.playing.speed()) {
    ahead.playing.set_speed(speed, horizon, ahead.next->due);
    discard_at_ = speed > 0 ? time_point::max() : horizon;
  }
  if (now < discard_at_) return;
  discard_at_ = time_point::max();
  give_order(cycle_order::discard);
}

void cycle_load::plan_arrivals_until(schedule& ahead, time_point horizon) {
  for (std::size_t planned = 0; planned < most_batch_cycles; ++planned) {
    if (!ahead.next) return;
    const pace::arrival next = *ahead.next;
    const time_point due = ahead.next_due();
    if (due > horizon) return;
    const bool is_dropped = replay_.backlog() >= stage_.job.backlog;
    replay_.arrives(due, is_dropped, stage_.mix.class_of(next.number));
    if (!is_dropped) {
      planned_cycle cycle = cycle_of(actors_.front()->draw(next.number));
      cycle.due = due;
      cycle.key = next.key.value_or(cycle.key);
      cycle.hold = next.hold.value_or(cycle.hold);
      feeds_[cycle.id % feeds_.size()].outbox.push_back(cycle);
    }
    ahead.next = ahead.arrivals.next();
  }
}

}  // namespace lockmark::run
