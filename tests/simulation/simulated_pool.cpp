#include "tests/simulation/simulated_pool.hpp"

#include <algorithm>

namespace lockmark::simulation {

simulated_pool::member::member(process& its, const run::worker_setup& setup, run::share part)
    : work(its.events, setup, part, {.gauges = &levels}),
      in(its),
      life(its.events),
      history(part.workers, static_cast<std::uint32_t>(setup.job.clients), false, true) {}

simulated_pool::simulated_pool(scheduler& time, const run::worker_setup& setup,
                               std::uint32_t workers)
    : time_(time), guard_(setup.guard) {
  for (std::uint32_t n = 0; n < workers; ++n) {
    members_.emplace_back(time.add_process(), setup, run::share{n, workers});
  }
}

void simulated_pool::start() {
  for (member& m : members_) {
    m.life.spawn(m.work.live());
    m.in.wake();
  }
}

void simulated_pool::tell_all(const std::function<void(run::worker&)>& order) {
  for (member& m : members_) {
    order(m.work);
    m.in.wake();
  }
}

std::exception_ptr simulated_pool::failure() {
  for (const member& m : members_) {
    if (m.work.failure()) return m.work.failure();
  }
  return nullptr;
}

bool simulated_pool::all_ready() {
  return std::ranges::all_of(members_, [](const member& m) { return m.work.ready(); });
}

bool simulated_pool::all_quiet() {
  return std::ranges::all_of(members_, [](const member& m) { return m.gone() || m.work.quiet(); });
}

void simulated_pool::go(time_point start) {
  tell_all([start](run::worker& w) { w.go(start); });
}

task<bool> simulated_pool::join(loop& controller, duration) {
  for (const member& m : members_) {
    while (!m.gone() && m.life.size() > 0) {
      co_await controller.sleep_for(std::chrono::milliseconds{1});
    }
  }
  co_return true;
}

std::vector<run::pool_member*> simulated_pool::members() {
  std::vector<run::pool_member*> all;
  all.reserve(members_.size());
  for (member& m : members_) all.push_back(&m);
  return all;
}

void simulated_pool::fetch() {
  for (member& m : members_) {
    if (m.gone()) continue;
    std::vector<check::event> events;
    const std::int64_t until_ns = m.work.journal().collect(events);
    for (const check::event& e : events) {
      m.history.see(e);
      m.forwarded.note(e);
    }
    m.forwarded.publish(until_ns);
  }
}

void simulated_pool::tell(run::result& r) const {
  run::count_absent(r, deaths_, members_.size());
}

std::optional<std::uint32_t> simulated_pool::holder() const {
  for (std::uint32_t n = 0; n < members_.size(); ++n) {
    if (members_[n].levels.holding > 0) return n;
  }
  return std::nullopt;
}

void simulated_pool::set_paused(std::uint32_t participant, bool is_paused) {
  members_.at(participant).in.is_paused = is_paused;
}

// As with a real process, its events survive and its unfinished interval is lost.
void simulated_pool::kill(std::uint32_t participant) {
  member& m = members_.at(participant);
  const std::int64_t now_ns = to_ns(time_.now());
  m.work.journal().publish(now_ns);
  fetch();
  m.in.is_dead = true;
  for (const check::event& e : m.history.ends_at(now_ns)) m.forwarded.note(e);
  m.forwarded.publish(run::window::never);
  m.levels.in_flight = m.levels.holding = 0;
  deaths_.push_back({participant, 0, now_ns, m.recorder().current().start_ns, true});
}

}  // namespace lockmark::simulation
