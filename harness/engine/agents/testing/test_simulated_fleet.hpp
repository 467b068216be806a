// For tests and benchmarks: simulated agents that generate load on shared keys in simulated time.
// They drop keys as real workers do, one or two reports after the coordinator has asked for it.
#pragma once

#include <deque>

#include "harness/base/stats/random.hpp"
#include "harness/engine/agents/testing/test_simulated_agents.hpp"
#include "harness/engine/agents/wire/event_codec.hpp"
#include "harness/engine/participants/interval_codec.hpp"
#include "harness/measure/attempt_log.hpp"

namespace lockmark::agents {

class simulated_fleet {
 public:
  static constexpr duration round_length = std::chrono::milliseconds{100};

  struct load {
    std::uint32_t agents = 2;
    std::uint32_t keys = 2;            // at least as many as agents
    std::int64_t cycles_in_round = 1;  // of each agent
    std::int64_t breaks_every = 0;     // agents 0 and 1 hold the same key in each n-th cycle
  };

  // The coordinator has 100 ms of `limits.now` for each round.
  simulated_fleet(const lock_kind& lock, const workload_kind& workload, const load& l,
                  const run::reading_limits& limits)
      : load_(l), now_(limits.now), coordinator_(lock, workload, l.agents, l.keys, 0, limits) {
    coordinator_.measured().start_ns = at_ns_;
    for (std::uint32_t n = 0; n < l.agents; ++n) sources_.emplace_back(l, at_ns_);
  }

  void run_round() {
    ++rounds_;
    first_keys_.resize(static_cast<std::size_t>(load_.cycles_in_round));
    for (std::uint64_t& key : first_keys_) key = random_.below(load_.keys);
    limits_.push_front(coordinator_.measured().sample.limit);
    for (std::uint32_t n = 0; n < load_.agents; ++n) {
      sources_[n].measured.sample.lower(limits_[1 + (n % 2)]);
      add_cycles(n);
      report(n, at_ns_ + round_length.count(), rounds_ % 5 == 0);
    }
    at_ns_ += round_length.count();
    time_left_ = std::min(time_left_, duration::zero()) + round_length;
    while (time_left_ > duration::zero() && coordinate()) continue;
  }

  // Ends the load, and lets the coordinator finish its backlog.
  run::findings finish() {
    coordinator_.measured().end_ns = at_ns_;
    for (std::uint32_t n = 0; n < load_.agents; ++n) report(n, run::window::never, true);
    const duration before = busy_;
    while (coordinate()) continue;
    final_lag_ = busy_ - before;
    coordinator_.collector().finish(at_ns_);
    return coordinator_.collector().history().result();
  }

  std::uint64_t cycles() const { return cycles_; }
  duration coordinator_time() const { return busy_; }
  duration final_lag() const { return final_lag_; }
  std::size_t wrong_grants() const { return broken_keys_.size(); }
  std::size_t wrong_grants_on_checked_keys() {
    const check::key_sample& sample = coordinator_.collector().history().sample();
    return static_cast<std::size_t>(
        std::ranges::count_if(broken_keys_, [&](std::uint32_t key) { return sample.keeps(key); }));
  }

 private:
  struct source {
    source(const load& l, std::int64_t start_ns)
        : log(journal, measured, {.keys = l.keys, .clients = l.agents}), reported_ns(start_ns) {
      measured.start_ns = start_ns;
      log.start();
    }
    check::journal journal;
    run::window measured;
    run::attempt_log log;
    run::attempt_log::client client;
    std::int64_t reported_ns;
    std::uint64_t reports = 0;
    std::deque<std::string> unsent;
  };

  // All agents hold a key at the same time, and each has a different one.
  void add_cycles(std::uint32_t n) {
    using enum check::event_kind;
    source& s = sources_[n];
    const std::int64_t cycle_ns = round_length.count() / load_.cycles_in_round;
    for (std::int64_t i = 0; i < load_.cycles_in_round; ++i, ++cycles_) {
      const bool is_wrong = n == 1 && load_.breaks_every > 0 && i % load_.breaks_every == 0;
      const std::uint64_t offset = is_wrong ? 0 : n * std::uint64_t{load_.keys / load_.agents};
      const auto key = static_cast<std::uint32_t>(
          (first_keys_[static_cast<std::size_t>(i)] + offset) % load_.keys);
      if (is_wrong) broken_keys_.push_back(key);
      const std::int64_t at_ns = at_ns_ + (i * cycle_ns) + 100 + n;
      const auto wait_ns = static_cast<std::int64_t>(random_.below(1024)) * cycle_ns / 4096;
      s.log.note(s.client, {at_ns, 0, key, n, began});
      s.log.note(s.client, {at_ns + wait_ns, 0, key, n, granted});
      s.log.note(s.client, {at_ns + (cycle_ns * 3 / 4), 0, key, n, released, true});
    }
  }

  void report(std::uint32_t n, std::int64_t until_ns, bool ends_interval) {
    source& s = sources_[n];
    wire::ParticipantReport p;
    p.set_number(n);
    p.set_state(wire::ParticipantReport::READY);
    s.journal.publish(until_ns);
    events_.clear();
    p.set_complete_until_ns(s.journal.collect(events_));
    append(events_, *p.mutable_events());
    if (ends_interval) {
      interval_.reset();
      interval_.start_ns = s.reported_ns;
      interval_.end_ns = s.reported_ns = at_ns_ + round_length.count();
      // Thousands of buckets, as in the histograms of a real load.
      for (std::int64_t ns = 50'000; ns < 1'000'000; ns += ns / 1000) {
        for (const auto which : {run::series::response, run::series::service, run::series::hold,
                                 run::series::release}) {
          interval_[which].record(ns);
        }
      }
      interval_.unchecked = s.log.report();
      p.add_intervals(run::encode(interval_));
    }
    s.unsent.push_back(simulated_agents::as_bytes(++s.reports, std::move(p)));
  }

  // Returns whether work remains.
  bool coordinate() {
    const time_point started = now_();
    bool has_unsent = false;
    for (std::uint32_t n = 0; n < load_.agents; ++n) {
      std::deque<std::string>& unsent = sources_[n].unsent;
      for (; !unsent.empty() && !coordinator_.is_held_back(n); unsent.pop_front()) {
        coordinator_.take(n, unsent.front());
      }
      has_unsent = has_unsent || !unsent.empty();
    }
    coordinator_.collector().collect();
    const duration took = now_() - started;
    busy_ += took;
    time_left_ -= took;
    return has_unsent || coordinator_.collector().is_behind();
  }

  const load load_;
  const std::function<time_point()> now_;
  simulated_agents coordinator_;
  std::deque<source> sources_;
  std::deque<std::uint64_t> limits_{check::no_key_limit, check::no_key_limit};  // latest first
  stats::random_source random_{62};
  std::vector<std::uint64_t> first_keys_;  // of agent 0 in this round
  std::vector<std::uint32_t> broken_keys_;
  std::vector<check::event> events_;
  run::interval interval_;
  std::int64_t at_ns_ = 1'000'000'000;
  std::uint64_t rounds_ = 0;
  std::uint64_t cycles_ = 0;
  duration time_left_{};
  duration busy_{};
  duration final_lag_{};
};

}  // namespace lockmark::agents
