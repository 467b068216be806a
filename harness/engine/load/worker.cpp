#include "harness/engine/load/worker.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "harness/api/external_session.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/base/time/metronome.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/engine/load/cycle_load.hpp"
#include "harness/engine/load/driver_calls.hpp"
#include "harness/engine/load/resource_call.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/measure/check/event_ring.hpp"
#include "harness/measure/fault_findings.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// How often a worker hands over its events and tests its own punctuality.
constexpr duration publish_every = 20ms;
constexpr duration heartbeat_every = 5ms;
// An overloaded dispatcher lets its clients run after this many arrivals.
constexpr std::uint64_t arrivals_per_turn = 64;
// How often a dispatcher with a variable speed checks for a change.
constexpr duration speed_check_every = 10ms;
// An interval takes megabytes. If this many are unread, the current one lasts longer.
constexpr std::size_t most_unread_intervals = 8;

// A ring also needs space for the last events of the attempts that are in progress.
std::size_t room_for_events(const worker_setup& c, share mine, const check::event_writer* ring) {
  if (ring == nullptr) return std::max<std::size_t>(1, c.backlog_events / mine.workers);
  const std::size_t each = c.has_steps ? 6 * config::most_keys_per_attempt(c.job) + 4 : 4;
  const std::size_t reserved = each * c.job.clients_in_all() / mine.workers;
  return ring->capacity() - std::min(reserved, ring->capacity() / 2);
}

attempt_log::shape log_shape(const worker_setup& c, std::size_t room) {
  return {.keys = c.job.key_count(),
          .hot_keys = hot_keys_of(c.job),
          .clients = c.job.clients_in_all(),
          .room = room,
          .all_keys_dirty = c.leaves_data || !c.job.faults.empty(),
          .has_stages = !c.job.stages.empty()};
}

// Null if the session needs a request for each call, or the job does.
cycle_session* cycles_of(session& s, const config::job& job) {
  auto* const external = dynamic_cast<external_session*>(&s);
  if (external == nullptr || !config::key_that_needs_calls(job).empty()) return nullptr;
  return external->cycles();
}

// A library may block its whole process for one call.
duration patience_for_reports(const worker_setup& c) {
  return c.job.longest_wait() + c.job.command_timeout + c.stuck_after;
}

// For the session that has the job's rows.
void count_conflicts(instance& who, recorder& in) {
  who.on_conflict = [&in](std::string_view text) { in.current().writes.conflicts.add(text); };
}

}  // namespace

struct worker::client_slot {
  client_slot(loop& l, const stage& s, session& lock, std::uint32_t number, std::uint32_t within)
      : who(s, lock, number, within),
        called(l),
        rank((within * s.job.instances) + (number / s.job.clients)) {}
  actor who;
  signal called;  // open loops: `next` is due, or the run is over
  std::optional<due> next;
  time_point attempt_due = time_point::max();  // of its current or next attempt; max: none
  std::optional<late_grant> late;              // to be held as soon as its attempt has ended
  bool is_running = true;
  std::uint64_t rank;  // the order in which clients get load, with the instances taking turns
};

worker::worker(loop& l, const worker_setup& c, share mine, outlets out)
    : loop_(l),
      setup_(c),
      mine_(mine),
      gauges_(out.gauges != nullptr ? *out.gauges : own_gauges_),
      journal_(out.events),
      log_(journal_, c.window, log_shape(c, room_for_events(c, mine, out.events))),
      mix_(c.job, mine),
      stage_{l,    c.job,           mix_,    c.what, c.lock_has, c.window, gauges_, recorder_,
             log_, c.notes_answers, c.guard, mine,   c.has_steps},
      go_(l),
      close_(l) {
  stage_.has_own_rows = c.job.writes() && c.resource == nullptr;
}

worker::~worker() = default;

void worker::go(time_point start) {
  loop_.post([this, start] {
    start_ = start;
    gone_ = true;
    go_.set();
  });
}

void worker::stop() {
  loop_.post([this] { stop_clients(); });
}

void worker::stop_clients() {
  stopping_ = true;
  if (batches_) batches_->stop();
  const std::int64_t end_ns = setup_.window.end_ns.load();
  std::erase_if(backlog_, [end_ns](const due& waits) { return to_ns(waits.intended) >= end_ns; });
  for (const auto& s : slots_) {
    if (!s->who.in_attempt()) s->who.wake();
    if (!s->next) s->called.set();
  }
  go_.set();
}

void worker::close() {
  loop_.post([this] {
    stop_clients();
    closing_ = true;
    close_.set();
  });
}

void worker::rewind() {
  ready_.store(false, std::memory_order_release);
  loop_.post([this] { close_.set(); });
}

void worker::reset() {
  gone_ = stopping_ = over_ = false;
  go_.clear();
  idle_.clear();
  backlog_.clear();
  slots_.clear();
  make_slots();
  gauges_.finished = gauges_.counted = gauges_.granted = 0;
  publish(loop_.now());
  quiet_.store(false, std::memory_order_release);
}

void worker::hurry() {
  loop_.post([this] { hurry_clients(); });
}

void worker::hurry_clients() {
  for (const due& waits : backlog_) {
    stage_.leave_in_backlog(mix_.class_of(waits.what.number), waits.intended, loop_.now());
  }
  backlog_.clear();
  for (const auto& s : slots_) s->who.hurry();
  if (batches_) batches_->hurry();
}

// An error of one client will hit the others too, and is no outcome of the lock: the load ends for
// all.
void worker::fail(std::exception_ptr why) {
  if (failed_.load(std::memory_order_relaxed)) return;
  failure_ = std::move(why);
  failed_.store(true, std::memory_order_release);
  stop_clients();
  hurry_clients();
}

task<void> worker::live() {
  co_await open_sessions();
  while (!failure_) {
    ready_.store(true, std::memory_order_release);
    co_await go_.wait();
    if (gone_) co_await carry_load();
    quiet_.store(true, std::memory_order_release);
    co_await close_.wait();
    if (closing_) break;
    reset();
  }
  co_await close_sessions();
  if (failure_) std::rethrow_exception(failure_);
}

task<void> worker::carry_load() {
  log_.start();
  sent_before_ = sent_until_now_ = traffic_so_far();
  scope clients{loop_};
  scope background{loop_};
  background.spawn(heartbeat());
  background.spawn(tick());
  if (runs_batches()) {
    clients.spawn(run_batches());
  } else {
    listen_for_late_grants(&clients);
    for (const auto& s : slots_) clients.spawn(keep_busy(*s));
    if (setup_.job.arrives_by_rate()) clients.spawn(dispatch());
  }
  co_await clients.join();
  co_await count_hung_clients();
  listen_for_late_grants(nullptr);
  co_await clients.join();
  over_ = true;
  co_await background.join();
  sent_ = traffic_so_far();
  sent_ -= sent_before_;
}

// Of external clients that get a request for each call. cycle_load counts the others.
task<void> worker::count_hung_clients() {
  while (!failure_ && expects_late_replies()) co_await loop_.sleep_for(publish_every);
  if (failure_ || has_harmful_faults(setup_.job)) co_return;
  for (const auto& s : sessions_) {
    const auto* const external = dynamic_cast<const external_session*>(s.get());
    if (external != nullptr) recorder_.errors().hung_clients += external->overdue_clients();
  }
}

bool worker::expects_late_replies() const {
  return std::ranges::any_of(sessions_, [this](const auto& s) {
    const auto* const external = dynamic_cast<const external_session*>(s.get());
    return external != nullptr && stage_.expects_reply(external->overdue_since(), loop_.now());
  });
}

// `holds` is for the clients that have already stopped. Null ends the listening.
void worker::listen_for_late_grants(scope* holds) {
  for (std::size_t n = 0; n < sessions_.size(); ++n) {
    auto* const external = dynamic_cast<external_session*>(sessions_[n].get());
    if (external == nullptr) continue;
    external->on_late_grant = nullptr;
    if (holds == nullptr) continue;
    external->on_late_grant = [this, holds, n](const late_grant& late) {
      pass_late_grant(*slots_[(n * setup_.job.clients) + late.of.client], late, *holds);
    };
  }
}

// The attempt stays in doubt, but its client now holds the lock, which the checkers must see.
void worker::pass_late_grant(client_slot& s, const late_grant& late, scope& holds) {
  s.late = late;
  if (!s.is_running) return holds.spawn(keep_busy(s));
  if (s.who.in_attempt()) return;
  s.who.wake();
  s.called.set();
}

task<void> worker::hold_late_grant(client_slot& s) {
  const late_grant late = *s.late;
  s.late.reset();
  const time_point next_due = std::exchange(s.attempt_due, late.asked);
  co_await s.who.hold_late(late);
  s.attempt_due = next_due;
}

// Returns when the next attempt can start, which a late grant may delay.
task<time_point> worker::pause_until(client_slot& s, time_point intended) {
  s.attempt_due = intended;
  while (!stopping_) {
    if (!s.late) co_await s.who.pause_until(intended);
    if (!s.late) break;
    co_await hold_late_grant(s);
    intended = std::max(intended, s.who.finished_at());
  }
  co_return intended;
}

bool worker::runs_batches() const {
  const auto runs_cycles = [this](const auto& s) {
    return s != nullptr && cycles_of(*s, setup_.job) != nullptr;
  };
  return !sessions_.empty() && std::ranges::all_of(sessions_, runs_cycles);
}

task<void> worker::run_batches() {
  if (stopping_) co_return;
  std::vector<cycle_session*> sessions;
  sessions.reserve(sessions_.size());
  for (const auto& s : sessions_) sessions.push_back(cycles_of(*s, setup_.job));
  std::vector<actor*> actors;
  actors.reserve(slots_.size());
  for (const auto& s : slots_) actors.push_back(&s->who);
  batches_ = std::make_unique<cycle_load>(stage_, sessions, actors, patience_for_reports(setup_));
  stage_.replayed = &batches_->recorded_until();
  std::function<void(std::exception_ptr)> on_failure = [this](std::exception_ptr why) {
    fail(std::move(why));
  };
  co_await batches_->run(start_, std::move(on_failure));
  stage_.replayed = nullptr;
  batches_.reset();
}

// This worker's share of the concurrent logins and closes.
std::size_t worker::lanes() const {
  return std::max(1U, setup_.behind.logins_at_once() / mine_.workers);
}

task<void> worker::open_sessions() {
  const std::size_t all = setup_.job.instances;
  sessions_.resize((all + mine_.workers - 1 - mine_.worker) / mine_.workers);
  if (setup_.resource != nullptr) row_sessions_.resize(sessions_.size());
  std::function<task<void>(std::size_t)> open = [this](std::size_t n) { return open_session(n); };
  co_await in_lanes(loop_, sessions_.size(), lanes(), std::move(open));
  make_slots();
}

// Each has its own deadline: the number of sessions queued before it is not the server's fault.
task<void> worker::open_session(std::size_t n) {
  if (stopping_) co_return;
  const auto clients = static_cast<std::uint32_t>(setup_.job.clients);
  const std::size_t beside = std::min(lanes(), sessions_.size());
  std::int64_t told = 0;
  instance who;
  who.number = instance_number(n);
  who.id = fmt::format("{}-{:04x}", setup_.run_id, who.number);
  who.clients = clients;
  who.session_timeout = setup_.job.session_timeout;
  who.lease = setup_.job.lease;
  who.logins = static_cast<std::uint32_t>(std::max<std::size_t>(1, lanes() / beside));
  who.login_within = setup_.login_within;
  who.on_login = [this, &told] {
    ++told;
    gauges::add(gauges_.connected, 1);
  };
  who.on_error = [this](std::string_view text) { recorder_.driver_error(text); };
  who.on_no_reply = [this] { recorder_.driver_error(no_external_reply, error_origin::no_reply); };
  who.on_request = std::bind_front(&worker::record_request, this);
  if (setup_.job.writes() && setup_.resource == nullptr) count_conflicts(who, recorder_);
  who.instances = static_cast<std::uint32_t>(setup_.job.instances);
  who.connections = setup_.job.connections;
  who.pool_allowance = stage_.pool_allowance;
  who.work = setup_.job.work;
  who.on_pool_wait = [this](duration waited) {
    if (setup_.window.contains(to_ns(loop_.now() - waited)))  // by its start, as for attempts
      recorder_.record(series::pool_wait, waited.count());
  };
  who.on_pool_queue = [this, first = n * clients](std::uint32_t client, bool is_waiting) {
    if (first + client < slots_.size()) slots_[first + client]->who.waits_for_pool(is_waiting);
  };
  const std::uint32_t turns = (clients + who.logins - 1) / who.logins;
  try {
    if (setup_.resource != nullptr)
      co_await call_resource(open_rows(n, who, turns * setup_.login_within));
    const time_point by = loop_.now() + turns * setup_.login_within;
    sessions_[n] = co_await setup_.behind.open(loop_, std::move(who), by);
    gauges::add(gauges_.connected, clients - told);
    co_await start_external_client(n);
  } catch (...) {
    fail(std::current_exception());
  }
}

// The resource gets a pool of the same size as the lock's, or else a connection for each client.
task<void> worker::open_rows(std::size_t n, instance who, duration within) {
  if (!who.connections.is_pool()) who.connections = {};
  who.work = work_pool::none;
  who.on_login = nullptr;
  who.on_request = nullptr;
  count_conflicts(who, recorder_);
  who.on_error = [this](std::string_view text) {
    recorder_.driver_error(fmt::format("resource: {}", text));
  };
  who.on_pool_wait = [this](duration waited) {
    if (setup_.window.contains(to_ns(loop_.now() - waited)))
      recorder_.current().writes.pool_wait_ns += waited.count();
  };
  row_sessions_[n] = co_await setup_.resource->open(loop_, std::move(who), loop_.now() + within);
}

task<void> worker::start_external_client(std::size_t n) {
  auto* const external = dynamic_cast<external_session*>(sessions_[n].get());
  if (external == nullptr) co_return;
  if (!has_harmful_faults(setup_.job)) external->fail_on_early_exceptions();
  if (cycle_session* const cycles = cycles_of(*external, setup_.job); cycles != nullptr) {
    cycle_plan plan = cycle_plan_of(setup_.job, instance_number(n));
    co_await cycles->start(std::move(plan), loop_.now() + patience_for_reports(setup_));
  }
}

// In order of the instances, regardless of when they opened.
void worker::make_slots() {
  visits_.clear();
  visits_.reserve(sessions_.size());  // the actors point into it
  const auto clients = static_cast<std::uint32_t>(setup_.job.clients);
  for (std::size_t n = 0; n < sessions_.size(); ++n) {
    if (sessions_[n] == nullptr) continue;
    visits_.push_back({instance_number(n), 0, sessions_[n]->server()});
    const std::uint32_t first = instance_number(n) * clients;
    for (std::uint32_t c = 0; c < clients; ++c) {
      slots_.push_back(std::make_unique<client_slot>(loop_, stage_, *sessions_[n], first + c, c));
      if (!visits_.back().server.empty()) slots_.back()->who.use_node(visits_.back().server);
      if (!setup_.job.writes()) continue;
      slots_.back()->who.use_rows(*(stage_.has_own_rows ? sessions_ : row_sessions_)[n]->rows());
    }
  }
  std::erase(sessions_, nullptr);
  std::erase(row_sessions_, nullptr);
}

// Every session, even if others throw: an open one would outlive the run.
task<void> worker::close_sessions() {
  std::function<task<void>(std::size_t)> close = [this](std::size_t n) {
    return close_session(*sessions_[n], setup_.job.clients);
  };
  co_await in_lanes(loop_, sessions_.size(), lanes(), std::move(close));
  for (const auto& s : row_sessions_) co_await close_session(*s, 0);
}

task<void> worker::close_session(session& s, std::uint64_t clients) {
  try {
    co_await s.close();
  } catch (...) {
    fail(std::current_exception());
  }
  gauges::add(gauges_.connected, -static_cast<std::int64_t>(clients));
}

traffic worker::traffic_so_far() const {
  traffic sum;
  for (const auto& s : sessions_) sum += s->sent();
  for (const auto& s : row_sessions_) sum += s->sent();
  return sum;
}

// A client's whole life. Never throws, so that joining the clients waits for all of them.
task<void> worker::keep_busy(client_slot& s) {
  s.is_running = true;
  try {
    if (setup_.job.arrives_by_rate()) {
      co_await serve(s);
    } else {
      co_await closed_loop(s);
    }
    if (s.late) co_await hold_late_grant(s);
  } catch (...) {
    s.who.give_up();
    fail(std::current_exception());
  }
  s.is_running = false;
}

// Each client starts its next attempt when the last one has ended and its think time is over.
task<void> worker::closed_loop(client_slot& s) {
  const bool thinks = !setup_.job.think.always_zero();
  const bool ramps = setup_.job.ramps_clients();
  // Workers on agents are told about the start in advance.
  if (start_ > loop_.now() && !stopping_) co_await s.who.pause_until(start_);
  time_point intended = loop_.now();
  while (!stopping_) {
    if (ramps) {
      intended = co_await wait_for_stage(s, intended);
      if (stopping_) break;
    }
    if (s.late) {
      intended = co_await pause_until(s, intended);
      continue;
    }
    const std::uint64_t turn = loop_.turn();
    s.attempt_due = intended;
    s.who.begin(intended, lateness::timer);
    co_await setup_.what.attempt(s.who);
    s.who.end();
    intended = s.attempt_due = s.who.finished_at();
    if (stopping_) break;
    if (thinks) {
      intended = co_await pause_until(s, intended + s.who.think());
    } else if (turn == loop_.turn()) {
      co_await loop_.yield();  // nothing in this attempt had to wait: let the others run
    }
  }
}

// Returns the time from which the stages include this client again.
task<time_point> worker::wait_for_stage(client_slot& s, time_point ready) {
  const time_point origin = start_ + setup_.job.warmup;
  const time_point active =
      origin + stages_.next_active(s.rank, ready - origin).value_or(config::longest_duration);
  if (active <= ready) co_return active;
  co_return co_await pause_until(s, active);
}

task<void> worker::dispatch() {
  try {
    for (const auto& s : slots_) idle_.push_back(s.get());
    std::ranges::sort(idle_, {}, &client_slot::rank);
    pace::arrivals plan(setup_.job, mine_, setup_.window.is_paced());
    co_await play(plan, start_);
    if (!plan.can_resume()) co_return;
    while (!stopping_ && setup_.window.end_ns.load() == window::never) {
      co_await loop_.sleep_for(speed_check_every);
    }
    plan.resume();
    co_await play(plan, from_ns(setup_.window.end_ns.load()));
  } catch (...) {
    fail(std::current_exception());
  }
}

// Calls a client for every arrival of the schedule, at its intended time and never earlier.
task<void> worker::play(pace::arrivals& plan, time_point start) {
  const bool is_paced = setup_.window.is_paced();
  pace::playback playing(start, is_paced ? setup_.window.speed.load() : 1);
  std::uint64_t arrivals = 0;
  for (auto next = plan.next(); next && !stopping_;) {
    if (is_paced) follow_speed(playing, next->due);
    const time_point intended = next_arrival_ = playing.time_of(next->due);
    if (const time_point now = loop_.now(); intended > now) {
      const time_point until = is_paced ? std::min(intended, now + speed_check_every) : intended;
      go_.clear();
      co_await go_.wait_until(until);
      if (stopping_ || until < intended) continue;
    } else if (++arrivals % arrivals_per_turn == 0) {
      co_await loop_.yield();
    }
    assign(intended, *next);
    next = plan.next();
  }
  next_arrival_ = time_point::max();
}

// A pause drops the backlog, so that an overload does not carry over into the next rate.
void worker::follow_speed(pace::playback& playing, duration next) {
  const double speed = setup_.window.speed.load(std::memory_order_relaxed);
  if (speed == playing.speed()) return;
  playing.set_speed(speed, loop_.now(), next);
  if (speed > 0) return;
  recorder_.count(counter::dropped, backlog_.size());
  backlog_.clear();
}

void worker::assign(time_point intended, const pace::arrival& what) {
  if (setup_.window.contains(to_ns(intended))) recorder_.count_scheduled();
  if (!idle_.empty()) {
    client_slot* const free = idle_.front();
    idle_.pop_front();
    free->next = due{intended, lateness::timer, what};
    free->attempt_due = intended;
    free->called.set();
  } else if (backlog_.size() < setup_.job.backlog) {
    backlog_.push_back({intended, lateness::queue, what});
  } else if (setup_.window.contains(to_ns(intended))) {
    stage_.count_ending(counter::dropped, mix_.class_of(what.number));
  }
}

// Waits to be called; after an attempt it takes the oldest arrival from the backlog.
task<void> worker::serve(client_slot& s) {
  while (true) {
    if (s.late) {
      std::erase(idle_, &s);
      co_await hold_late_grant(s);
      if (s.next) continue;
    } else if (s.next) {
      const due first = *s.next;
      co_await make_attempts(s, first);
      s.next.reset();
    } else {
      if (stopping_) co_return;
      co_await s.called.wait();
      continue;
    }
    if (!backlog_.empty()) {
      s.next = backlog_.front();
      backlog_.pop_front();
    } else {
      idle_.push_back(&s);
    }
    s.attempt_due = s.next ? s.next->intended : time_point::max();
  }
}

// One attempt, or, for a partly open loop, a session of several with think time between them.
task<void> worker::make_attempts(client_slot& s, due first) {
  s.who.begin(first.intended, first.why, first.what.number);
  if (first.what.key) s.who.replay(*first.what.key, first.what.hold);
  co_await setup_.what.attempt(s.who);
  s.who.end();
  if (setup_.job.loop != config::loop_kind::partly_open) co_return;
  for (std::uint64_t cycle = 1; cycle < setup_.job.cycles && !stopping_; ++cycle) {
    const time_point intended = co_await pause_until(s, s.who.finished_at() + s.who.think());
    if (stopping_) break;
    s.who.begin(intended, lateness::timer);
    co_await setup_.what.attempt(s.who);
    s.who.end();
  }
}

// The loop's own punctuality: how late a sleeping coroutine resumes.
task<void> worker::heartbeat() {
  metronome beat(loop_.now() + heartbeat_every, heartbeat_every);
  while (!over_) {
    const time_point intended = beat.next();
    co_await loop_.sleep_until(intended);
    const time_point now = loop_.now();
    const duration late = now - intended;
    if (late >= least_freeze)
      recorder_.current().freezes.push_back({to_ns(intended), late.count(), mine_.worker});
    beat.strike(now, [this](time_point at, duration by, std::int64_t beats) {
      if (!setup_.window.contains(to_ns(at))) return;
      recorder_.record(series::loop_lag, by.count(), beats);
    });
  }
}

task<void> worker::tick() {
  time_point next_swap = start_ + interval_length;
  bool aligned = false;  // intervals count their seconds from the beginning of the window
  while (!over_) {
    co_await loop_.sleep_for(publish_every);
    const time_point now = recorded_until();
    publish(now);
    const std::int64_t window_start_ns = setup_.window.start_ns.load(std::memory_order_relaxed);
    if (!aligned && window_start_ns <= to_ns(now)) {
      aligned = true;
      next_swap = from_ns(window_start_ns);
    }
    if (now < next_swap) continue;
    if (recorder_.unread() < most_unread_intervals) end_interval(now);
    if (!batches_) look_for_the_stuck(now);
    while (next_swap <= now) next_swap += interval_length;
  }
  const time_point now = loop_.now();
  publish(now);
  journal_.publish(window::never);
  end_interval(now);
}

void worker::end_interval(time_point now) {
  traffic meanwhile = traffic_so_far();
  meanwhile -= std::exchange(sent_until_now_, meanwhile);
  recorder_.current().sent += meanwhile;
  recorder_.count(counter::renewals_late, meanwhile.late_renewals);
  recorder_.current().unchecked = log_.report();
  record_visits(now);
  recorder_.swap(to_ns(now));
}

void worker::record_request(std::string_view address, time_point sent, time_point ended,
                            bool failed) {
  if (!setup_.window.contains(to_ns(sent))) return;
  node_totals& node = recorder_.current().of_node(address);
  const std::int64_t took_ns = (ended - sent).count();
  if (failed) {
    ++node.errors;
    node.longest_failure_ns = std::max(node.longest_failure_ns, took_ns);
  } else {
    node.latency.record(took_ns);
  }
}

// A session leaves a server that stalls, so an interval's calls count for the one it began with.
void worker::record_visits(time_point now) {
  const time_point since = from_ns(recorder_.current().start_ns);
  for (std::size_t n = 0; n < visits_.size(); ++n) {
    node_visit& visit = visits_[n];
    if (visit.server.empty()) continue;
    visit.calls = {};
    bool has_waited = false;
    for (std::size_t c = n * setup_.job.clients; c < (n + 1) * setup_.job.clients; ++c) {
      visit.calls += slots_[c]->who.take_calls();
      has_waited = has_waited || slots_[c]->who.is_in_call_since(since);
    }
    if (has_waited && visit.calls.releases == 0)
      visit.calls.silent_ns = setup_.window.overlap_ns(to_ns(since), to_ns(now));
    add_visit(recorder_.current().visits, visit);
    if (std::string server = sessions_[n]->server(); server != visit.server)
      visit = {visit.instance, to_ns(now), std::move(server)};
  }
}

// Otherwise a client whose call never ends would be noticed only at the end of the run. After a
// long pause of this thread the loop has to catch up first: a second look decides.
void worker::look_for_the_stuck(time_point now) {
  const bool is_stuck = std::ranges::any_of(
      slots_, [&](const auto& s) { return now - setup_.stuck_after > s->who.due(); });
  if (is_stuck && looked_stuck_) {
    const auto why = stuck_sentence("lock operation", setup_.lock, setup_.stuck_after);
    fail(std::make_exception_ptr(stuck_call(why)));
  }
  looked_stuck_ = is_stuck;
}

// Batches are recorded with a delay.
time_point worker::recorded_until() const {
  return batches_ ? batches_->recorded_until() : loop_.now();
}

// The due time of the oldest attempt that has no outcome yet, whether it has started or not. An
// overdue call may still be granted, and only competing clients can show whether that was safe.
time_point worker::decided_until() const {
  if (batches_) return batches_->decided_until();
  if (expects_late_replies()) return {};
  time_point until = std::min(loop_.now(), next_arrival_);
  if (!backlog_.empty()) until = std::min(until, backlog_.front().intended);
  for (const auto& s : slots_) {
    if (s->late) return {};
    if (!s->who.in_attempt() || s->who.is_undecided()) until = std::min(until, s->attempt_due);
  }
  return until;
}

void worker::publish(time_point now) {
  if (setup_.window.is_paced() || to_ns(now) >= setup_.window.end_ns.load()) {
    gauges_.decided_ns.store(to_ns(decided_until()), std::memory_order_relaxed);
  }
  journal_.publish(to_ns(now));
  gauges_.busy_ns.store(thread_cpu_ns(), std::memory_order_relaxed);
}

}  // namespace lockmark::run
