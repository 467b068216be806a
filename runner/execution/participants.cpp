#include "runner/execution/participants.hpp"

#include <fmt/core.h>

#include "harness/engine/participants/participant.hpp"
#include "runner/clients/client_check.hpp"
#include "runner/execution/execute.hpp"
#include "runner/execution/resource.hpp"

namespace lockmark::cli {

std::unique_ptr<run::process_worker_pool> make_participants(const resolved_target& where,
                                                            const run::process_pool_setup& who,
                                                            const real_clock& clock) {
  if (who.job.participants == 0) return nullptr;
  if (where.form == "memory") {
    throw usage_error(
        "participants: {} processes cannot share the in-memory lock {}; use a server or set "
        "participants=0",
        who.job.participants, who.lock.name);
  }
  return std::make_unique<run::process_worker_pool>(clock, who);
}

int be_participant(const catalogue& known) {
  return run::be_participant([&known](run::assignment a) {
    const lock_kind& lock = known.lock_for(a.job);
    std::function<void()> check = take_code_check(a);
    const auto second = a.options.extract(run::resource_option);
    return run::equipment{
        lock, known.workload(a.workload),
        lock.make({a.target, names_of(a.job, a.run_id), a.options, a.client_log, stock_of(a.job)}),
        std::move(check),
        make_resource(a.job, lock, second ? second.mapped() : a.target, a.run_id)};
  });
}

}  // namespace lockmark::cli
