// The scripted checks. catalogue.cpp gives each its id and its requirements.
#pragma once

#include "harness/audit/hammer.hpp"
#include "harness/audit/stage.hpp"

namespace lockmark::audit::cases {

using script = task<void>(stage&);

// exclusion.cpp
script exclusion_between_processes, exclusion_within_a_process, independent_keys;
script release_by_stranger, release_of_free_key;
script nested_acquires, no_nested_acquires, tokens_increase;

// waiting.cpp
script waiter_is_woken, waiters_in_order, timeout_is_kept, timeout_leaves_nothing;
script queue_survives_timeout, cancel_leaves_nothing, tries_once;

// expiry.cpp
script lease_expires, release_after_expiry, release_after_takeover, validity_after_wait;
script holder_killed, holder_paused, close_frees;

// renewal.cpp
script renewal_keeps_lock, renewal_extends_lease, renewal_by_stranger;
script renewed_lease_expires, renewal_after_expiry, renewal_after_takeover;
script watchdog_keeps_lock, watchdog_stops, watchdog_survives_failure;
script watchdog_survives_inner_release, watchdog_after_takeover;

// sharing.cpp
script holders_share, holders_are_limited;
script readers_keep_writer_out, writer_keeps_readers_out, readers_after_writer;
script readers_after_lost_writer, reader_outlives_other_reader;

// stress.cpp
script stress, stress_on_two_threads, read_write_stress, read_write_stress_on_two_threads;
script commits_are_counted, commits_are_counted_on_two_threads;

// recovery.cpp
script reconnects, recovers_after_restart, lost_connection_frees;

// quorum.cpp
script minority_down, majority_down, minority_loses_replies, majority_loses_replies;

// optimistic.cpp
script conflict_is_detected, commit_without_read, one_commit_per_read, lost_reply_to_commit;

// conventions.cpp
script lost_reply_to_acquire, lost_reply_to_release, nothing_starts_after_deadline;
script deadlines_on_silent_server, setup_on_silent_server, unreachable_server, wipe_removes_locks;

// A deadline that passes on a silent server.
inline constexpr duration soon = std::chrono::milliseconds{300};

// The grace for calls that are not meant to time out.
inline constexpr duration no_grace{};

// Runs `who`'s release after `delay`, and stores the time at which it began.
task<void> give_up_later(party who, duration delay, time_point& began);

// The short-lived `holder` acquires the lock, and `rival` gets it when the lease has expired.
task<void> take_over(party holder, party rival);

// Checks a call by a built-in lock that got no reply: it must not claim to know the outcome.
void expect_unanswered(const call& c);

// Drops the next reply. Independent servers each drop their own.
void lose_replies(const party& victim);

}  // namespace lockmark::audit::cases
