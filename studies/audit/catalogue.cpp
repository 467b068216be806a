#include "studies/audit/catalogue.hpp"

#include <array>
#include <variant>

#include "studies/audit/cases/cases.hpp"

namespace lockmark::audit {
namespace {

// A skipped case gives the reason of the first of these that the lock lacks.
namespace need {
constexpr std::uint32_t optimistic = 1U << 0U;
constexpr std::uint32_t holder = 1U << 1U;
constexpr std::uint32_t built_in = 1U << 2U;
constexpr std::uint32_t quorum = 1U << 3U;
constexpr std::uint32_t read_write = 1U << 4U;
constexpr std::uint32_t several_holders = 1U << 5U;
constexpr std::uint32_t semaphore = 1U << 6U;
constexpr std::uint32_t limited = 1U << 7U;
constexpr std::uint32_t rival = 1U << 8U;
constexpr std::uint32_t watchdog = 1U << 9U;
constexpr std::uint32_t renewable = 1U << 10U;
constexpr std::uint32_t fixed_lease = 1U << 11U;
constexpr std::uint32_t session = 1U << 12U;
constexpr std::uint32_t expiry = 1U << 13U;
constexpr std::uint32_t crash_recovery = 1U << 14U;
constexpr std::uint32_t mortal_writer = 1U << 15U;
constexpr std::uint32_t fair = 1U << 16U;
constexpr std::uint32_t reentrant = 1U << 17U;
constexpr std::uint32_t flat = 1U << 18U;
constexpr std::uint32_t tokens = 1U << 19U;
constexpr std::uint32_t timeout = 1U << 20U;
constexpr std::uint32_t polling = 1U << 21U;
constexpr std::uint32_t cancel = 1U << 22U;
constexpr std::uint32_t proxy = 1U << 23U;
constexpr std::uint32_t own_server = 1U << 24U;
constexpr std::uint32_t cluster = 1U << 25U;
constexpr std::uint32_t waits = 1U << 26U;
constexpr std::uint32_t keeps = 1U << 27U;
constexpr std::uint32_t takeover = 1U << 28U;
constexpr std::uint32_t session_timeout = 1U << 29U;
constexpr std::uint32_t timeout_or_polling = 1U << 30U;
constexpr std::uint32_t tries = 1U << 31U;
constexpr std::uint32_t expiring = fixed_lease | rival | takeover;
constexpr std::uint32_t driver = built_in | proxy;
}  // namespace need

struct requirement {
  std::uint32_t bit;
  bool is_met;
  const char* otherwise;
};

std::vector<requirement> requirements_of(const subject& s) {
  const bool is_limited = most_holders(s) != 0;
  const bool is_pair = s.has_writer() || s.has_reader();
  const features of_writer = s.has_writer() ? s.writer.has : s.kind.has;
  const bool waits = s.has(feature::server_wait);
  return {
      {need::optimistic, s.has(feature::optimistic), "only for optimistic locks"},
      {need::holder, !s.has(feature::optimistic), "an optimistic lock has no holder"},
      {need::built_in, !s.is_external, "a convention for lockmark's own drivers"},
      {need::quorum, s.quorum, "only for locks on several independent servers"},
      {need::read_write, is_pair, "the lock has no shared mode"},
      {need::several_holders, s.has(feature::shared) || is_pair, "the lock has no shared mode"},
      {need::semaphore, s.has(feature::shared) && is_limited, "only for semaphores"},
      {need::limited, is_limited, "the lock admits any number of holders"},
      {need::rival, is_limited || is_pair, "the lock admits any number of holders"},
      {need::watchdog, s.renews_itself, "the lock has no watchdog"},
      {need::renewable, s.can_renew(), "the lock has no renew operation"},
      {need::fixed_lease, s.has_fixed_lease(),
       "the lock has no lease that expires while its holder runs"},
      {need::session, s.has(feature::session_bound), "the lock is not bound to a session"},
      {need::expiry, s.can_expire(), "the lock has no lease or session timeout"},
      {need::crash_recovery, s.can_expire() || s.has(feature::session_bound),
       "the lock has no lease or session, so a dead holder blocks it"},
      {need::mortal_writer,
       of_writer.has(feature::session_bound) || (of_writer.has(feature::lease) && !s.renews_itself),
       "the lock has no lease that expires while its holder runs"},
      {need::fair, s.has(feature::fair) && waits, "the lock is not fair"},
      {need::reentrant, s.has(feature::reentrant), "the lock is not reentrant"},
      {need::flat, !s.has(feature::reentrant) && !s.has(feature::shared),
       "only for exclusive locks that are not reentrant"},
      {need::tokens, s.has(feature::fencing_token), "the lock has no fencing tokens"},
      {need::timeout, s.is_external ? !s.client.has_no_timeout : waits,
       s.is_external ? "acquire has no timeout" : "acquire does not wait"},
      {need::tries, !s.cannot_try, no_try_lock},
      {need::polling, !waits, "only for locks that try once"},
      {need::cancel, s.client.can_cancel, "the client cannot cancel a call"},
      {need::proxy, !s.in_process, "there is no TCP connection for the proxy"},
      {need::own_server, s.restart_server != nullptr,
       "lockmark restarts only a single local: server"},
      {need::cluster, s.fail_over != nullptr, "lockmark fails over only a local: cluster"},
      {need::waits, waits, "acquire does not wait"},
      {need::keeps, s.can_keep(),
       "a holder cannot keep the lock beyond a lease or session timeout"},
      {need::takeover, !s.cannot_take_over, reason_against_takeover(s)},
      {need::timeout_or_polling, !s.client.has_no_timeout, "acquire has no timeout"},
      {need::session_timeout, s.has(feature::session_timeout), "the lock has no session timeout"},
  };
}

struct listed_case {
  const char* id;
  const char* title;
  std::uint32_t needs;
  std::variant<cases::planner*, cases::script*> play;
  length takes = length::brief;
  isolation apart = isolation::none;
};

// clang-format off
constexpr auto listed_cases = std::to_array<listed_case>({
    {"exclusion.two-processes", "clients in different processes exclude each other",
     need::limited, cases::exclusion_between_processes, length::brief, isolation::opening},
    {"exclusion.one-process", "clients in one process exclude each other",
     need::limited, cases::exclusion_within_a_process, length::brief, isolation::opening},
    {"exclusion.other-keys", "different keys do not block each other",
     0, cases::independent_keys, length::brief, isolation::basic},
    {"exclusion.key-isolation", "a call on one key does not affect another key",
     need::rival, cases::isolated_keys, length::lengthy, isolation::opening},
    {"exclusion.stress", "eight contending clients never overlap",
     0, cases::stress, length::brief, isolation::basic},
    {"release.by-stranger", "only the holder can release", need::rival, cases::release_by_stranger},
    {"release.after-takeover", "a late release fails and spares the next holder",
     need::expiring, cases::release_after_takeover},
    {"release.old-handle", "a late release spares the next holder in the same process",
     need::expiring | need::limited, cases::release_after_neighbor, length::slow},
    {"release.late-error", "a late release that meets an error spares the next holder",
     need::expiring | need::proxy, cases::late_release_fails, length::lengthy},
    {"lease.expires", "the lock is free after its lease, and not before",
     need::expiring, cases::lease_expires},
    {"lease.fraction", "the lease is not rounded down to whole seconds",
     need::expiring, cases::fractional_lease, length::lengthy},
    {"validity.after-wait", "a grant after a long wait is valid",
     need::expiring, cases::validity_after_wait},
    {"renew.keeps", "the holder still holds the lock after renewing",
     need::renewable | need::rival, cases::renewal_keeps_lock},
    {"renew.extends", "renewals keep the lock beyond its first lease",
     need::renewable | need::rival, cases::renewal_extends_lease},
    {"renew.expires", "a renewed lease still expires",
     need::renewable | need::expiring, cases::renewed_lease_expires},
    {"renew.by-stranger", "only the holder can renew", need::renewable, cases::renewal_by_stranger},
    {"renew.after-expiry", "a renewal after expiry reports the truth",
     need::renewable | need::expiring, cases::renewal_after_expiry},
    {"renew.after-takeover", "a late renewal fails and spares the next holder",
     need::renewable | need::expiring, cases::renewal_after_takeover},
    {"renew.old-handle", "a late renewal fails if the next holder is in the same process",
     need::renewable | need::expiring | need::limited, cases::renewal_after_neighbor, length::slow},
    {"renew.late-error", "a late renewal that meets an error spares the next holder",
     need::renewable | need::expiring | need::proxy, cases::late_renewal_fails, length::lengthy},
    {"renew.after-interruption", "a renewal fails if another client has held the lock meanwhile",
     need::renewable | need::expiring, cases::renewal_after_interruption, length::slow},
    {"watchdog.keeps", "the watchdog keeps the lock beyond its first lease",
     need::watchdog | need::rival, cases::watchdog_keeps_lock, length::slow},
    {"watchdog.stops", "the watchdog stops at the release",
     need::watchdog | need::proxy, cases::watchdog_stops, length::lengthy},
    {"watchdog.survives-failure", "the watchdog continues after a failed renewal",
     need::watchdog | need::rival | need::proxy, cases::watchdog_survives_failure, length::slow},
    {"watchdog.nested", "the watchdog continues after an inner release",
     need::watchdog | need::reentrant | need::rival,
     cases::watchdog_survives_inner_release, length::slow},
    {"watchdog.after-nested", "after a nested hold, the watchdog renews another thread's hold",
     need::watchdog | need::reentrant | need::rival,
     cases::watchdog_after_nested_hold, length::lengthy},
    {"watchdog.after-takeover", "the watchdog does not renew another client's lock",
     need::watchdog | need::rival | need::proxy | need::takeover,
     cases::watchdog_after_takeover, length::slow},
    {"watchdog.neighbor", "calls by another client in the process do not stop the watchdog",
     need::watchdog | need::rival, cases::watchdog_survives_neighbor, length::lengthy},
    {"watchdog.after-outage", "the watchdog renews a new hold after a long outage",
     need::watchdog | need::rival | need::proxy | need::takeover,
     cases::watchdog_after_outage, length::lengthy},
    {"watchdog.overlaps-release", "a renewal that overlaps the release does no harm",
     need::watchdog | need::rival | need::proxy, cases::watchdog_overlaps_release, length::lengthy},
    {"waiter.woken", "a lone waiter gets the released lock", need::rival, cases::waiter_is_woken},
    {"waiter.queue", "a waiter that times out does not affect the others",
     need::timeout | need::rival, cases::queue_survives_timeout},
    {"waiter.order", "waiters are served in the order of their arrival",
     need::fair | need::limited, cases::waiters_in_order},
    {"waiter.cancelled", "a cancelled waiter returns and leaves nothing behind",
     need::cancel | need::waits | need::rival, cases::cancel_leaves_nothing},
    {"waiter.competes", "a waiter that loses to another waiter keeps waiting",
     need::waits | need::rival, cases::waiters_compete, length::lengthy},
    {"waiter.neighbors", "waiters in one process are served in turn",
     need::waits | need::rival, cases::neighbors_compete, length::lengthy},
    {"waiter.long", "a waiter is served after waiting for several leases",
     need::waits | need::keeps | need::rival, cases::waiter_outlasts_leases, length::lengthy},
    {"timeout.kept", "acquire returns at its timeout",
     need::timeout | need::rival, cases::timeout_is_kept},
    {"timeout.leaves-nothing", "an acquire that timed out leaves nothing behind",
     need::timeout | need::rival, cases::timeout_leaves_nothing},
    {"timeout.shortest", "an acquire with a timeout of 1 ms returns and leaves nothing behind",
     need::timeout | need::rival, cases::shortest_timeout, length::lengthy},
    {"try.free", "an acquire with no wait gets a free lock, on a new key and on a used one",
     need::tries | need::rival, cases::try_gets_free_lock, length::slow},
    {"try.leaves-nothing", "an acquire with no wait is refused and leaves nothing behind",
     need::tries | need::rival, cases::try_leaves_nothing},
    {"try.one-process", "an acquire with no wait respects other clients in its process",
     need::tries | need::rival, cases::try_beside_neighbor, length::lengthy},
    {"try.polls", "repeated acquires with no wait get the lock of a dead holder",
     need::tries | need::rival | need::expiry | need::takeover | need::proxy,
     cases::tries_outlast_holder, length::lengthy},
    {"try.lease", "a lock that was taken with no wait has its whole lease, and expires",
     need::tries | need::rival | need::expiry | need::takeover, cases::try_has_lease,
     length::lengthy},
    {"reentrancy.nested", "a nested lock is held until its last release",
     need::reentrant | need::rival, cases::nested_acquires},
    {"reentrancy.acquire-resent", "an inner acquire whose reply is lost counts once",
     need::reentrant | need::rival | need::proxy, cases::inner_acquire_loses_reply,
     length::lengthy},
    {"reentrancy.release-resent", "an inner release whose reply is lost counts once",
     need::reentrant | need::rival | need::proxy, cases::inner_release_loses_reply,
     length::lengthy},
    {"tokens.increase", "each fencing token is greater than the last",
     need::tokens, cases::tokens_increase},
    {"tokens.after-idle", "tokens still increase after the lock was unused for a while",
     need::tokens | need::expiry, cases::tokens_after_idle_time, length::lengthy},
    {"holder.killed", "a waiter gets the lock of a holder that died",
     need::crash_recovery | need::rival | need::proxy, cases::holder_killed, length::slow},
    {"holder.killed-during-wait", "all waiters are served after their holder has died",
     need::crash_recovery | need::waits | need::rival | need::proxy | need::takeover,
     cases::holder_killed_during_wait, length::lengthy},
    {"holder.paused", "a paused holder cannot harm the next holder",
     need::expiry | need::rival | need::proxy | need::takeover,
     cases::holder_paused, length::slow},
    {"session.expires", "the client works again after its session has expired",
     need::session_timeout | need::rival | need::proxy | need::takeover,
     cases::session_expires, length::lengthy},
    {"latency.hold", "a hold survives steady latency over five leases",
     need::expiry | need::rival | need::proxy, cases::slow_network, length::lengthy},
    {"shared.together", "several clients hold the lock together",
     need::several_holders, cases::holders_share},
    {"shared.permits", "a semaphore admits exactly its number of permits",
     need::semaphore, cases::holders_are_limited},
    {"shared.readers-block-writer", "readers keep a writer out",
     need::read_write, cases::readers_keep_writer_out},
    {"shared.writer-blocks-readers", "a writer keeps everybody out",
     need::read_write, cases::writer_keeps_readers_out},
    {"shared.readers-woken", "all waiting readers enter after the writer",
     need::read_write, cases::readers_after_writer},
    {"shared.writer-lost", "readers enter after a writer is lost",
     need::read_write | need::mortal_writer | need::takeover, cases::readers_after_lost_writer},
    {"shared.reader-lease", "the end of one reader's lease does not end another's",
     need::read_write | need::fixed_lease, cases::reader_outlives_other_reader},
    {"shared.reader-keeps", "a reader keeps the lock beyond its first lease",
     need::read_write | need::keeps, cases::reader_outlasts_leases, length::lengthy},
    {"shared.reader-paused", "a waiting reader survives a pause that outlasts its lease or session",
     need::read_write | need::expiry | need::waits | need::proxy | need::takeover,
     cases::waiting_reader_paused, length::lengthy},
    {"shared.queue", "readers and writers that wait together are all served",
     need::read_write, cases::readers_and_writers_queue, length::slow},
    {"shared.writer-times-out", "a writer that times out no longer keeps readers out",
     need::read_write | need::timeout, cases::writer_times_out, length::slow},
    {"shared.stress", "contending readers and writers never overlap",
     need::read_write, cases::read_write_stress},
    {"recovery.reconnect", "the client works again after it lost its connections",
     need::rival | need::proxy, cases::reconnects},
    {"recovery.server-restart", "the client works again after the server restarts",
     need::rival | need::proxy | need::own_server, cases::recovers_after_restart,
     length::brief, isolation::last},
    {"recovery.failover", "the client works again after the primary or leader is replaced",
     need::rival | need::proxy | need::cluster, cases::recovers_after_failover,
     length::lengthy, isolation::last},
    {"leak.cycles", "cycles on one key leak no connections or server state",
     need::proxy, cases::cycles_leak_nothing, length::lengthy, isolation::first},
    {"leak.refusals", "refused acquires leak no connections or server state",
     need::rival | need::proxy | need::timeout_or_polling, cases::refusals_leak_nothing,
     length::lengthy, isolation::first},
    {"leak.waits", "waiting for the lock leaks no connections or server state",
     need::waits | need::rival | need::proxy, cases::waits_leak_nothing,
     length::lengthy, isolation::first},
    {"leak.keys", "counts what stays behind for each new key",
     need::proxy, cases::keys_leak_nothing, length::lengthy, isolation::first},
    {"quorum.minority-down", "the lock works without a minority of its servers",
     need::quorum | need::proxy, cases::minority_down},
    {"quorum.majority-down", "nothing is granted without a majority",
     need::quorum | need::driver, cases::majority_down},
    {"quorum.minority-silent", "lost replies of a minority change nothing",
     need::quorum | need::driver, cases::minority_loses_replies},
    {"quorum.majority-silent", "lost replies of a majority are not a grant",
     need::quorum | need::driver, cases::majority_loses_replies},
    {"optimistic.conflict", "a concurrent commit is detected",
     need::optimistic, cases::conflict_is_detected},
    {"optimistic.no-read", "a commit needs a read", need::optimistic, cases::commit_without_read},
    {"optimistic.one-commit", "a read allows one commit",
     need::optimistic, cases::one_commit_per_read},
    {"optimistic.stress", "no update is lost under contention",
     need::optimistic, cases::commits_are_counted},
    {"optimistic.threads", "no update is lost between two threads",
     need::optimistic, cases::commits_are_counted_on_two_threads},
    {"optimistic.lost-reply", "a commit without a reply is in doubt",
     need::optimistic | need::proxy, cases::lost_reply_to_commit},
    {"driver.threads", "sessions on two threads never overlap",
     need::built_in, cases::stress_on_two_threads},
    {"driver.shared-threads", "readers and writers on two threads never overlap",
     need::built_in | need::read_write, cases::read_write_stress_on_two_threads},
    {"driver.release-free", "releasing a free lock is refused",
     need::built_in, cases::release_of_free_key},
    {"driver.release-expired", "releasing an expired lock is refused",
     need::built_in | need::fixed_lease, cases::release_after_expiry},
    {"driver.not-reentrant", "the holder cannot acquire the lock again",
     need::built_in | need::flat, cases::no_nested_acquires},
    {"driver.tries-once", "a polling lock returns at once",
     need::built_in | need::polling | need::rival, cases::tries_once},
    {"driver.close", "closing a session frees its locks",
     need::built_in | need::session | need::rival, cases::close_frees},
    {"driver.close-writer", "closing a writer's session lets readers in",
     need::built_in | need::session | need::read_write, cases::close_frees_writer},
    {"driver.wipe", "clean-up removes held locks",
     need::built_in, cases::wipe_removes_locks, length::brief, isolation::own_run},
    {"driver.acquire-in-doubt", "an acquire without a reply is in doubt",
     need::driver | need::rival, cases::lost_reply_to_acquire},
    {"driver.release-in-doubt", "a release without a reply is in doubt",
     need::driver | need::rival, cases::lost_reply_to_release},
    {"driver.session-lost", "a lost session is reported and frees its locks",
     need::driver | need::session | need::rival, cases::lost_connection_frees},
    {"driver.outage", "an outage and the reconnect after it are reported",
     need::driver, cases::outage_is_reported},
    {"driver.reader-lease", "a reader with a short lease does not shorten another's",
     need::built_in | need::read_write | need::fixed_lease, cases::leases_are_separate},
    {"driver.late-start", "nothing starts after the deadline",
     need::driver | need::rival, cases::nothing_starts_after_deadline},
    {"driver.silent-calls", "calls to a silent server end by their deadlines",
     need::driver, cases::deadlines_on_silent_server},
    {"driver.silent-setup", "setup on a silent server ends with an error",
     need::driver, cases::setup_on_silent_server, length::brief, isolation::own_run},
    {"driver.unreachable", "an error names the server but not the password",
     need::driver, cases::unreachable_server},
});
// clang-format on

// A sequence is planned when it is played, so that it has the times of that attempt.
stage::script script_of(const listed_case& listed) {
  if (auto* const* script = std::get_if<cases::script*>(&listed.play)) return *script;
  return [plan = std::get<cases::planner*>(listed.play)](stage& s) {
    return play_sequence(s, plan(s.about()));
  };
}

}  // namespace

std::vector<audit_case> scripted_cases(const subject& s) {
  const std::vector<requirement> requirements = requirements_of(s);
  std::vector<audit_case> all;
  for (const listed_case& listed : listed_cases) {
    const std::string_view id = listed.id;
    const bool suits_optimistic = (listed.needs & need::optimistic) != 0 ||
                                  id.starts_with("driver.silent") || id == "driver.unreachable";
    const std::uint32_t needs = listed.needs | (suits_optimistic ? 0 : need::holder);
    const auto unmet = std::ranges::find_if(
        requirements, [needs](const requirement& r) { return (needs & r.bit) != 0 && !r.is_met; });
    // A client that declares no timeout does not promise a try.
    const bool lacks_try =
        unmet != requirements.end() && unmet->bit == need::tries && !s.client.has_no_timeout;
    all.push_back({.id = listed.id,
                   .title = listed.title,
                   .play = script_of(listed),
                   .skip_reason = unmet == requirements.end() ? "" : unmet->otherwise,
                   .needs = listed.apart,
                   .takes = listed.takes,
                   .unmet_premise = std::string(lacks_try ? premise::tries : ""),
                   .is_scripted = true});
  }
  return all;
}

}  // namespace lockmark::audit
