// The checker's groups of rules. Each adds what it finds to a judgement.
#pragma once

#include <vector>

#include "studies/audit/model/checker.hpp"
#include "studies/audit/model/claims.hpp"
#include "studies/audit/model/holds.hpp"

namespace lockmark::audit {

struct evidence {
  const lock_contract& lock;
  const history& h;
  std::vector<hold> holds;
};

// One client's uninterrupted attempts to acquire one key.
struct pursuit {
  const call_record* first;
  const call_record* last;
};

// Findings that one bug can give with and without a fault. See without_fault().
inline constexpr const char* release_leaves_lock =
    "release reports success but leaves the lock taken";
inline constexpr const char* acquire_counts_twice =
    "after this acquire, one release leaves the lock taken";
inline constexpr const char* idle_watchdog = "the watchdog lets the lease of a held lock expire";
inline constexpr const char* idle_watchdog_after_fault =
    "after a fault, the watchdog does not renew the next hold";
inline constexpr const char* idle_watchdog_after_nested_hold =
    "after a nested hold, another thread of the process loses its lock at the end of its lease";
inline constexpr const char* idle_watchdog_on_slow_network =
    "the watchdog loses the lock on a slow network";
inline constexpr const char* idle_watchdog_after_failure =
    "the watchdog loses the lock after one failed renewal";

// exclusion_rules.cpp
void check_exclusion(const evidence& e, judgement& found);
void check_tokens(const evidence& e, judgement& found);
// Whether the hold has outlasted its first lease, so that only the watchdog can have kept it.
bool depends_on_watchdog(const lock_contract& lock, const hold& held, time_point at);
// A clue if the call's wrong result may belong to an earlier request whose reply was late.
std::string late_reply_clue(const history& h, const call_record& c);

// limit_rules.cpp. `stale` believes that it holds the lock at `at`, but can have lost it.
void judge_stale_hold(const evidence& e, const hold& stale, const hold& other, time_point at,
                      judgement& found);
// Judges a client that is kept out by another's failed or stalled call.
void judge_blocking(const evidence& e, const std::vector<claim>& claims, const pursuit& p,
                    judgement& found);
inline constexpr const char* stalled_call = "a stalled call blocks other clients";

// result_rules.cpp
void check_results(const evidence& e, judgement& found);
void check_notices(const evidence& e, judgement& found);
void check_conventions(const evidence& e, judgement& found);

// error_rules.cpp. `held` is the caller's latest hold of the key, if any.
void judge_error(const evidence& e, const call_record& c, const hold* held, judgement& found);
void check_crashes(const evidence& e, judgement& found);

// refusal_rules.cpp: the first refusal that no correct lock would have given, without a finding.
// Its witness is the refused call.
std::optional<violation> find_wrong_refusal(const evidence& e, const std::vector<claim>& claims);

// blame.cpp
void blame_other_key(const evidence& e, judgement& found);
// `p` was not served by `due`, although a correct lock would have been free since `free_since`.
violation explain_wait(const evidence& e, const pursuit& p, time_point free_since, time_point due);
// Adds the finding to a result of find_wrong_refusal().
violation explain_refusal(const evidence& e, violation v);
inline constexpr const char* instant_refusal = "acquire is refused at once";

// progress_rules.cpp
void check_waiters(const evidence& e, judgement& found);
void check_timeouts(const evidence& e, judgement& found);
void check_early_refusals(const evidence& e, judgement& found);
void note_overrun(const evidence& e, judgement& found);
void check_order(const evidence& e, judgement& found);

// resource_rules.cpp
void check_watchdog(const evidence& e, judgement& found);
void check_leaks(const evidence& e, judgement& found);

// Whether any count has grown with every round so far.
bool keeps_growing(const history& h);
// Whether the number of connections has grown with every round, and stayed high afterwards.
bool keeps_connecting(const history& h);

std::string in_milliseconds(duration d);

// Whether the fault only held back a message of the watchdog, and the call did not wait for it.
bool is_overtaken(const evidence& e, const fault_record& f, const call_record& c);

}  // namespace lockmark::audit
