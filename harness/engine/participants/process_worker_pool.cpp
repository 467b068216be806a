#include "harness/engine/participants/process_worker_pool.hpp"

#include <fmt/core.h>
#include <poll.h>

#include <algorithm>
#include <new>

#include "harness/analysis/result.hpp"
#include "harness/base/process/process.hpp"
#include "harness/engine/participants/remote.hpp"
#include "harness/engine/run/guarding.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

constexpr duration exit_poll_interval = 1ms;
// Limits once the load is told to end: the longest stop of a participant, and its longest silence.
constexpr duration wake_after = 2s;
constexpr duration kill_after = 10s;

}  // namespace

process_worker_pool::process_worker_pool(const real_clock& clock, const process_pool_setup& who)
    : clock_(clock),
      program_(who.program),
      participants_(who.job.participants),
      layout_{who.job.guard == config::guard_kind::none ? 0 : who.job.key_count()},
      memory_(layout_.bytes()) {
  check_guard(who.job, who.lock, who.holders);
  new (memory_.data()) common_block;
  if (layout_.registers > 0) {
    guard_.emplace(layout_.guarded(memory_.data()), who.lock.has.has(feature::fencing_token));
  }
  assignment a;
  a.job = who.job;
  a.trace_spool = who.job.trace_spool;
  a.lock = who.lock.name;
  a.workload = who.workload.name;
  a.options = who.options;
  a.run_id = who.run_id;
  a.participants = static_cast<std::uint32_t>(who.job.participants);
  a.notes_answers = who.notes_answers;
  a.client_log = who.client_log;
  a.folder = who.folder;
  a.prepares_client = who.prepares_client;
  a.common = layout_;
  a.own = participant_layout::for_one_of(a.participants);
  std::vector<std::uint32_t> numbers = who.numbers;
  for (std::uint32_t i = 0; who.numbers.empty() && i < a.participants; ++i) numbers.push_back(i);
  for (const std::uint32_t number : numbers) {
    a.number = number;
    a.target = who.target_of(number);
    members_.push_back(std::make_unique<remote>(a, who.lock.has.has(feature::optimistic)));
  }
}

process_worker_pool::~process_worker_pool() = default;

common_block& process_worker_pool::common() const {
  return layout_.block(memory_.data());
}

run::window& process_worker_pool::measured() {
  return common().window;
}

void process_worker_pool::start() {
  for (const auto& m : members_) m->start(program_, memory_.fd());
}

// One system call for all of them.
void process_worker_pool::look_for_the_dead() {
  std::vector<pollfd> watched;
  for (const auto& m : members_) {
    const bool there = m->is_running();
    watched.push_back({there ? m->process().ended_fd() : -1, POLLIN, 0});
    if (!there || watched.back().fd >= 0) continue;
    // The kernel has no pidfds.
    if (const auto status = m->process().status()) m->end(*status);
  }
  if (poll(watched.data(), watched.size(), 0) <= 0) return;
  for (std::size_t i = 0; i < watched.size(); ++i) {
    if (watched[i].revents == 0) continue;
    if (const auto status = members_[i]->process().status()) members_[i]->end(*status);
  }
}

void process_worker_pool::fetch() {
  if (!holds_back_) {
    for (const auto& m : members_) m->fetch();
  }
  look_for_the_dead();
}

std::exception_ptr process_worker_pool::failure() {
  look_for_the_dead();
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (auto why = failure_of(i)) return why;
  }
  if (ended_by_force_.empty()) return nullptr;
  return std::make_exception_ptr(std::runtime_error(ended_by_force_));
}

bool process_worker_pool::all_ready() {
  look_for_the_dead();
  return std::ranges::all_of(members_, &remote::was_ready);
}

bool process_worker_pool::all_quiet() {
  look_for_the_dead();
  if (stopped_at_) wake_the_stopped();
  return std::ranges::none_of(members_, &remote::is_busy);
}

bool process_worker_pool::kill_the_stuck() {
  for (const auto& m : members_) {
    if (m->is_busy()) kill(*m);
  }
  return true;
}

// A participant without a promise for that long was stopped by someone who will not resume it.
void process_worker_pool::wake_the_stopped() {
  const time_point now = clock_.now();
  for (const auto& m : members_) {
    if (!m->is_busy()) continue;
    const time_point heard = std::max(*stopped_at_, from_ns(m->promised_ns()));
    if (now - heard > wake_after) m->resume();
    if (now - heard > kill_after) kill(*m);
  }
}

void process_worker_pool::go(time_point start) {
  common().go_ns.store(to_ns(start));
  for (const auto& m : members_) m->tell(order::go);
}

void process_worker_pool::stop() {
  if (!stopped_at_) stopped_at_ = clock_.now();
  for (const auto& m : members_) {
    m->tell(order::stop);
    if (m->started()) m->resume();
  }
}

void process_worker_pool::hurry() {
  for (const auto& m : members_) m->tell(order::hurry);
}

void process_worker_pool::close() {
  for (const auto& m : members_) m->tell(order::close);
}

task<bool> process_worker_pool::join(loop& controller, duration patience) {
  const time_point since = controller.now();
  closing_progress closing(members(), since);
  while (std::ranges::any_of(members_, &remote::is_running)) {
    const duration waited = controller.now() - since;
    const bool is_stuck = closing.idle(controller.now()) >= patience;
    for (const auto& m : members_) {
      if (!m->is_running()) continue;
      if (waited > wake_after) m->resume();
      if (!is_stuck) continue;
      if (ended_by_force_.empty()) {
        ended_by_force_ = fmt::format(
            "participant {} did not close its sessions in time, and was killed", m->number());
      }
      kill(*m);
    }
    look_for_the_dead();
    co_await controller.sleep_for(exit_poll_interval);
  }
  co_return true;
}

std::vector<pool_member*> process_worker_pool::members() {
  std::vector<pool_member*> all;
  for (const auto& m : members_) all.push_back(m.get());
  return all;
}

const check::guard* process_worker_pool::guard() const {
  return guard_ ? &*guard_ : nullptr;
}

std::int64_t process_worker_pool::cpu_elsewhere_ns() const {
  std::int64_t sum = 0;
  for (const auto& m : members_) sum += m->cpu_ns();
  return sum;
}

std::string process_worker_pool::trouble() const {
  std::size_t dead = 0;
  for (const auto& m : members_) {
    if (m->overflowed()) {
      return fmt::format(
          "the measurement buffer of participant {} overflowed; lockmark may have been suspended, "
          "or the machine may be overloaded",
          m->number());
    }
    dead += m->died() ? 1 : 0;
  }
  return dead == participants_ ? "every participant has died" : "";
}

standing process_worker_pool::state(std::size_t member) const {
  return members_.at(member)->state();
}

std::exception_ptr process_worker_pool::failure_of(std::size_t member) const {
  const remote& m = *members_.at(member);
  if (auto why = m.failure()) return why;
  if (!m.died() || m.was_ready() || m.death_was_expected()) return nullptr;
  return std::make_exception_ptr(std::runtime_error(fmt::format(
      "participant {} {} before it was ready", m.number(), describe_status(m.wait_status()))));
}

std::vector<death> process_worker_pool::deaths() const {
  std::vector<death> all;
  for (const auto& m : members_) {
    if (!m->died()) continue;
    all.push_back({m->number(), m->wait_status(), m->died_ns(), m->measured_until_ns(),
                   m->death_was_expected()});
  }
  return all;
}

void process_worker_pool::tell(result& r) const {
  const auto all = deaths();
  count_absent(r, all, members_.size());
  mark_deaths(r, all, members_.size());
  const std::string why = trouble();
  if (!why.empty()) r.end_as(ending::failed, why);
}

std::uint32_t process_worker_pool::count() const {
  return static_cast<std::uint32_t>(members_.size());
}

pid_t process_worker_pool::pid(std::uint32_t participant) const {
  return members_.at(participant)->process().pid();
}

bool process_worker_pool::lives(std::uint32_t participant) const {
  const remote& m = *members_.at(participant);
  return m.is_running() && !m.death_was_expected();
}

std::int64_t process_worker_pool::holding(std::uint32_t participant) const {
  return members_.at(participant)->holding();
}

time_point process_worker_pool::kill(std::uint32_t participant) {
  return kill(*members_.at(participant));
}

time_point process_worker_pool::kill(remote& m) {
  look_for_the_dead();  // an earlier death is not our doing
  const time_point before = clock_.now();
  if (m.over()) return before;
  m.expect_death(before);
  m.kill();
  return before;
}

time_point process_worker_pool::pause(std::uint32_t participant) {
  const time_point before = clock_.now();
  members_.at(participant)->pause();
  return before;
}

void process_worker_pool::resume(std::uint32_t participant) {
  members_.at(participant)->resume();
}

task<std::optional<time_point>> process_worker_pool::send(loop&, std::uint32_t participant,
                                                          faults::participant_signal what,
                                                          bool only_if_holding) {
  co_return send_now(participant, what, only_if_holding);
}

std::optional<time_point> process_worker_pool::send_now(std::uint32_t participant,
                                                        faults::participant_signal what,
                                                        bool only_if_holding) {
  if (only_if_holding && holding(participant) == 0) return std::nullopt;
  if (what == faults::participant_signal::kill) return kill(participant);
  if (what == faults::participant_signal::pause) return pause(participant);
  const time_point before = clock_.now();
  resume(participant);
  return before;
}

}  // namespace lockmark::run
