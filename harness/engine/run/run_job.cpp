#include "harness/engine/run/run_job.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "harness/analysis/diagnosis/freezes.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/engine/load/worker_pool.hpp"
#include "harness/engine/run/controller.hpp"
#include "harness/engine/run/guarding.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

worker_setup worker_setup_for(const setup& s, const workload& what, const window& measured,
                              check::guard* guard) {
  const bool notes_answers = static_cast<bool>(s.on_event);
  worker_setup roles{s.job,         what,     s.behind,
                     s.lock.has,    measured, s.run_id,
                     notes_answers, guard,    std::string(s.lock.name),
                     s.stuck_after};
  roles.leaves_data = s.lock.leaves_data;
  roles.has_steps = s.workload.has_steps;
  roles.backlog_events = s.backlog_events;
  roles.resource = s.resource.rows;
  return roles;
}

// A client's processes may have loaded the file before or after it changed.
void check_client_files(const setup& s, result& r) {
  const std::string file = s.changed_client_file ? s.changed_client_file() : "";
  if (!file.empty()) r.shortfalls.push_back(msg<"client_changed">(file));
}

}  // namespace

void end_with(const result&, const std::string& sentence) {
  fmt::print(stderr, "{}\n", sentence);
  std::abort();
}

history_checker::shape shape_of(const checked& what) {
  const std::size_t clients = what.job.clients_in_all();
  history_checker::shape shape;
  shape.keys = what.job.key_count();
  shape.hot_keys = hot_keys_of(what.job);
  shape.clients = clients;
  shape.clients_per_instance = static_cast<std::uint32_t>(what.job.clients);
  shape.competitors = what.job.has_private_keys() ? 1 : clients;
  shape.lock_has = what.lock.has;
  shape.holders = what.holders;
  shape.clocks = what.clocks;
  shape.steps = config::most_keys_per_attempt(what.job);
  shape.operations = config::operations_of(what.job).size();
  // Longer than a refusal takes to arrive.
  const duration prompt = std::chrono::milliseconds{20} + 2 * (what.job.rtt + what.job.rtt_jitter);
  shape.least_deadlock_ns = std::min(prompt, what.job.shortest_wait() / 2).count();
  shape.retry_pause_ns = what.job.retry.longest_pause().count();
  shape.lease_ns = what.job.lease.count();
  shape.expiry_ns = what.job.shortest_expiry().count();
  shape.guards_rows = what.job.writes() && what.lock.rows == row_place::second_target;
  shape.mixes_readers = what.job.read_share > 0;
  shape.keeps_grants = !what.job.faults.empty();
  // A failover can undo a confirmed release.
  shape.all_keys_dirty = what.lock.leaves_data || !what.job.faults.empty();
  return shape;
}

result blank_result(const setup& s) {
  result r;
  r.run_id = s.run_id;
  r.job = s.job;
  r.lock = s.lock.name;
  r.implementation = s.lock.algorithm;
  r.workload = s.workload.name;
  r.target = s.target;
  r.topology = s.topology;
  r.topology_kind = s.topology_kind;
  r.reimplements = s.reimplements;
  r.has_quorum = !s.lock.quorum_topology.empty() && r.cluster_label() == s.lock.quorum_topology;
  r.has_server = !s.external || s.external->has_server;
  r.scenario = s.scenario;
  r.arguments = s.arguments;
  r.limits = s.limits;
  r.lock_has = s.lock.has;
  r.promises = s.lock.promises;
  r.holders = s.holders;
  r.trace = s.trace;
  r.client = s.client;
  r.idle_latency = s.idle_latency;
  r.paced = s.pacer != nullptr;
  if (!s.job.writes()) return r;
  r.rows.target = s.resource.rows != nullptr ? s.resource.target : s.target;
  r.rows.place = s.lock.rows;
  r.rows.is_control = s.job.is_control || s.lock.is_control;
  if (s.job.write == config::write_mode::early_release) r.promises = safety::none;
  return r;
}

result run_job(const setup& s, const real_clock& clock) {
  check_fit(s.job, s.lock, s.workload);
  const auto what = s.workload.make();
  window own_window;
  own_guard guard(s.job, s.lock, s.holders);
  const worker_setup roles = worker_setup_for(s, *what, own_window, guard.get());
  result r = blank_result(s);
  r.host = describe_host();
  loop l{clock};
  std::unique_ptr<worker_pool> own;
  if (s.participants == nullptr) own = make_thread_pool(clock, roles, workers_for(s.job));
  worker_pool& workers = own ? *own : *s.participants;
  window& measured = own ? own_window : s.participants->measured();
  r.workers = static_cast<std::uint32_t>(workers.members().size());
  const duration least_window = std::min(s.job.stop_duration, s.job.stop_at_most);
  std::optional<hiccup_meter> meter(std::in_place, clock, hiccup_period(least_window), measured);
  const auto judge = [&meter, &workers, &s](result& of) {
    meter->stop();
    check_client_files(s, of);
    const hiccups& seen = meter->seen();
    of.hiccup = seen.by_beat;
    of.late_wakes = seen.by_wake;
    judge_own_freezes(of, seen.freezes, seen.asleep);
#ifndef NDEBUG
    of.self.debug_build = true;
#endif
    judge_run(of, workers.cores() > 0 ? workers.cores() : usable_cores());
  };
  const auto on_stuck = [&](result& so_far, const std::string& why) {
    judge(so_far);
    s.on_stuck(so_far, why);
  };
  block_hooks blocks = s.blocks;
  if (blocks.finish) {
    blocks.finish = [&](result block) {
      judge(block);
      s.blocks.finish(std::move(block));
    };
    blocks.start = [&] {
      meter.emplace(clock, hiccup_period(least_window), measured);
      s.blocks.start();
    };
  }
  run_controller controller(s, l, workers, measured, on_stuck, std::move(blocks));
  run_to_end(l, controller.conduct(r));
  judge(r);
  return r;
}

result run_job_simulated(const setup& s, simulated_clock& clock) {
  check_fit(s.job, s.lock, s.workload);
  const auto what = s.workload.make();
  window measured;
  own_guard guard(s.job, s.lock, s.holders);
  const worker_setup roles = worker_setup_for(s, *what, measured, guard.get());
  result r = blank_result(s);
  loop l{clock};
  const auto workers = make_pool_on_loop(l, roles);
  run_controller controller(s, l, *workers, measured, s.on_stuck, s.blocks);
  run_to_end(l, controller.conduct(r));
  r.harness_cpu = r.busiest_worker = 0;
  r.self.steal = 0;
  r.self.cpu_waiting.reset();
  r.self.other_programs_cores.reset();
  r.self.run_queue_cores.reset();
  r.self.times_throttled = 0;
  judge_run(r, 1);
  return r;
}

}  // namespace lockmark::run
