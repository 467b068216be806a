// One lock owner in a case, and its calls.
//
// Every call runs in the background, so that a library that hangs cannot hang the audit.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "harness/audit/bench.hpp"
#include "harness/audit/trace.hpp"

namespace lockmark::audit {

class stage;

enum class operation : std::uint8_t { acquire, renew, release };

struct call {
  explicit call(loop& l) : began(l.now()), has_returned(l) {}

  bool is_running() const { return !ending && crash.empty(); }
  bool succeeded() const { return ending && ending->done(); }
  bool is_in_doubt() const { return ending && ending->in_doubt(); }
  bool was_refused() const { return ending && ending->refused(); }
  bool was_refused(refusal why) const { return ending && ending->refused(why); }
  // The library returned success, and it is a library that can tell.
  bool reported_success() const { return succeeded() && details.confirmed; }
  grant granted() const { return ending && ending->done() ? ending->value() : grant{}; }
  // "granted", "refused (busy)" or "error: ...", for traces and messages.
  std::string text() const;

  operation what = operation::acquire;
  std::uint32_t key = 0;
  time_point began;
  time_point ended{};
  std::optional<outcome<grant>> ending;
  reply_details details;
  std::string crash;  // the driver's exception, if the adapter died
  wait_queue has_returned;
};
using call_ptr = std::shared_ptr<call>;

// The state of a party. Calls that outlive their case keep it alive.
struct seat {
  borrowed_client place;
  std::string name;  // in traces
  duration lease{};
  bool is_reader = false;
  call_ptr last_call{};
  bool is_waiting = false;  // last_call is an acquire whose result the case has not seen yet
  std::map<std::uint32_t, int> holds{};  // by key
};

// Keys are numbered from 0 within each case.
class party {
 public:
  party(stage& on, std::shared_ptr<seat> state) : on_(&on), seat_(std::move(state)) {}

  stage& on() const { return *on_; }
  const std::string& name() const { return seat_->name; }
  actor& process() const { return *seat_->place.in; }
  message_proxy& network() const { return *process().proxy; }
  duration lease() const { return seat_->lease; }
  // REQUIRES: a built-in lock. An external client has one lease for all its calls.
  void set_lease(duration lease) const { seat_->lease = lease; }
  const call& last_call() const { return *seat_->last_call; }
  // An acquire by tries_for() has not returned yet, or has returned unseen.
  bool is_waiting() const { return seat_->is_waiting; }
  bool has_unseen_grant() const { return is_waiting() && last_call().succeeded(); }
  // Another owner in the same session. REQUIRES: the party joined with enough clients.
  party other_client(std::uint32_t number) const;

  // `grace` is how long after `wait` the client still accepts a reply from the server.
  call_ptr start(operation what, duration wait, duration grace, std::uint32_t key = 0) const;
  // Returns false if the call is still running after `within`.
  task<bool> finish(call_ptr running, duration within) const;
  // Both together. A call that hangs makes the case inconclusive.
  task<call_ptr> make_call(operation what, duration wait, duration grace,
                           std::uint32_t key = 0) const;
  task<call_ptr> renew() const;
  task<call_ptr> release(std::uint32_t key = 0) const;

  // Tries to acquire until `within` has passed, with this `wait` in each call. Continues to wait
  // for an earlier acquire that has not returned.
  task<bool> tries_for(duration within, duration wait, std::uint32_t key = 0) const;
  task<bool> gets_lock_within(duration within, std::uint32_t key = 0) const;
  // One short attempt.
  task<bool> is_admitted(std::uint32_t key = 0) const;

  // Steps that set a case up. If they do not work, the case is inconclusive.
  task<grant> take(std::uint32_t key = 0) const;
  task<void> give_up(std::uint32_t key = 0) const;

  // Steps that fail the case with `finding`.
  task<void> must_get_lock(const char* finding, std::uint32_t key = 0) const;
  task<void> must_be_kept_out(const char* finding = "two clients hold the lock at the same time",
                              std::uint32_t key = 0) const;

  // Releases a lock that the party may hold, until the server gives a definite reply.
  task<call_ptr> settle() const;

  // Ends the session in an orderly way.
  task<void> close() const;

  // A built-in lock has no process, so its connections are cut or stalled instead.
  void kill() const;
  void pause() const;
  void resume() const;
  // REQUIRES: declared_client::can_cancel.
  void cancel() const;

 private:
  stage* on_;
  std::shared_ptr<seat> seat_;
};

}  // namespace lockmark::audit
