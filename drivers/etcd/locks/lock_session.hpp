// One instance's session: its connection, a lease for each of its clients, and what they hold. The
// base of every lock's session.
//
// A lease for each client, and not one for the instance: a key's name ends in its lease, so that
// the second client of one lease would find "its own" key, and be granted what the first one holds.
//
// What is left in doubt is taken back with its lease: the client gets another one, and the old one
// is revoked as soon as nothing else is held under it. Guarantee: never two holders, as long as no
// holder outlives its lease. alive() tells a holder that it may have; the token tells everybody
// else.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/etcd/connection/channel.hpp"
#include "drivers/etcd/connection/leases.hpp"
#include "drivers/etcd/connection/watches.hpp"

namespace lockmark::etcd {

// What a driver hands to each session that it opens.
struct session_setup {
  std::shared_ptr<const servers> where;
  std::string run;  // precedes the name of each key
  key_space keys;
  duration ttl{};  // of the clients' leases
  // A key is watched from the revision after the one at which it was seen.
  bool watches_ahead = false;
};

class lock_session : public session {
 public:
  lock_session(loop& l, const instance& who, const session_setup& setup);

  // Connects, and has a lease for each client. Throws no_server. REQUIRES: called once, before
  // anything else.
  task<void> connect(instance who, time_point deadline);

  task<outcome<grant>> acquire(request r) final;
  task<outcome<grant>> renew(request r) final;
  task<outcome<nothing>> release(request r) final;
  bool alive() const final;
  task<void> close() final;
  traffic sent() const final { return count_; }
  std::string server() const final { return channel_->member(); }

 protected:
  using held_lease = std::shared_ptr<lease>;

  // What a client holds, or is about to: under this key, for as long as the lease.
  struct hold {
    held_lease under;
    std::string key{};
    grant granted{};
  };

  // Called once, when the session has connected.
  virtual task<void> inspect_server(time_point /*deadline*/) { co_return; }

  // The lock itself: fills in what it takes. Unless done, nothing is held, or it ends with the
  // lease, which the caller gives up for any doubt. Awaited at once by the owner of `mine`.
  // refusal::not_owner: the lease has ended, and nothing was taken; there will be another attempt.
  virtual task<outcome<grant>> take(request r, call_limits until, hold& mine) = 0;
  // Done: the key was there, and no longer is. In doubt: it ends with the lease, as above.
  virtual task<outcome<nothing>> give_back(hold mine, call_limits until);

  // Waits until no key below `prefix` is older than a client's own, watching the youngest of those.
  // Done: its turn has come. A refusal: its turn has not come, and its own key is still to be
  // deleted. `request_for`: of messages.hpp.
  using older_than = std::string (*)(std::string_view prefix, revision latest);
  task<outcome<nothing>> wait_for_older(older_than request_for, std::string prefix, revision own,
                                        call_limits until);

  // Deletes the key of an attempt that ends with `why`; in doubt if that cannot be known.
  task<outcome<grant>> give_up(hold mine, refusal why, call_limits until);

  // The same, by revoking the lease. In doubt if the client holds an unrelated key under it.
  task<outcome<grant>> give_up_lease(request r, hold mine, refusal why, call_limits until);

  // How an attempt ends whose first change was answered so. REQUIRES: not ok.
  static outcome<grant> ending_of(const answer& said);
  // Of what could not be done by the deadline.
  refusal too_late() const {
    return channel_->connected() ? refusal::deadline : refusal::unavailable;
  }

  std::string key_of(const request& r) const { return setup_.run + setup_.keys.name(r.key); }

  channel& etcd() const { return *channel_; }

  loop& loop_;

 private:
  using owner_of_key = std::pair<std::uint32_t, std::uint32_t>;  // request::key, request::client

  hold* find_hold(const request& r);
  task<held_lease> lease_of(std::uint32_t client, call_limits until);
  task<outcome<grant>> try_once(request r, call_limits until);
  bool is_used(const held_lease& under) const;
  void abandon(std::uint32_t client, const held_lease& under);
  task<void> prepare_client(std::uint32_t client, instance who, time_point deadline);

  const session_setup setup_;
  const std::function<void(std::string_view)> on_error_;
  traffic count_;
  scope tasks_;
  const std::shared_ptr<channel> channel_;
  lease_keeper leases_;
  watch_board watches_;
  duration fastest_read_ = duration::max();
  // By request::client. Null: abandoned, with what may have been held; there is no other one yet.
  std::map<std::uint32_t, held_lease> lease_of_;
  std::map<owner_of_key, hold> holds_;
};

}  // namespace lockmark::etcd
