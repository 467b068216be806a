// etcd/lock_service: the lock that an etcd server implements itself, by its service v3lock: Lock
// waits until the client has the key, Unlock deletes it. The server does what etcd/mutex does, and
// the client keeps its lease alive.
//
// The token is the store's revision when the lock was granted, as Lock's answer has it. Between two
// grants there is the deletion of the first one's key, so it grows.
//
// An attempt that is given up takes its lease with it. The server would delete the key by itself
// when the call is cancelled, but some time later, and by its name: by then it could be the key of
// the client's next attempt.
//
// A server before 3.5 also grants to a client whose lease has ended while it waited
// (github.com/etcd-io/etcd/issues/11456). lock_session refuses such a grant.
#include <fmt/format.h>

#include <algorithm>

#include "drivers/etcd/etcd.hpp"
#include "drivers/etcd/inspection/member_monitor.hpp"
#include "drivers/etcd/locks/driver.hpp"

namespace lockmark::etcd {
namespace {

constexpr duration token_check_interval = std::chrono::milliseconds{250};

class service_session final : public lock_session {
 public:
  using lock_session::lock_session;

 private:
  task<void> inspect_server(time_point deadline) override {
    channel::exchange status{etcd()};
    if (!etcd().has_jwt() || !status.begin(status_path, "")) co_return;
    const bool in_time = co_await status.ended_by(optional_deadline(loop_.now(), deadline));
    if (!in_time) co_return;
    if (const auto member = read_status(status.raw().body)) {
      jwt_defect_ = lock_service_jwt_defect(member->version).value_or("");
    }
  }

  // Waits for a Lock call on a server with the JWT defect. Ends the run if the call may be caught
  // in the server's busy loop, which lasts until its waiters are cancelled.
  task<bool> wait_while_token_lasts(channel::exchange& lock, std::string key, time_point deadline) {
    while (true) {
      const bool ended =
          co_await lock.ended_by(std::min(deadline, loop_.now() + token_check_interval));
      if (ended) co_return true;
      co_await etcd().call(range_path, get_request(key), deadline);
      if (etcd().token_was_replaced()) throw no_server(jwt_defect_);
      if (loop_.now() >= deadline) co_return false;
    }
  }

  // Lock has no timeout of its own, and is silent while it waits. A call whose deadline leaves no
  // time for a write is canceled only if another client is ahead, so that a try gets a free lock.
  task<bool> wait_unless_queued(channel::exchange& lock, request r, hold mine, call_limits until) {
    const time_point end = until.reply_by(loop_.now());
    while (true) {
      const time_point check_at =
          std::max(until.wait_until(), loop_.now() + mine.under->grant_latency);
      const bool ended = co_await lock.ended_by(std::min(end, check_at));
      if (ended || loop_.now() >= end) co_return ended;
      const answer said =
          co_await etcd().call(range_path, first_created_request(key_of(r) + '/'), until);
      if (!said.ok()) co_return false;
      const found first = etcd().believed(read_found(said.body), range_path);
      if (!first.key.empty() && first.key != mine.key) co_return false;
    }
  }

  task<bool> wait_for_reply(channel::exchange& lock, const request& r, const hold& mine,
                            call_limits until) {
    const bool is_try = until.wait_until() < loop_.now() + 2 * mine.under->grant_latency;
    if (is_try) return wait_unless_queued(lock, r, mine, until);
    if (jwt_defect_.empty()) return lock.ended_by(until.wait_until());
    return wait_while_token_lasts(lock, mine.key, until.wait_until());
  }

  task<outcome<grant>> take(request r, call_limits until, hold& mine) override {
    mine.key = fmt::format("{}/{:x}", key_of(r), mine.under->id);
    bool may_be_queued = false;
    backoff delays{std::chrono::milliseconds{2}, std::chrono::milliseconds{50}};
    for (bool is_retry = false;; is_retry = true) {
      if (!etcd().connected()) co_await etcd().connected_by(until.wait_until());
      if (!etcd().connected() || (is_retry && loop_.now() >= until.wait_until())) break;
      channel::exchange lock{etcd()};
      if (!lock.begin(lock_path, lock_request(key_of(r), mine.under->id))) continue;
      const bool in_time = co_await wait_for_reply(lock, r, mine, until);
      if (!in_time) co_return co_await give_up_lease(r, mine, too_late(), until);
      const answer said = lock.result();
      // The server can fail in the middle of the wait and leave the key in the queue. Another call
      // with the same lease takes that key over.
      const bool interrupted =
          said.what == trouble::token_ended || said.what == trouble::watch_lost;
      if (!interrupted && said.ended != answer::ending::unsent) co_return outcome_of(said, mine);
      may_be_queued = may_be_queued || interrupted;
      // The expired token may be another client's, because the server's waiters share one watch
      // stream. A read logs in again only if it is ours.
      if (said.what == trouble::token_ended) {
        co_await etcd().call(range_path, get_request(mine.key), until);
      }
      co_await loop_.sleep_until(std::min(until.wait_until(), loop_.now() + delays.next()));
    }
    if (may_be_queued) co_return co_await give_up_lease(r, mine, too_late(), until);
    co_return refusal::unavailable;
  }

  outcome<grant> outcome_of(const answer& said, hold& mine) const {
    if (said.what == trouble::lease_gone) return refusal::not_owner;
    // Of other errors nobody knows whether they came before or after the key was created.
    if (!said.ok()) return doubt_of(said);
    const locked granted = etcd().believed(read_locked(said.body), lock_path);
    mine.key = granted.key;
    return grant{static_cast<std::uint64_t>(granted.at)};
  }

  // The server does not say whether the key was there.
  task<outcome<nothing>> give_back(hold mine, call_limits until) override {
    const answer said = co_await etcd().call(unlock_path, unlock_request(mine.key), until);
    if (said.ok()) co_return nothing{};
    if (said.refused()) co_return doubt::connection_lost;
    co_return doubt_of(said);
  }

  std::string jwt_defect_;  // empty if the server is not affected
};

}  // namespace

lock_kind lock_service() {
  return {
      .name = "etcd/lock_service",
      .summary =
          "etcd's lock service, which queues waiters on the server and replies when the lock is "
          "granted",
      .has = feature::fencing_token | feature::session_bound | feature::session_timeout |
             feature::server_wait | feature::fair,
      .promises = safety::session,
      .topologies = all_topologies,
      .algorithm = "etcd's v3lock service, Lock and Unlock",
      .cost = {2, 2},
      .options = {},
      .make = make_driver_of<service_session, waiting::in_a_call>,
  };
}

}  // namespace lockmark::etcd
