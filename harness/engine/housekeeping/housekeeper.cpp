#include "harness/engine/housekeeping/housekeeper.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/engine/housekeeping/survey.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::housekeeping {
namespace {

constexpr duration call_timeout = std::chrono::seconds{3};
constexpr duration close_timeout = std::chrono::seconds{1};
constexpr duration shortest_recheck = std::chrono::milliseconds{5};
constexpr duration recheck_after_error = std::chrono::milliseconds{250};
constexpr duration inspection_timeout = std::chrono::seconds{2};
constexpr duration shortest_inspection_timeout = std::chrono::milliseconds{250};
// After an inspection that failed this slowly, prepare() would only repeat the wait.
constexpr duration silent_after = std::chrono::seconds{1};

std::uint64_t growth_of(const std::string& name, const server_counters& before,
                        const server_counters& after) {
  const std::uint64_t to = found_in(after, name);
  return to - std::min(found_in(before, name), to);
}

// Ends the calls on a loop when the user interrupts them, unless they finish promptly and so can
// remove their probes.
task<void> abandon_on_interrupt(loop& l, signal& finished, bool& was_abandoned) {
  constexpr duration look_every = std::chrono::milliseconds{20};
  for (int looks_of_grace = 25;;) {
    const bool has_finished = co_await finished.wait_until(l.now() + look_every);
    if (has_finished) break;
    if (interrupts_so_far() == 0 || --looks_of_grace > 0) continue;
    was_abandoned = true;
    l.skip(contact_timeout);
  }
  // The admin may still be connecting in the background.
  if (was_abandoned) l.skip(std::chrono::minutes{1});
}

}  // namespace

housekeeper::housekeeper(loop& l, std::unique_ptr<server_admin> admin)
    : loop_(l), admin_(std::move(admin)), background_(l), wake_(l), round_done_(l), turns_(l) {}

task<void> housekeeper::check_target(bool is_external_client) {
  if (!admin_) co_return;
  const time_point began = loop_.now();
  signal finished(loop_);
  bool was_abandoned = false;
  scope watcher(loop_);
  watcher.spawn(abandon_on_interrupt(loop_, finished, was_abandoned));
  cluster_status status;
  std::exception_ptr failure;
  try {
    status = co_await admin_->inspect_cluster(inspection::thorough, began + contact_timeout);
  } catch (const no_server& e) {
    if (!is_external_client && loop_.now() - began > silent_after)
      failure = std::current_exception();
    status.unproven = contact_failure_ = e.what();
  } catch (const usage_error& e) {
    status.unproven = e.what();
  } catch (...) {
    failure = std::current_exception();
  }
  finished.set();
  co_await watcher.join();
  if (was_abandoned) throw no_server("interrupted while connecting to the servers");
  if (failure) std::rethrow_exception(failure);
  if (status.is != cluster_status::defect::none) throw usage_error(status.reason);
  // An adapter might not check the name, and would send its login to the wrong server.
  if (is_external_client && status.unproven.find(other_name_advice) != std::string::npos) {
    throw usage_error("{}", status.unproven);
  }
  unproven_ = status.unproven;
  cluster_.add(status, began, loop_.now());
}

void housekeeper::start(time_point first) {
  if (admin_) background_.spawn(run(first));
}

task<void> housekeeper::first_round() {
  if (!admin_) co_return;
  wake_.set();
  co_await round_done_.wait();
  if (!marker_warning_.empty() || !stop_reason_.empty()) co_return;
  co_await take_turn();
  try {
    co_await admin_->note_data(loop_.now() + call_timeout);
  } catch (const std::exception&) {
    end_turn();
    co_return;  // an account that cannot list the run's data cannot clean it either
  }
  end_turn();
}

task<void> housekeeper::check_quota_now() {
  if (!admin_) co_return;
  co_await take_turn();
  co_await check_quota();
  end_turn();
}

task<void> housekeeper::inspect_again(bool has_lock_failed) {
  if (!admin_) co_return;
  co_await take_turn();
  // Some splits escape quick inspections. The short blocks of a gate share a thorough one.
  const bool is_due = loop_.now() >= next_thorough_inspection_;
  if (is_due || has_lock_failed || !cluster_.split_reason().empty()) {
    next_thorough_inspection_ = loop_.now() + std::chrono::seconds{10};
    co_await inspect(inspection::thorough, contact_timeout);
  } else {
    co_await inspect(inspection::quick, inspection_timeout);
  }
  end_turn();
}

task<std::optional<removed_data>> housekeeper::take_removal() {
  note_lapse();
  if (!lapsed_after_) co_return std::nullopt;
  co_await take_turn();
  co_await send_heartbeat();
  removal found = removal::none;
  try {
    if (marker_warning_.empty()) found = co_await admin_->check_removal(loop_.now() + call_timeout);
  } catch (const std::exception&) {
    found = removal::possible;
  }
  end_turn();
  const time_point after = std::exchange(lapsed_after_, std::nullopt).value_or(time_point{});
  if (found == removal::none) co_return std::nullopt;
  const message what =
      found == removal::certain ? msg<"data_removed">() : msg<"data_maybe_removed">();
  co_return removed_data{.what = what, .after = after};
}

void housekeeper::stop() {
  stopping_ = true;
  wake_.set();
}

task<void> housekeeper::finish() {
  if (!admin_) co_return;
  stop();
  co_await background_.join();
  co_await admin_->close(loop_.now() + close_timeout);
}

std::string housekeeper::leftovers(const std::string& wipe_error, const std::string& target,
                                   const names& run) const {
  if (!cluster_.split_reason().empty()) return split_leftovers_warning(run);
  return wipe_error.empty() ? "" : leftovers_warning(wipe_error, target, run);
}

void housekeeper::restart_round_count() {
  counting_since_ = loop_.now();
  counted_rounds_ = 0;
}

// Other clients can only add to a difference, so the smaller of two is the better estimate.
task<counter_overhead> housekeeper::measure_overhead(std::function<task<server_counters>()> read) {
  std::array<server_counters, 4> readings;
  co_await take_turn();
  try {
    for (std::size_t n = 0; n < readings.size(); ++n) {
      if (n >= 2) co_await make_round();
      readings.at(n) = co_await read();
    }
  } catch (...) {
    end_turn();
    throw;
  }
  end_turn();
  counter_overhead overhead;
  for (const auto& counter : readings.back()) {
    const std::string& name = counter.first;
    const std::uint64_t both = std::min(growth_of(name, readings[1], readings[2]),
                                        growth_of(name, readings[2], readings[3]));
    overhead.per_reading[name] = std::min(both, growth_of(name, readings[0], readings[1]));
    overhead.per_round[name] = both - overhead.per_reading[name];
  }
  co_return overhead;
}

task<void> housekeeper::run(time_point first) {
  co_await wake_.wait_until(first);
  co_await take_turn();
  if (!stopping_) co_await send_heartbeat();
  if (!stopping_) co_await check_quota();
  end_turn();
  round_done_.set();
  time_point next_round = loop_.now() + heartbeat_interval;
  while (!stopping_) {
    co_await wake_.wait_until(std::min(next_round, next_quota_check_));
    co_await take_turn();
    if (!stopping_ && loop_.now() >= next_quota_check_) co_await check_quota();
    if (const time_point began = loop_.now(); !stopping_ && began >= next_round) {
      const bool succeeded = co_await make_round();
      if (succeeded && began >= counting_since_) ++counted_rounds_;
      next_round = loop_.now() + heartbeat_interval;
    }
    end_turn();
  }
}

task<void> housekeeper::take_turn() {
  if (std::exchange(is_busy_, true)) co_await turns_.wait_until(time_point::max());
}

void housekeeper::end_turn() {
  is_busy_ = turns_.wake_one();
}

// Close to a quota, an unreachable member must not delay the next quota check for long.
task<bool> housekeeper::make_round() {
  co_await send_heartbeat();
  if (stopping_) co_return false;
  const duration timeout = quota_interval_ < heartbeat_interval && quota_warning_.empty()
                               ? std::max(quota_interval_, shortest_inspection_timeout)
                               : inspection_timeout;
  const bool inspected = co_await inspect(inspection::quick, timeout);
  co_return inspected&& marker_warning_.empty();
}

task<void> housekeeper::send_heartbeat() {
  try {
    co_await admin_->heartbeat(loop_.now() + call_timeout);
    marker_warning_.clear();
    note_lapse();
    marked_at_ = loop_.now();
    marked_at_wall_ns_ = wall_time_ns();
  } catch (const std::exception& e) {
    marker_warning_ = fmt::format(
        "could not mark the run as in progress, so do not use lockmark clean during it: {}",
        e.what());
  }
}

// The loop's clock does not advance while the whole machine sleeps.
void housekeeper::note_lapse() {
  if (!marked_at_ || lapsed_after_) return;
  const duration by_wall_clock{wall_time_ns() - marked_at_wall_ns_};
  if (std::max(loop_.now() - *marked_at_, by_wall_clock) >= observation_time) {
    lapsed_after_ = marked_at_;
  }
}

task<void> housekeeper::check_quota() {
  try {
    const quota_status status = co_await admin_->check_quota(loop_.now() + call_timeout);
    quota_warning_.clear();
    if (stop_reason_.empty()) stop_reason_ = status.stop_reason.value_or("");
    quota_interval_ = std::max(status.recheck_after, shortest_recheck);
  } catch (const std::exception& e) {
    quota_warning_ = fmt::format("could not check the server's quota: {}", e.what());
    quota_interval_ = recheck_after_error;
  }
  next_quota_check_ = loop_.now() + quota_interval_;
}

// An inspection often fails during a failover. The next one that succeeds shows the change.
task<bool> housekeeper::inspect(inspection depth, duration timeout) {
  const time_point began = loop_.now();
  try {
    const cluster_status status = co_await admin_->inspect_cluster(depth, began + timeout);
    cluster_.add(status, began, loop_.now());
    if (depth == inspection::thorough) unproven_ = status.unproven;
    co_return true;
  } catch (const std::exception& e) {
    if (depth == inspection::thorough) unproven_ = e.what();
  }
  co_return false;
}

void cluster_log::add(const cluster_status& status, time_point began, time_point ended) {
  is_split_ = status.is == cluster_status::defect::split;
  for (const auto& [part, server] : status.primaries) {
    if (is_split_) break;
    const auto known = primaries_.find(part);
    if (known != primaries_.end() && known->second.server != server) {
      const std::string& old = known->second.server;
      message what =
          part.empty() ? msg<"failover">(old, server) : msg<"failover_of_part">(old, server, part);
      record({"failover", std::move(what), known->second.at, ended, old, server});
    }
    primaries_[part] = {server, began};
  }
  if (is_split_) split_reason_ = status.reason;
  if (status.is != cluster_status::defect::none && reported_defects_.insert(status.reason).second) {
    record({.kind = is_split_ ? "split_target" : "read_only",
            .what = (is_split_ ? msg<"split_target"> : msg<"read_only">)(status.reason),
            .after = std::min(inspected_at_, began),
            .before = ended,
            .reason = status.reason});
  }
  inspected_at_ = began;
}

// A cluster that keeps changing must not fill the report.
void cluster_log::record(cluster_change change) {
  constexpr std::ptrdiff_t most_of_a_kind = 50;
  if (std::ranges::count(changes_, change.kind, &cluster_change::kind) == most_of_a_kind) return;
  changes_.push_back(std::move(change));
}

}  // namespace lockmark::housekeeping
