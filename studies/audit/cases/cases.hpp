// The scripted cases. catalogue.cpp gives each its id and its requirements.
#pragma once

#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit::cases {

// A case as data. The model judges its history.
using planner = sequence(const subject&);

// exclusion.cpp
planner exclusion_between_processes, exclusion_within_a_process, independent_keys, isolated_keys;
planner release_by_stranger, release_of_free_key;
planner nested_acquires, no_nested_acquires, tokens_increase, tokens_after_idle_time;

// waiting.cpp
planner waiter_is_woken, waiters_in_order, timeout_is_kept, timeout_leaves_nothing;
planner queue_survives_timeout, cancel_leaves_nothing;
planner waiters_compete, neighbors_compete, waiter_outlasts_leases;

// boundaries.cpp
planner try_gets_free_lock, try_leaves_nothing, try_beside_neighbor, try_has_lease;
planner tries_outlast_holder, shortest_timeout, fractional_lease;

// expiry.cpp
planner lease_expires, release_after_expiry, release_after_takeover, validity_after_wait;
planner release_after_neighbor, holder_killed, holder_killed_during_wait, holder_paused;
planner session_expires, slow_network, late_release_fails, late_renewal_fails;

// renewal.cpp
planner renewal_keeps_lock, renewal_extends_lease, renewal_by_stranger, renewed_lease_expires;
planner renewal_after_expiry, renewal_after_takeover, renewal_after_neighbor;
planner renewal_after_interruption;
planner watchdog_keeps_lock, watchdog_stops, watchdog_survives_failure;
planner watchdog_survives_inner_release, watchdog_after_takeover, watchdog_survives_neighbor;
planner watchdog_after_outage, watchdog_overlaps_release, watchdog_after_nested_hold;

// sharing.cpp
planner holders_share, holders_are_limited;
planner readers_keep_writer_out, writer_keeps_readers_out, readers_after_writer;
planner readers_after_lost_writer, reader_outlives_other_reader;
planner readers_and_writers_queue, writer_times_out, reader_outlasts_leases, waiting_reader_paused;

// recovery.cpp
planner reconnects, recovers_after_restart, recovers_after_failover, minority_down;
planner cycles_leak_nothing, refusals_leak_nothing, waits_leak_nothing, keys_leak_nothing;
planner inner_acquire_loses_reply, inner_release_loses_reply;

// The remaining cases need more than steps: a load at full speed, or checks of a built-in driver
// that a history cannot show. The model still judges their histories by its safety rules.
using script = task<void>(stage&);

// stress.cpp
script stress, stress_on_two_threads, read_write_stress, read_write_stress_on_two_threads;
script commits_are_counted, commits_are_counted_on_two_threads;

// quorum.cpp
script majority_down, minority_loses_replies, majority_loses_replies;

// optimistic.cpp
script conflict_is_detected, commit_without_read, one_commit_per_read, lost_reply_to_commit;

// conventions.cpp
script lost_reply_to_acquire, lost_reply_to_release, nothing_starts_after_deadline;
script deadlines_on_silent_server, setup_on_silent_server, unreachable_server, wipe_removes_locks;
script tries_once, close_frees, lost_connection_frees, outage_is_reported, leases_are_separate;
script close_frees_writer;

// A deadline that passes on a silent server.
inline constexpr duration soon = std::chrono::milliseconds{300};

// The grace for calls that are not meant to time out.
inline constexpr duration no_grace{};

// Checks a call by a built-in lock that got no reply: it must not claim to know the outcome.
void expect_unanswered(const call& c);

// Fails the case unless the party gets the lock in time. Zero is the usual tolerance.
task<void> expect_lock(party who, const char* finding, duration within = {}, std::uint32_t key = 0);

// Drops the next reply. Independent servers each drop their own.
void lose_replies(const party& victim);

}  // namespace lockmark::audit::cases
