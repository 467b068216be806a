// For tests: an external client on the worker's own loop, around any built-in lock. Its calls take
// the same time whether they are requested one by one or planned, so the results must agree.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "harness/api/external_session.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/engine/run/testing/test_passing.hpp"

namespace lockmark::run {

struct adapter_script {
  bool runs_cycles = true;
  bool grants_always = false;
  duration call_time = std::chrono::microseconds{200};
  // These apply to the first instance.
  time_point dies_at = time_point::max();
  time_point stalls_at = time_point::max();  // its next acquire takes `stall` longer
  duration stall{};
  bool grants_after_stall = false;  // without asking the lock
  bool stalls_in_reply = false;     // after the lock has answered, instead of before
  duration reply_time{};            // of each exchange
};

class simulated_adapter final : public external_session, private cycle_session {
 public:
  simulated_adapter(loop& l, std::unique_ptr<session> lock, const instance& who,
                    adapter_script script)
      : loop_(l), lock_(std::move(lock)), script_(script), tasks_(l) {
    for (std::uint32_t i = 0; i < who.clients; ++i) clients_.emplace_back(l);
  }

  task<outcome<grant>> acquire(request r) override {
    duration takes = script_.call_time;
    if (loop_.now() >= script_.stalls_at) takes += std::exchange(script_.stall, {});
    if (script_.stalls_in_reply && takes > script_.call_time) {
      const auto answer = co_await lock_->acquire(r);
      co_await loop_.sleep_for(takes);
      co_return answer;
    }
    co_await loop_.sleep_for(takes);
    const bool fails_open = script_.grants_after_stall && takes > script_.call_time;
    if (script_.grants_always || fails_open) co_return grant{};
    co_return co_await lock_->acquire(r);
  }
  task<outcome<grant>> renew(request r) override { return lock_->renew(r); }
  task<outcome<nothing>> release(request r) override {
    outcome<nothing> ending = nothing{};
    if (!script_.grants_always) ending = co_await lock_->release(r);
    co_await loop_.sleep_for(script_.call_time);
    co_return ending;
  }
  bool alive() const override { return true; }
  task<void> close() override {
    is_closed_ = true;
    obey(cycle_order::hurry);
    co_await tasks_.join();
    co_await lock_->close();
  }
  traffic sent() const override { return {}; }

  void send_signal(int /*number*/) override {}
  void cancel(std::uint32_t /*client*/) override {}
  void use_old_handle(std::uint32_t /*client*/) override {}
  void wait_for_late_replies() override {}
  void fail_on_early_exceptions() override {}
  std::size_t overdue_clients() const override { return 0; }
  cycle_session* cycles() override { return script_.runs_cycles ? this : nullptr; }
  const reply_details& last_reply(std::uint32_t /*client*/) const override { return reply_; }

 private:
  using type = cycle_event::type;

  struct client_state {
    explicit client_state(loop& l) : wake(l) {}
    signal wake;
    std::deque<planned_cycle> queue;
    bool is_discarded = false;
    bool is_hurried = false;
  };

  task<void> start(cycle_plan plan, time_point /*limit*/) override {
    plan_ = std::move(plan);
    for (std::uint32_t i = 0; i < clients_.size(); ++i) tasks_.spawn(serve(i));
    co_return;
  }

  task<cycle_report> exchange(std::span<const planned_cycle> cycles, cycle_order order,
                              time_point /*limit*/) override {
    if (loop_.now() >= script_.dies_at) {
      // Its clients ran on for a while after their last report.
      co_await loop_.sleep_for(std::chrono::milliseconds{50});
      throw no_server("the adapter was killed");
    }
    obey(order);
    for (const planned_cycle& cycle : cycles) queue_of(cycle.client).push_back(cycle);
    for (client_state& c : clients_) c.wake.set();
    co_await loop_.sleep_for(script_.reply_time);
    co_return cycle_report{loop_.now(), std::exchange(events_, {})};
  }

  std::deque<planned_cycle>& queue_of(std::uint32_t client) {
    return clients_[plan_.is_open ? 0 : client].queue;
  }

  void obey(cycle_order order) {
    if (order == cycle_order::go_on) return;
    for (client_state& c : clients_) {
      for (const planned_cycle& cycle : std::exchange(c.queue, {}))
        note(type::skipped, 0, cycle.id);
      c.is_discarded = true;
      c.is_hurried = c.is_hurried || order == cycle_order::hurry;
      c.wake.set();
    }
  }

  void note(type what, std::uint32_t client, std::uint64_t value = 0,
            outcome<nothing> ending = nothing{}) {
    events_.push_back({what, client, loop_.now(), value, ending});
  }

  task<void> sleep(std::uint32_t client, time_point until, const bool* is_cut_short) {
    while (!*is_cut_short && loop_.now() < until) co_await clients_[client].wake.wait_until(until);
  }

  task<void> serve(std::uint32_t client) {
    client_state& me = clients_[client];
    time_point ended = loop_.now();
    while (!is_closed_) {
      if (queue_of(client).empty()) {
        co_await me.wake.wait();
        continue;
      }
      const planned_cycle cycle = queue_of(client).front();
      queue_of(client).pop_front();
      me.is_discarded = me.is_hurried = false;
      co_await sleep(client, plan_.is_open ? cycle.due : ended + cycle.think, &me.is_discarded);
      if (me.is_discarded) {
        note(type::skipped, client, cycle.id);
        continue;
      }
      co_await run_cycle(client, cycle);
      ended = loop_.now();
    }
  }

  task<void> run_cycle(std::uint32_t client, planned_cycle cycle) {
    note(type::start, client, cycle.id);
    const request r{cycle.key,   client,      plan_.lease, loop_.now() + cycle.wait,
                    plan_.grace, cycle.shared};
    const auto& rows = plan_.retry_pauses;
    for (std::size_t failures = 0;; ++failures) {
      const auto answer = co_await acquire(r);
      if (answer.done()) {
        note(type::granted, client, answer.value().token);
        break;
      }
      note(type::failed, client, 0, answer.without_value<nothing>());
      time_point next = time_point::max();
      if (answer.refused(refusal::busy) && !rows.empty()) {
        const auto& row = rows[std::min(failures, rows.size() - 1)];
        next = loop_.now() + row[pauses_++ % row.size()];
      }
      if (next >= r.deadline) co_return note(type::gave_up, client);
      co_await loop_.sleep_until(next);
    }
    co_await sleep(client, loop_.now() + cycle.hold, &clients_[client].is_hurried);
    note(type::releasing, client);
    const auto ending = co_await release(r);
    note(type::released, client, 0, ending);
  }

  loop& loop_;
  std::unique_ptr<session> lock_;
  adapter_script script_;
  scope tasks_;
  cycle_plan plan_;
  std::deque<client_state> clients_;
  std::vector<cycle_event> events_;
  std::size_t pauses_ = 0;
  bool is_closed_ = false;
  reply_details reply_;
};

class simulated_adapter_driver final : public passing_driver {
 public:
  simulated_adapter_driver(std::unique_ptr<driver> lock, adapter_script script)
      : passing_driver(std::move(lock)), script_(script) {}

  task<description> prepare(loop& l, time_point by) override {
    description about = co_await passing_driver::prepare(l, by);
    about.emplace_back("client.protocol", script_.runs_cycles ? "3" : "2");
    co_return about;
  }

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override {
    adapter_script script = script_;
    if (who.number > 0) script.dies_at = script.stalls_at = time_point::max();
    auto lock = co_await passing_driver::open(l, who, by);
    std::unique_ptr<session> made =
        std::make_unique<simulated_adapter>(l, std::move(lock), who, script);
    co_return made;
  }

 private:
  adapter_script script_;
};

}  // namespace lockmark::run
