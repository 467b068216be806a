// One lock owner in a case. Its calls and faults go into the history and the trace.
//
// Every call runs in the background, so that a library that hangs cannot hang the audit.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "studies/audit/stage/bench.hpp"
#include "studies/audit/stage/recorder.hpp"

namespace lockmark::audit {

class stage;

struct call {
  explicit call(loop& l) : has_returned(l) {}

  bool is_running() const { return !ending && crash.empty(); }
  bool succeeded() const { return ending && ending->done(); }
  bool is_in_doubt() const { return ending && ending->in_doubt(); }
  bool was_refused() const { return ending && ending->refused(); }
  bool was_refused(refusal why) const { return ending && ending->refused(why); }
  grant granted() const { return ending && ending->done() ? ending->value() : grant{}; }
  // "granted", "refused (busy)" or "error: ...", for traces and messages.
  std::string text() const;

  call_record record;
  std::optional<outcome<grant>> ending;
  reply_details details;
  std::string crash;  // the driver's exception, if the adapter died
  wait_queue has_returned;
};
using call_ptr = std::shared_ptr<call>;

// The state of a party. Calls that outlive their case keep it alive.
struct seat {
  borrowed_client place;
  std::string name;           // in traces
  std::uint32_t number = 0;   // in the history
  std::uint32_t process = 0;  // the same
  duration lease{};
  bool is_reader = false;  // its requests ask for the shared mode
  bool is_shared = false;  // others may hold the lock beside it
  call_ptr last_call{};
  std::map<std::uint32_t, int> holds{};  // the number of releases that it owes, by key
};

// Keys are numbered from 0 within each case.
class party {
 public:
  party(stage& on, std::shared_ptr<seat> state) : on_(&on), seat_(std::move(state)) {}

  stage& on() const { return *on_; }
  const seat& state() const { return *seat_; }
  const std::string& name() const { return seat_->name; }
  actor& process() const { return *seat_->place.in; }
  message_proxy& network() const { return *process().proxy; }
  duration lease() const { return seat_->lease; }
  // REQUIRES: a built-in lock. An external client has one lease for all its calls.
  void set_lease(duration lease) const { seat_->lease = lease; }
  // REQUIRES: subject::can_mix_modes().
  void set_reader(bool reads) const { seat_->is_reader = seat_->is_shared = reads; }
  // REQUIRES: it has made a call.
  const call& last_call() const { return *seat_->last_call; }
  bool is_busy() const { return seat_->last_call && seat_->last_call->is_running(); }
  // A key that it has yet to release.
  std::optional<std::uint32_t> held_key() const;
  // It no longer tries to release the key.
  void forget(std::uint32_t key) const { seat_->holds.erase(key); }
  // Another owner in the same session. REQUIRES: the party joined with enough clients.
  party other_client(std::uint32_t number) const;
  // The record of an acquire that would start now.
  call_record next_acquire(std::uint32_t key) const;

  // `grace` is how long after `wait` the client still accepts a reply from the server.
  call_ptr start(operation what, duration wait, duration grace, std::uint32_t key = 0) const;
  // Returns false if the call is still running after `within`.
  task<bool> finish(call_ptr running, duration within) const;
  // Both together. A call that hangs makes the case inconclusive.
  task<call_ptr> make_call(operation what, duration wait, duration grace,
                           std::uint32_t key = 0) const;
  task<call_ptr> release(std::uint32_t key = 0) const;
  // Tries to acquire until `within` has passed, with this `wait` in each call. The last call may
  // still be running afterwards.
  task<bool> tries_for(duration within, duration wait, std::uint32_t key = 0) const;
  // These two set a case up. If they do not work, the case is inconclusive.
  task<grant> take(std::uint32_t key = 0) const;
  task<void> give_up(std::uint32_t key = 0) const;

  // Releases a lock that the party may hold, until the server gives a definite reply.
  task<call_ptr> settle() const;

  // Ends the session in an orderly way.
  task<void> close() const;

  // Sets the mode of all its connections, or of those to the first `servers` servers.
  void set_network(proxy_mode mode, std::optional<std::size_t> servers = {}) const;
  // A built-in lock has no process, so its connections are cut or stalled instead.
  void kill() const;
  void pause() const;
  // Ends a pause and every mode of the network.
  void resume() const;
  // REQUIRES: declared_client::can_cancel.
  void cancel() const;

 private:
  stage* on_;
  std::shared_ptr<seat> seat_;
};

reply reply_of(const outcome<grant>& ending);
// Calls acquire, renew or release.
task<outcome<grant>> call_session(session& s, operation what, request r);

}  // namespace lockmark::audit
