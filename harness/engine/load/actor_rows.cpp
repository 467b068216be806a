// The part of an actor that updates the rows of its keys. See harness/api/resource.hpp.
//
//   locked          acquire, read, hold, write, commit, release
//   early_release   acquire, read, hold, write, release, commit
//   fenced          acquire, claim, commit, read, hold, write, commit, release
//
// A holder that finds a row sold out neither holds nor writes.
#include <algorithm>

#include "harness/base/async/scope.hpp"
#include "harness/base/invariant.hpp"
#include "harness/engine/load/actor.hpp"
#include "harness/engine/load/resource_call.hpp"

namespace lockmark::run {
namespace {

write_ending ending_of_write(refusal why) {
  if (why == refusal::unavailable) return write_ending::failed;
  return why == refusal::deadline ? write_ending::timed_out : write_ending::rejected;
}

}  // namespace

// The row or a connection may be busy, so the reads and the writes each get a wait of their own.
request actor::row_request() {
  row_call_sent_ = current_time();
  return make_request(row_call_sent_ + std::max(plan_.wait, stage_.job.command_timeout));
}

std::uint64_t actor::fencing_token(std::size_t n) const {
  if (stage_.job.write != config::write_mode::fenced) return 0;
  if (held_[n].token > 0) return held_[n].token;
  throw usage_error("resource.write: fenced needs fencing tokens, but a grant had none");
}

// Returns whether the call was done. Before the commit, nothing is in doubt.
template <class T>
bool actor::row_call_ended(const outcome<T>& answer) {
  const time_point now = current_time();
  const duration took = now - std::exchange(row_call_sent_, now);
  in_row_calls_ += took;
  if (answer.done()) return true;
  if (count_error("write", answer.template without_value<nothing>())) count_failed_time(now - took);
  if (!write_)
    write_ = answer.refused() ? ending_of_write(answer.why_refused()) : write_ending::failed;
  return false;
}

void actor::commit_ended(const outcome<nothing>& answer) {
  if (write_) return;
  if (answer.refused()) {
    write_ = ending_of_write(answer.why_refused());
  } else {
    write_ = answer.done() ? write_ending::committed : write_ending::in_doubt;
  }
}

// A watchdog keeps renewing while the holder waits for the database.
task<bool> actor::update_rows() {
  if (!renews()) co_return co_await call_resource(sell(), !stage_.has_own_rows);
  signal done(stage_.where);
  scope watchdog(stage_.where);
  watchdog.spawn(renew_until(done));
  std::exception_ptr failure;
  bool has_written = false;
  try {
    has_written = co_await call_resource(sell(), !stage_.has_own_rows);
  } catch (...) {
    failure = std::current_exception();
  }
  done.set();
  co_await watchdog.join();
  if (failure) std::rethrow_exception(failure);
  co_return has_written;
}

task<void> actor::renew_until(signal& done) {
  for (time_point last = step_ > 0 ? sent_ : granted_;; last = current_time()) {
    const time_point due = last + (stage_.job.lease / 3);
    const bool is_done = co_await done.wait_until(due);
    if (is_done) co_return;
    for (held_key& each : held_) co_await renew(each, due);
  }
}

task<bool> actor::sell() {
  write_.reset();
  is_writing_ = false;
  in_row_calls_ = {};
  const bool has_read = co_await read_rows();
  if (!has_read) co_return false;
  if (stage_.job.stock > 0 &&
      std::ranges::max(sold_, {}, &read_row::sold).sold >= stage_.job.stock) {
    write_ = write_ending::sold_out;
  } else {
    if (plan_.hold > duration::zero()) co_await hold();
    if (must_stop(current_time())) write_ = write_ending::stopped;
  }
  const bool writes = !write_;
  if (writes) {
    withdraw_promises();
    const bool has_written = co_await write_rows();
    if (!has_written) co_return false;
  }
  const bool commits_later = writes && stage_.job.write == config::write_mode::early_release;
  if (commits_later) outlived_lock_ = has_lost_lock(current_time());
  if (!stage_.has_own_rows && !commits_later) co_await commit_rows();
  co_return writes;
}

// A careful holder cannot take back a write that it has sent, so its hold no longer ends with its
// lease.
void actor::withdraw_promises() {
  is_writing_ = true;
  if (stage_.job.holder == config::holder_kind::careless) return;
  const time_point now = current_time();
  for (const held_key& each : held_) {
    check::event e = event_of(check::event_kind::promised, now, each);
    e.token = INT64_MAX;
    stage_.log.note(logged_, e);
  }
}

// The claims have their own transaction. Otherwise they would lock the rows during the hold.
task<bool> actor::claim_rows(request r) {
  for (std::size_t n = 0; n < held_.size(); ++n) {
    r.key = held_[n].key;
    const auto claimed = co_await rows_->claim(r, fencing_token(n));
    if (!row_call_ended(claimed)) co_return false;
  }
  const auto committed = co_await rows_->commit(r);
  co_return row_call_ended(committed);
}

task<bool> actor::read_rows() {
  request r = row_request();
  if (stage_.job.write == config::write_mode::fenced) {
    const bool has_claimed = co_await claim_rows(r);
    if (!has_claimed) co_return false;
  }
  sold_.resize(std::max<std::size_t>(1, held_.size()));  // an optimistic lock holds nothing
  for (std::size_t n = 0; n < sold_.size(); ++n) {
    if (!held_.empty()) r.key = held_[n].key;
    const auto sold = co_await rows_->read(r);
    if (!row_call_ended(sold)) co_return false;
    sold_[n] = {r.key, sold.value()};
  }
  co_return true;
}

task<bool> actor::write_rows() {
  request r = row_request().follow_up();
  for (std::size_t n = 0; n < sold_.size(); ++n) {
    if (!held_.empty()) r.key = held_[n].key;
    const auto written = co_await rows_->write(r, sold_[n].sold + 1, fencing_token(n));
    if (!row_call_ended(written)) co_return false;
  }
  co_return true;
}

task<void> actor::commit_rows() {
  const request r = row_request().follow_up();
  const auto answer = co_await rows_->commit(r);
  commit_ended(answer);
  row_call_ended(answer);
  if (write_ == write_ending::committed) note_commit();
}

void actor::note_commit() {
  const time_point now = current_time();
  if (!held_.empty()) outlived_lock_ = has_lost_lock(now);
  for (const read_row& row : sold_) {
    check::event e = event_of(check::event_kind::wrote, now, row.sold + 1);
    e.key = row.key;
    e.early = outlived_lock_;
    stage_.log.note(logged_, e);
  }
}

task<void> actor::finish_update() {
  if (write_) co_return;
  co_await call_resource(commit_rows(), !stage_.has_own_rows);
  finished_ = current_time();
}

void actor::count_write() {
  write_totals& totals = stage_.recorder.current().writes;
  if (ending_ == ending::doubt && stage_.lock_has.has(feature::optimistic)) ++totals.doubtful_rows;
  const bool is_sold_out = ending_ == ending::granted && write_ == write_ending::sold_out;
  if (counted_ && !is_sold_out) totals.retries += retries_;
  retries_ = 0;
  if (ending_ != ending::granted) return;
  invariant(write_.has_value(), "the workload has finished the update");
  const write_ending how = write_.value_or(write_ending::failed);
  if (how == write_ending::in_doubt) totals.doubtful_rows += sold_.size();
  if (how == write_ending::committed) {
    totals.acknowledged_rows += sold_.size();
    if (stage_.window.contains(to_ns(finished_))) {
      ++totals.commits;
      totals.last_commit_ns = to_ns(finished_);
    }
  }
  if (!counted_) return;
  totals.endings.count(how);

  if (stage_.mix.is_mixed())
    stage_.recorder.current().of_operation(plan_.operation).writes.count(how);
  const duration took = finished_ - intended_ - pipe_;
  const bool is_commit = how == write_ending::committed;
  if (!stage_.job.stages.empty()) {
    const std::int64_t due_ns =
        to_ns(intended_) - stage_.window.start_ns.load(std::memory_order_relaxed);
    totals.finished.push_back(
        {{due_ns, took.count(), is_commit || is_sold_out, 1, how == write_ending::rejected},
         is_commit});
  }
  if (is_sold_out) return;
  if (stage_.has_own_rows) in_row_calls_ += finished_ - release_sent_;
  totals.call_times().record(in_row_calls_.count());
  if (is_commit) {
    totals.operation_times().record(took.count());
  } else {
    totals.failed.record(took.count(), how == write_ending::rejected);
  }
}

}  // namespace lockmark::run
