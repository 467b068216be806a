#include "studies/audit/proxy_check.hpp"

#include <set>
#include <utility>

#include "harness/base/errors.hpp"
#include "runner/jobs/run_names.hpp"
#include "studies/audit/stage/calibration.hpp"

namespace lockmark::cli {

void check_proxy_is_used(const lock_kind& lock, const driver_setup& setup) {
  static std::set<std::pair<std::string, option_values>> passed;
  if (passed.contains({setup.target, setup.options})) return;
  const audit::subject client{.kind = lock,
                              .target = setup.target,
                              .options = setup.options,
                              .prefix = setup.run_names.prefix,
                              .is_external = true,
                              .new_run_id = new_run_id};
  if (audit::bypasses_proxy(client)) {
    throw usage_error(
        "the client does not use the addresses that lockmark gives it, so rtt and network faults "
        "would not reach it; connect only to setup.hosts, and turn off the library's discovery of "
        "other servers");
  }
  passed.emplace(setup.target, setup.options);
}

}  // namespace lockmark::cli
