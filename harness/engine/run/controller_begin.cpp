// The start of a run: preparing the servers, the preflight checks and opening the sessions.
#include <fmt/core.h>

#include <algorithm>
#include <future>
#include <utility>

#include "harness/api/external_session.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/base/session_override.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/engine/housekeeping/survey.hpp"
#include "harness/engine/run/controller.hpp"
#include "harness/engine/run/lock_probe.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// For a lock that does not have the rows. Its sentence is empty if there is nothing to warn of.
finding separate_transaction_warning(const lock_kind& lock, const description& rows_server) {
  const auto level =
      std::ranges::find(rows_server, session_fact::isolation, &description::value_type::first);
  const bool keeps_snapshot = level != rows_server.end() && !level->second.starts_with("read_");
  if (lock.promises != safety::transaction || !keeps_snapshot) return {};
  return {false, fmt::format("{} and the write are in separate transactions. If your application "
                             "has both in one, its snapshot at {} is older than its lock, so "
                             "expect conflicts that this run does not have",
                             lock.name, level->second)};
}

}  // namespace

// Steps before the load. An exception here leaves nothing to report.
task<void> run_controller::begin(result& r) {
  r.server_is = co_await prepare(targets_.front(), r);
  if (job_.writes()) co_await prepare_resource(r);
  if (setup_.needs_rows && setup_.keys.is_large()) co_await load_rows(targets_.front());
  if (setup_.probe != nullptr && setup_.lock.rows != row_place::only_rows) co_await probe(r);
  if (probe_failed_) co_return;
  if (setup_.measure_floor) co_await measure_floor(r);
  co_await open();
}

task<void> run_controller::prepare_resource(result& r) {
  r.rows.server = r.server_is;
  if (setup_.resource.rows == nullptr) co_return;
  if (job_.write == config::write_mode::fenced && setup_.lock.takes_any_option &&
      !declared_in(r.server_is).has.has(feature::fencing_token)) {
    throw usage_error("resource.write: fenced needs fencing tokens, but this client declares none");
  }
  r.rows.server = co_await prepare(targets_.back(), r);
  accept_findings({separate_transaction_warning(setup_.lock, r.rows.server)}, r);
  if (setup_.keys.is_large()) co_await load_rows(targets_.back());
}

task<void> run_controller::probe(result& r) {
  if (!job_.probe) {
    r.probe = probe_finding{probe_state::off, "the lock probe was turned off with probe=false"};
    co_return;
  }
  probe_record& record = *setup_.probe;
  const bool is_needed = !record.is_final;
  if (is_needed) {
    const time_point by =
        loop_.now() + lock_probe_within + time_to_start(setup_.external.has_value());
    auto probing = probe_lock(loop_, setup_, r.server_is);
    probe_finding found = co_await calls_.wait_for(std::move(probing), by, "lock probe");
    // The load's adapters would start after the interrupt, which then could not end their start.
    if (setup_.external && interrupts() > 0 && !found.has_failed()) {
      throw interrupted_error("interrupted during the lock probe");
    }
    record.add(std::move(found));
  }
  r.probe = record.finding;
  if (r.probe && r.probe->has_failed()) {
    probe_failed_ = true;
    fail_for_probe(r);
    r.started_wall_ns = wall_time_ns();
    r.window_start_ns = to_ns(loop_.now());
    if (setup_.on_window) setup_.on_window(r);
    co_await check_clusters(r);
  } else if (is_needed && setup_.lock.has.has(feature::optimistic) && interrupts() == 0) {
    const time_point by = loop_.now() + cleaning_within;
    commits_before_ = co_await calls_.wait_for(setup_.behind.commits(loop_, by), by, "commits");
  }
}

// The measurement blocks its thread, so a long one gets another thread to keep heartbeats going.
task<void> run_controller::measure_floor(result& r) {
  const bool has_markers = !std::ranges::all_of(targets_, &run_target::is_temporary);
  const bool in_background = has_markers && job_.floor > heartbeat_interval;
  auto floor =
      std::async(in_background ? std::launch::async : std::launch::deferred, setup_.measure_floor);
  while (floor.wait_for(0s) == std::future_status::timeout) co_await loop_.sleep_for(50ms);
  r.floor = floor.get();
}

task<server_counters> run_controller::read_counters(duration within) {
  const time_point by = loop_.now() + within;
  return calls_.wait_for(setup_.behind.counters(loop_, by), by, "counters");
}

task<void> run_controller::open() {
  const server_counters at_rest = co_await read_counters(housekeeping::contact_timeout);
  co_await measure_idle_cpu(at_rest);
  resources_ = resource_meter(at_rest);
  connections_before_load_ = found_in(at_rest, "now.connections");
  pool_started_ = true;
  pool_ended_ = false;
  pool_.start();
  tick_at_ = loop_.now();
  const time_point since = tick_at_;
  awake_time without_login(since);
  const duration login_within =
      std::max<duration>(housekeeping::contact_timeout, job_.give_up_after) +
      time_to_start(setup_.external.has_value()) + calls_.patience();
  for (std::int64_t connected = 0; !pool_.all_ready();) {
    if (interrupts() > 0) co_return;  // a measurement without a window reports it
    if (const auto why = pool_.failure()) throw_with_count(why, loop_.now() - since);
    const std::int64_t now_connected = collector_->sum(&gauges::connected);
    if (std::exchange(connected, now_connected) != now_connected || pool_.is_preparing()) {
      without_login.restart(loop_.now());
    }
    if (without_login.passed(loop_.now()) > login_within) throw stuck_call(calls_.sentence("open"));
    co_await next_tick();
    run_tick(phase::opening, since);
  }
  // Workers that failed are also ready: they have nothing left to open.
  if (const auto why = pool_.failure()) throw_with_count(why, loop_.now() - since);
  server_before_ = co_await read_counters(housekeeping::contact_timeout);
}

// Rethrows why a session could not open, with the number of clients connected by then.
void run_controller::throw_with_count(const std::exception_ptr& why, duration elapsed) const {
  const std::int64_t connected = collector_->sum(&gauges::connected);
  if (connected == 0) std::rethrow_exception(why);
  housekeeping::rethrow_with(why,
                             fmt::format("{} of {} clients had connected after {:.1f} s", connected,
                                         job_.clients_in_all(), to_seconds(elapsed)));
}

}  // namespace lockmark::run
