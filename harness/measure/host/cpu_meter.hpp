// Measures how a run and other programs shared this machine's cores. validity.hpp judges the
// result.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "harness/base/time/clock.hpp"
#include "harness/measure/host/proc_files.hpp"
#include "harness/measure/host/validity.hpp"
#include "harness/measure/server_cpu.hpp"

namespace lockmark::run {

// start() and stop() read a file for every process of the machine, which takes milliseconds. Call
// them just outside the window. Nothing is read in between.
class cpu_meter {
 public:
  // `roots`: see run_processes.hpp. `cores`: the numbers of the cores that the run may use.
  // `servers`: the process of each node that lockmark has started, by its name.
  cpu_meter(std::filesystem::path proc, std::set<int> roots, std::set<int> cores,
            std::map<std::string, int> servers = {});

  void start(time_point now);
  // Sets other_programs_cores, run_queue_cores and `sharing`, as far as the system reports them.
  // Returns the use of the `servers`, with their descendants, or no node if one of them is gone.
  cpu_period stop(time_point now, self_measurement& into) const;

 private:
  struct process_use {
    double cpu_s = 0;
    double children_cpu_s = 0;
    int stride = 1;                         // only threads whose id is a multiple of it are read
    std::map<int, thread_times> threads{};  // by thread id
    int server = 0;                         // the process of the node that it belongs to; 0: none
  };
  using run_use = std::map<int, process_use>;  // by process id

  run_use read_run() const;
  std::optional<core_times> read_cores() const;
  static double cpu_s_between(const run_use& before, const run_use& after);
  node_cpu node_until(const run_use& after, const std::string& name, int server) const;
  std::optional<double> waiting_s_until(const run_use& after) const;

  std::filesystem::path proc_;
  std::set<int> roots_;
  std::set<int> cores_;
  std::map<std::string, int> servers_;
  time_point started_;
  run_use run_before_;
  std::optional<core_times> cores_before_;
};

}  // namespace lockmark::run
