// Finds the database for the rows of a job that writes, and connects a run to it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "deploy/inject/local_injector.hpp"
#include "harness/engine/run/run_job.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

// A gate starts a local resource itself, and gives its runs the URL in this variable.
inline constexpr const char* resource_variable = "LOCKMARK_GATE_RESOURCE";

bool can_store_rows(std::string_view form);
// Throws usage_error unless the text is a target that can store rows.
void check_resource_target(const std::string& target);
// The resource of a lock on local servers that cannot store rows.
std::string local_resource();

// The second target that the job needs with this lock on `where`; empty if none. Throws
// usage_error.
std::string resource_target_of(const config::job& job, const lock_kind& lock,
                               const resolved_target& where);

// The value of driver_setup::stock.
std::optional<std::uint64_t> stock_of(const config::job& job);

// The driver for the rows at this URL. Null if the job writes nothing, or the lock has the rows.
std::unique_ptr<driver> make_resource(const config::job& job, const lock_kind& lock,
                                      const std::string& url, const std::string& run_id);

// The resource of one run. On the lock's server, it shares the lock's proxies and faults. On
// another server, it gets only the job's `rtt`.
class run_resource {
 public:
  // `second` is null if the job has no second target. Throws usage_error.
  run_resource(const config::job& job, const resolved_target& lock_is,
               const resolved_target* second, bool may_start_proxies);

  // Adds the URL that participants need, if any.
  option_values for_participants(option_values options) const;
  // `lock_url` is the one that this process uses. The run must not outlive this.
  void attach(run::setup& s, const std::string& lock_url);

 private:
  const resolved_target& where_;
  std::string url_;  // empty: that of the lock
  std::unique_ptr<inject::local_injector> network_;
  std::unique_ptr<driver> rows_;
};

}  // namespace lockmark::cli
