// A case as data: its clients, a list of steps and a list of faults.
//
// A step says what a client does, never what must come of it. Any list of steps is valid, because a
// step that makes no sense at its time, such as a release without a hold, is left out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {

enum class action : std::uint8_t {
  take,           // acquires, and waits as long as a correct lock could make it wait
  probe,          // one short attempt if the lock is taken, otherwise the same as `take`
  try_once,       // one acquire with a wait of zero; the same as `probe` if subject::cannot_try
  guard,          // tries to get in for `span`, or while another client is entitled to the lock
  wait,           // starts an acquire with the timeout `span`
  visit,          // starts an acquire, and releases `span` after the grant
  churn,          // the same, several times in a row
  finish,         // waits for what the client has started
  nest,           // acquires again while it holds a reentrant lock
  retake,         // acquires again without releasing
  reacquire,      // the same, but only if its release has failed or another client has taken over
  renew,          // once; with a watchdog, it does nothing
  keep,           // renews in the background until the release
  release,        // one level, and repeats the call if it fails
  leave,          // all levels
  release_again,  // with the handle that it has already released
  renew_again,    // the same
  cancel,         // the acquire that it has started
  close,          // its session
  sleep,          // for `span`
  outlast,        // sleeps until a silent client would have lost its lock
  count,          // its connections and the server's state
  recount,        // the same after everything has expired, if the counts grew
  stop_if_flat,   // ends the sequence, unless the number of connections keeps growing
};

struct step {
  action what = action::sleep;
  std::uint8_t client = 0;
  std::uint8_t key = 0;  // for acquires; the other calls are for the key that the client holds
  duration span{};       // zero: the usual one for the action

  bool operator==(const step&) const = default;
};

enum class fault_kind : std::uint8_t {
  lost_request,
  lost_reply,
  late_reply,     // until after the client's timeout
  slow_reply,     // within common timeouts
  delayed_reply,  // until after the lease or the session timeout
  reset,
  close,        // in an orderly way, instead of the reply
  early_close,  // the same, before the request arrives
  kill,
  pause,
  cancel,
  race,        // the request is held back while other steps run
  cache_miss,  // the same, and then the server has forgotten the request's script, if it has one
  held_reply,  // the reply is held back while other steps run
  error_reply,
  outage,
  latency,
  minority_outage,
  restart,
  failover,
};

// A request that a repetition of an operation can recognize.
struct request_point {
  std::string name{};  // see wire_message::name; empty matches any request
  std::uint32_t occurrence = 1;

  bool operator==(const request_point&) const = default;
};

// The steps of two faults must not overlap.
struct fault {
  fault_kind what = fault_kind::reset;
  std::uint8_t client = 0;
  std::size_t from = 0;   // the first step that it affects
  std::size_t until = 0;  // it ends before this step
  // It strikes at this request, counted from the step `from`. Otherwise it strikes before the step.
  std::optional<request_point> at{};
  bool is_brief = false;     // it lasts only as long as its steps, although outlasts_lease(what)
  std::uint8_t strikes = 1;  // at consecutive requests; more than one only if can_repeat(what)
  std::uint8_t error = 0;    // of an error reply, as an index into errors_of()

  bool operator==(const fault&) const = default;
};

struct cast_member {
  side uses = side::own;
  std::uint8_t process = 0;     // its clients use the same side, unless subject::can_mix_modes()
  bool has_long_lease = false;  // whatever the pace; REQUIRES: subject::can_mix_leases

  bool operator==(const cast_member&) const = default;
};

struct sequence {
  pace timing = pace::lasting;
  std::vector<cast_member> cast{};
  std::vector<step> steps{};
  std::vector<fault> faults{};
  bool fills_semaphore = true;        // other clients take all permits but one
  bool must_replace_session = false;  // see lock_contract
  bool compares_keys = false;         // the same
  bool needs_its_faults = true;       // false: the steps go on after a fault that did not strike

  bool operator==(const sequence&) const = default;
};

// Whether the fault lasts until the lease or session has ended.
constexpr bool outlasts_lease(fault_kind what) {
  return what == fault_kind::delayed_reply || what == fault_kind::pause ||
         what == fault_kind::outage;
}

// Whether the fault is over at once, so that it can strike the next request too.
constexpr bool can_repeat(fault_kind what) {
  return what == fault_kind::lost_reply || what == fault_kind::reset || what == fault_kind::close ||
         what == fault_kind::early_close || what == fault_kind::error_reply ||
         what == fault_kind::cancel;
}

// Whether the step starts to acquire a key that the client does not hold.
constexpr bool is_acquiring(action what) {
  return what == action::take || what == action::probe || what == action::try_once ||
         what == action::guard || what == action::wait || what == action::visit ||
         what == action::churn;
}

inline constexpr const char* no_try_lock = "a wait of zero does not work as a try-lock";
inline constexpr const char* unknown_protocol = "an error reply requires a known protocol";

// Why the fault does not apply to the lock; empty if it does.
std::string reason_against(const subject& s, fault_kind what);

// Joins the clients and performs the steps. It stops early if judgement::ends_case().
task<void> play_sequence(stage& s, sequence planned);

}  // namespace lockmark::audit
