// The visible tables: the locks and workloads of this program.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/workload.hpp"
#include "harness/job/job.hpp"

namespace lockmark::cli {

class catalogue {
 public:
  catalogue() : catalogue(std::vector<lock_kind>{}) {}
  explicit catalogue(std::vector<lock_kind> extra_locks);

  const std::vector<lock_kind>& locks() const { return locks_; }
  const std::vector<workload_kind>& workloads() const { return workloads_; }

  // Also faulty/NAME: the lock NAME with faults on purpose. Throws usage_error that lists the known
  // names.
  const lock_kind& lock(std::string_view name) const;
  // The job's lock, beside its readers' if the job has readers. Throws usage_error, too, if it has
  // none.
  const lock_kind& lock_for(const config::job& job) const;
  const workload_kind& workload(std::string_view name) const;

  // The workload that the job names, or its natural one.
  const workload_kind& workload_for(const lock_kind& lock, const config::job& job) const;
  // The meaning of the job's `workload: auto` for a lock.
  std::string_view natural_workload(const lock_kind& lock, const config::job& job) const;

  // The default lock on servers of this form for a job that names none: the usual one that has the
  // features the job needs.
  std::string_view usual_lock(std::string_view form, const config::job& job) const;

 private:
  void add_versions();
  const lock_kind& with_kind(const lock_kind& lock, const config::job& job) const;

  std::vector<lock_kind> locks_;
  std::deque<std::string> faulty_names_;
  std::vector<lock_kind> faulty_;
  // External clients with the fencing token feature inverted, as options.kind may require.
  std::vector<lock_kind> token_variants_;
  std::map<std::string_view, lock_kind> with_readers_;  // by the writers' name
  lock_kind user_client_{};  // exec/lock for a job with readers or nested acquires
  std::vector<workload_kind> workloads_;
};

// "redis" of "redis/lua".
std::string_view backend_of(std::string_view lock);

// Whether servers of this form ("redis-cluster") are among those the lock declares.
bool runs_on(const lock_kind& lock, std::string_view form);

// A clause that gives the URL forms of the lock's targets.
std::string needed_target(const lock_kind& lock);

// One sentence for each of the job's options that the lock does not have or accept.
std::vector<std::string> option_errors(const lock_kind& lock, const config::job& job);

// Every option of the lock with its value: the job's, or the preset. Throws usage_error for an
// unknown option or an invalid value.
option_values lock_options(const lock_kind& lock, const config::job& job);

}  // namespace lockmark::cli
