// The pause between two blocks of a run.
#include <utility>

#include "harness/engine/run/controller.hpp"

namespace lockmark::run {
namespace {

constexpr duration poll_for_order_every = std::chrono::milliseconds{10};
constexpr duration poll_for_rewind_every = std::chrono::milliseconds{1};

// The next block starts with new checkers, which assume that every key is free.
bool left_keys_free(const result& r) {
  const tally& counts = r.totals.counts;
  return r.how == ending::complete && r.violations() == 0 && r.found.suspects.empty() &&
         r.totals.errors.total() == 0 && counts.answered() == counts.attempts() && r.job.stock == 0;
}

}  // namespace

task<bool> run_controller::wait_for_next_block(const result& r) {
  if (!left_keys_free(r) || !pool_.all_quiet() || !load_failure().empty()) co_return false;
  blocks_.finish(r);
  block_order order = blocks_.next();
  while (order == block_order::wait && interrupts() == 0) {
    co_await loop_.sleep_for(poll_for_order_every);
    order = blocks_.next();
  }
  is_first_block_ = false;
  co_return order == block_order::measure;
}

task<void> run_controller::rewind(result& r) {
  load_began_ = false;
  window_.start_ns.store(window::never);
  window_.end_ns.store(window::never);
  blocks_.start();

  result next = blank_result(setup_);
  next.host = std::move(r.host);
  next.workers = r.workers;
  next.server_is = std::move(r.server_is);
  next.preflight = std::move(r.preflight);
  next.probe = std::move(r.probe);
  next.rows.server = std::move(r.rows.server);
  next.floor = r.floor;  // the gate needs only one for each process
  r = std::move(next);

  pool_.rewind();
  while (!pool_.all_ready()) {
    if (const auto why = pool_.failure()) std::rethrow_exception(why);
    co_await loop_.sleep_for(poll_for_rewind_every);
  }
  stages_ = stage_meter(config::stages_of(job_).stages, job_.shortest_wait());
  start_collecting();
  server_before_ = co_await read_counters(cleaning_within);
  resources_ = resource_meter(server_before_);
  tick_at_ = loop_.now();
}

}  // namespace lockmark::run
