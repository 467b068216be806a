// One simulated client: stamps, counts and notes the reports of its workload.
//
// The hot path of the harness: a complete cycle takes four clock reads, eight histogram counts and
// three or four events, no allocation and no lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "harness/api/workload.hpp"
#include "harness/base/async/signal.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/job/job.hpp"
#include "harness/job/pace/attempt_mix.hpp"
#include "harness/measure/attempt_log.hpp"
#include "harness/measure/check/guard.hpp"
#include "harness/measure/check/history.hpp"
#include "harness/measure/phases.hpp"
#include "harness/measure/recorder.hpp"

namespace lockmark {
struct late_grant;
}

namespace lockmark::run {

// A shorter wait timeout asks for one try without waiting. Its failures are refusals, and its
// grants are not late.
inline constexpr std::chrono::milliseconds least_real_wait{1};

// State shared by all actors of one worker. Everything must outlive the actors.
struct stage {
  loop& where;
  const config::job& job;
  pace::attempt_mix& mix;
  const workload& what;
  features lock_has;
  const run::window& window;
  run::gauges& gauges;
  run::recorder& recorder;
  attempt_log& log;
  bool notes_answers = false;     // of all confirmed releases, for a history of the run
  check::guard* guard = nullptr;  // the resource that holders read and write; null: none
  pace::share mine{};
  bool has_steps = false;  // the workload
  // The time of the event that is being replayed (cycle_replay.hpp); null: actors read the clock.
  const time_point* replayed = nullptr;
  duration pool_allowance = pool_allowance_of(job.connections, job.longest_wait());

  bool has_own_rows = false;  // the lock's release is the commit

  // Passes the current totals of the attempt's operation and of its role, if the job has several.
  template <class Count>
  void in_groups(attempt_class of, Count count) const {
    if (mix.is_mixed()) count(recorder.current().of_operation(of.operation));
    if (mix.has_roles()) count(recorder.current().of_role(of.shared));
  }
  // Counts how a counted attempt or arrival ended, in the totals and in its groups.
  void count_ending(counter how, attempt_class of) const {
    recorder.count(how);
    in_groups(of, [how](operation_totals& group) { ++group.counts[how]; });
  }
  // The same for one that ended without a grant, `response` after it was due.
  void count_failure(counter how, attempt_class of, duration response, bool early) const;
  // A wait whose attempt does not count may still be the longest one of the window.
  void note_uncounted(attempt_class of, time_point due, time_point until, bool granted) const;
  // Whether a call that has been overdue since then is not yet considered hung.
  bool expects_reply(time_point overdue_since, time_point now) const;
  // The run ends while this arrival is still in the backlog.
  void leave_in_backlog(attempt_class of, time_point due, time_point now) const;
};

// The cause of an attempt's lateness: the harness's timer, or no free client.
enum class lateness : std::uint8_t { timer, queue };

class actor final : public client {
 public:
  // `number` counts over all clients of the run, `within` within the session's instance.
  actor(const stage& s, session& lock, std::uint32_t number, std::uint32_t within);
  // REQUIRED if the job writes.
  void use_rows(row_session& rows) { rows_ = &rows; }
  // Its calls count for the node whose address is in `current`, which must outlive the actor.
  void use_node(const std::string& current) { node_ = &current; }

  // Begin an attempt that was due at `intended`, and end it; the workload's coroutine runs in
  // between. The n-th `arrival` of a load has the same key and hold in every run of a seed, whoever
  // serves it (R2); without one, they are the next of this client's.
  void begin(time_point intended, lateness why, std::optional<std::uint64_t> arrival = {});
  // Draws the next attempt in the same way, to be sent to an external client.
  plan draw(std::optional<std::uint64_t> arrival = {});
  // Begins an attempt that such a client has run. Only `sent_late` counts as timer lag.
  void begin_planned(const plan& drawn, time_point intended, lateness why, duration sent_late);
  // The last attempt ended in doubt, but is granted now. It continues as one that only the checkers
  // see.
  void begin_late();
  // Holds and releases such a grant of any earlier attempt. REQUIRES: !in_attempt().
  task<void> hold_late(late_grant late);
  // That client has given up after a failed try.
  void stop_retrying();
  // Replaces the key and hold time of the attempt just begun with those from a trace.
  void replay(std::uint32_t key, std::optional<duration> hold) {
    plan_.key = key;
    plan_.hold = hold.value_or(plan_.hold);
  }
  void end();
  // A driver call threw: the client's hold or wait is over.
  void give_up();
  // A request of the client starts or stops waiting for a pooled connection.
  void waits_for_pool(bool is_waiting);
  // Counts the time from `since` until now as lost to a failed call.
  void count_failed_time(time_point since);

  // The end of the last attempt.
  time_point finished_at() const { return finished_; }
  // Returns the calls since the last time.
  call_totals take_calls() { return std::exchange(calls_, {}); }
  // Whether it is in a call that it made before this time.
  bool is_in_call_since(time_point since) const {
    return due() != time_point::max() && sent_ < since;
  }
  // Draws a think time.
  duration think() { return stage_.job.think.sample(random_); }

  // Pauses until `when`, or until wake() is called.
  task<void> pause_until(time_point when);
  void wake() { wake_.set(); }
  // From now on holds are cut short, so that every lock is released soon.
  void hurry();
  bool in_attempt() const { return phase_ != phase::idle; }
  // Whether the attempt's outcome can still depend on other clients.
  bool is_undecided() const {
    return in_attempt() && (ending_ != ending::granted || plan_.writes || is_late());
  }
  // The time by which the current driver call has to end; max: none.
  time_point due() const { return in_attempt() ? due_ : time_point::max(); }

  // client
  const plan& todo() const override { return plan_; }
  session& lock() override { return lock_; }
  request ask() override;
  bool answered(const outcome<grant>& answer) override;
  task<bool> retry() override;
  request working() override;
  bool worked(const outcome<nothing>& answer) override;
  task<void> hold() override;
  task<bool> update_rows() override;
  task<void> finish_update() override;
  request nested() override;
  void broke(std::string_view what) override;
  request giving_back() override;
  void gave_back(const outcome<nothing>& answer) override;
  bool has_keys() const override { return !held_.empty(); }
  bool read(const outcome<grant>& answer) override;
  request committing() override;
  bool committed(const outcome<nothing>& answer) override;

 private:
  enum class phase : std::uint8_t { idle, drawn, started };  // `started`: since its first try
  // `connection`: the holder's second one, until its query on it has ended.
  enum class awaited : std::uint8_t { nothing, key, connection };
  // The gauges that count the attempt. It is in flight from its first try until its release.
  enum class gauged : std::uint8_t { nowhere, in_flight, in_flight_and_holding };
  // `too_early`: the last try reported a timeout long before it was due. `reached`: there was no
  // time for another try.
  enum class timeout : std::uint8_t { none, too_early, reached };
  enum class ending : std::uint8_t { open, granted, refused, doubt };

  struct held_key {
    std::uint32_t key = 0;
    std::uint8_t step = 0;
    std::uint64_t token = 0;
    std::uint64_t turn_of_grant = 0;  // of the loop
    std::uint64_t had_read = 0;       // in the guarded register
    time_point lease_ends{};          // at the earliest
  };

  struct read_row {
    std::uint32_t key = 0;
    std::uint64_t sold = 0;
  };

  time_point current_time() const {
    return stage_.replayed == nullptr ? stage_.where.now() : *stage_.replayed;
  }
  bool is_late() const { return late_expiry_ != time_point::max(); }
  bool uses_guard(time_point now) const;
  void begin_late(time_point asked);
  bool has_started() const { return phase_ == phase::started; }
  bool is_holding() const { return gauged_ == gauged::in_flight_and_holding; }
  bool awaits_key() const { return awaited_ == awaited::key; }
  void reset_attempt(time_point intended, lateness why);
  void start();
  void ask_for_next_key();
  check::event event_of(check::event_kind kind, time_point at, std::uint64_t token) const;
  check::event event_of(check::event_kind kind, time_point at, const held_key& of) const;
  void note(check::event_kind kind, time_point at, std::uint64_t token = 0);
  void take_key(const grant& g);
  void settle(time_point at, check::answer how);
  void end_wait(time_point at);
  void end_holds(time_point at, bool is_orderly);
  void count_release(const outcome<nothing>& answer);
  bool next_event_marks(time_point release_end) const;
  void promise(const held_key& of, time_point at);
  time_point first_lease_end() const;
  bool must_stop(time_point now) const;
  task<void> renew(held_key& of, time_point due);
  bool renews() const { return stage_.job.renew && stage_.lock_has.has(feature::renewable); }
  task<void> renew_until(signal& done);
  task<bool> sell();
  task<bool> claim_rows(request r);
  task<bool> read_rows();
  task<bool> write_rows();
  task<void> commit_rows();
  void note_commit();
  void withdraw_promises();
  bool has_lost_lock(time_point now) const { return now >= first_lease_end() || !lock_.alive(); }
  request row_request();
  std::uint64_t fencing_token(std::size_t n) const;
  template <class T>
  bool row_call_ended(const outcome<T>& answer);
  void commit_ended(const outcome<nothing>& answer);
  void count_write();
  void got_it(time_point at, duration pipe = {});
  void count_overrun(time_point at);
  bool was_refused_early() const;
  void count_failure(counter how);
  void time_out();
  void missed(refusal r);
  void missed(doubt d);
  // Of a call that was not done. False.
  template <class T>
  bool missed(const outcome<T>& answer, std::string_view call = "acquire") {
    count_error(call, answer.template without_value<nothing>());
    if (answer.refused()) missed(answer.why_refused());
    if (answer.in_doubt()) missed(answer.why_in_doubt());
    return false;
  }
  bool count_error(std::string_view call, const outcome<nothing>& answer);
  void leave();
  void finish(time_point at);
  request make_request(time_point deadline);
  request prompt_request(std::uint32_t key, time_point now);
  request due_by(request r);
  void in_no_call() { due_ = time_point::max(); }
  void record(series s, duration d) {
    if (counted_) stage_.recorder.record(s, d.count());
  }
  // The attempt continues `now`, with something that cannot have been ready before `earliest`.
  void record_thread_lag(time_point earliest, time_point now) {
    if (stage_.replayed != nullptr) return;
    record(series::thread_lag, now - std::max(earliest, stage_.where.ready_since()));
  }
  // Null if the attempt does not count, or the session has no single node.
  node_totals* current_node() const {
    return counted_ && node_ != nullptr ? &stage_.recorder.current().of_node(*node_) : nullptr;
  }
  void count(counter c) {
    if (counted_) stage_.recorder.count(c);
  }
  void reached(time_point at) {
    stage_.gauges.reached_ns.store(to_ns(at), std::memory_order_relaxed);
  }
  void failed(time_point at) {
    stage_.gauges.failed_ns.store(to_ns(at), std::memory_order_relaxed);
  }

  const stage& stage_;
  session& lock_;
  const std::uint32_t number_;
  const std::uint32_t within_;
  const bool notes_answers_;
  stats::random_source random_;
  signal wake_;
  plan plan_;
  std::vector<std::uint32_t> keys_;  // of the attempt that was drawn last
  attempt_log::client logged_;
  row_session* rows_ = nullptr;
  std::vector<read_row> sold_;
  bool is_writing_ = false;
  bool outlived_lock_ = false;         // the lease or the session ended before the hold did
  std::optional<write_ending> write_;  // unset while the transaction is open
  time_point row_call_sent_;
  duration in_row_calls_{};
  call_totals calls_;
  const std::string* node_ = nullptr;
  std::uint64_t retries_ = 0;  // since count_write()

  // Of the attempt in progress.
  lateness why_late_ = lateness::timer;
  duration sent_late_{};  // of a replayed attempt
  phase phase_ = phase::idle;
  awaited awaited_ = awaited::nothing;
  bool counted_ = false;
  gauged gauged_ = gauged::nowhere;
  bool lost_a_key_ = false;
  std::uint8_t step_ = 0;       // as in check::event
  std::vector<held_key> held_;  // in the order of taking them, until each release has ended
  bool hurry_ = false;
  timeout timeout_ = timeout::none;
  ending ending_ = ending::open;
  refusal refusal_ = refusal::busy;
  doubt doubt_ = doubt::deadline;
  std::uint32_t failures_ = 0;
  std::uint64_t version_ = 0;        // that an optimistic lock has read
  duration pipe_{};                  // of all grants
  std::uint64_t driver_errors_ = 0;  // of the worker, when the current call began
  time_point intended_, sent_, asked_, granted_, release_sent_, finished_, in_pool_since_;
  time_point failed_at_;  // when the wait ended without a grant, before any key was released
  time_point due_ = time_point::max();
  time_point late_expiry_ = time_point::max();  // the earliest one, if the grant is late
};

}  // namespace lockmark::run
