#include "harness/measure/host/cpu_meter.hpp"

#include <fmt/core.h>
#include <sched.h>

#include <algorithm>
#include <utility>

#include "harness/base/files.hpp"
#include "harness/base/lists.hpp"
#include "harness/measure/host/run_processes.hpp"

namespace lockmark::run {
namespace {

// The waiting time of a process with more threads is estimated from about this many.
constexpr int most_threads_read = 256;

// Such a thread, like the one that writes the live page, waits for a core by its own choice.
bool runs_only_when_idle(int tid, int pid) {
  return sched_getscheduler(tid) == SCHED_IDLE && sched_getscheduler(pid) != SCHED_IDLE;
}

}  // namespace

cpu_meter::cpu_meter(std::filesystem::path proc, std::set<int> roots, std::set<int> cores,
                     std::map<std::string, int> servers)
    : proc_(std::move(proc)),
      roots_(std::move(roots)),
      cores_(std::move(cores)),
      servers_(std::move(servers)) {
  for (const auto& [name, pid] : servers_) roots_.insert(pid);
}

// The readings of the run enclose those of the cores, so that the time that a reading takes cannot
// make the run's CPU time look like that of other programs.
void cpu_meter::start(time_point now) {
  started_ = now;
  run_before_.clear();
  run_before_ = read_run();
  cores_before_ = read_cores();
}

cpu_period cpu_meter::stop(time_point now, self_measurement& into) const {
  const std::optional<core_times> cores = read_cores();
  const run_use after = read_run();
  const double seconds = std::chrono::duration<double>(now - started_).count();
  if (seconds <= 0 || run_before_.empty() || after.empty()) return {};
  cpu_period servers{seconds};
  for (const auto& [name, pid] : servers_) {
    if (run_before_.contains(pid) && after.contains(pid))
      servers.nodes.push_back(node_until(after, name, pid));
  }
  if (servers.nodes.size() < servers_.size()) servers.nodes.clear();
  if (const auto waiting_s = waiting_s_until(after)) into.run_queue_cores = *waiting_s / seconds;
  if (!cores || !cores_before_ || cores->cores != cores_before_->cores) return servers;
  // The kernel samples the time of tasks at each tick, which can overstate work that timers start.
  // It usually measures idle time exactly.
  const double tasks_s = std::min(cores->tasks_s - cores_before_->tasks_s,
                                  cores->cores * seconds - (cores->rest_s - cores_before_->rest_s));
  const double run_s = cpu_s_between(run_before_, after);
  into.other_programs_cores = std::max(0.0, tasks_s - run_s) / seconds;
  into.sharing = {.cores = cores->cores, .run_cores = run_s / seconds, .seconds = seconds};
  return servers;
}

std::optional<core_times> cpu_meter::read_cores() const {
  return parse_core_times(readable_text(proc_ / "stat"), cores_);
}

cpu_meter::run_use cpu_meter::read_run() const {
  const process_table all = read_process_table(proc_);
  run_use found;
  for (const int pid : with_descendants(all, roots_)) {
    const process_stat& process = all.at(pid);
    const auto before = run_before_.find(pid);
    process_use& use = found[pid];
    use.stride = before != run_before_.end() ? before->second.stride
                                             : 1 + process.threads / most_threads_read;
    const std::filesystem::path tasks = proc_ / fmt::format("{}/task", pid);
    for (const int tid : process.threads == 1 ? std::vector{pid} : numbered_entries(tasks)) {
      if (tid % use.stride != 0) continue;
      const auto times = parse_schedstat(readable_text(tasks / fmt::format("{}/schedstat", tid)));
      if (!times) continue;
      use.cpu_s += times->running_s;
      use.threads[tid] = {times->running_s, runs_only_when_idle(tid, pid) ? 0 : times->waiting_s};
    }
    // The sum of the threads is exact but lacks those that have ended. The total is rounded down to
    // ticks, which adds up to a large error for a server with a process for each connection.
    use.cpu_s = std::max(use.cpu_s, process.cpu_s);
    use.children_cpu_s = process.children_cpu_s;
  }
  for (const auto& [name, server] : servers_) {
    for (const int pid : with_descendants(all, {server})) found[pid].server = server;
  }
  return found;
}

// When a process ends, the kernel adds the CPU time of its whole life to its parent's total for
// children. The part from before the start is subtracted again.
double cpu_meter::cpu_s_between(const run_use& before, const run_use& after) {
  double living_s = 0;
  double ended_s = 0;
  for (const auto& [pid, use] : after) {
    const auto was = before.find(pid);
    living_s += std::max(0.0, use.cpu_s - (was == before.end() ? 0 : was->second.cpu_s));
    ended_s += use.children_cpu_s;
  }
  for (const auto& [pid, use] : before) {
    ended_s -= use.children_cpu_s + (after.contains(pid) ? 0 : use.cpu_s);
  }
  return living_s + std::max(0.0, ended_s);
}

node_cpu cpu_meter::node_until(const run_use& after, const std::string& name, int server) const {
  const auto of_server = [server](run_use all) {
    std::erase_if(all, [server](const auto& each) { return each.second.server != server; });
    return all;
  };
  const run_use from = of_server(run_before_), until = of_server(after);
  node_cpu node{name};
  for (const auto& [pid, use] : until) {
    const process_use was = found_in(from, pid);
    for (const auto& [tid, times] : use.threads) {
      const thread_times earlier = found_in(was.threads, tid);
      const double running_s = std::max(0.0, times.running_s - earlier.running_s);
      node.cpu_s += running_s;
      node.busiest_thread_s = std::max(node.busiest_thread_s, running_s);
      node.core_wait_s += use.stride * std::max(0.0, times.waiting_s - earlier.waiting_s);
    }
  }
  // The totals also have the threads that ended or were not read, but are rounded to ticks.
  if (const double total_s = cpu_s_between(from, until); total_s > node.cpu_s + (2 * proc_tick_s))
    node.cpu_s = total_s;
  return node;
}

// The kernel keeps no waiting time of threads that have ended, so the result is a lower bound.
std::optional<double> cpu_meter::waiting_s_until(const run_use& after) const {
  std::optional<double> sum;
  for (const auto& [pid, use] : after) {
    const auto before = run_before_.find(pid);
    for (const auto& [tid, times] : use.threads) {
      const bool is_old = before != run_before_.end() && before->second.threads.contains(tid);
      const double earlier_s = is_old ? before->second.threads.at(tid).waiting_s : 0;
      sum = sum.value_or(0) + use.stride * std::max(0.0, times.waiting_s - earlier_s);
    }
  }
  return sum;
}

}  // namespace lockmark::run
