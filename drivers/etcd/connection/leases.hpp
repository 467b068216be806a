// The leases of one instance's clients, one each, and what keeps them alive: a request over one
// stream when a third of a lease has passed, as the Go client's lessor does it.
//
// The end of a lease is known here before the server comes to it: it is counted from when the last
// request was sent that the server granted.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/etcd/connection/channel.hpp"
#include "drivers/etcd/connection/messages.hpp"

namespace lockmark::etcd {

struct lease {
  lease_id id = 0;
  duration ttl{};
  duration grant_latency{};  // how long the server took to create it
  time_point valid_until{};  // by our clock; the server ends it no earlier
  bool over = false;         // the server has said so
  bool revoking = false;     // its end is expected
  // Of the request that is under way.
  bool asking = false;
  time_point asked_at{};
  time_point ask_at{};  // the next one
};

// The whole seconds of a lease that lasts at least so long.
std::int64_t whole_seconds(duration asked);

class lease_keeper final : channel::talk {
 public:
  // `tasks`, `to` and `count` must outlive this; `tasks` has ended when this is destroyed.
  // `on_expired` is called with the cause when the server reports that a lease has ended.
  lease_keeper(loop& l, scope& tasks, channel& to, traffic& count,
               std::function<void(std::string_view)> on_expired = {})
      : loop_(l),
        tasks_(tasks),
        channel_(to),
        count_(count),
        on_expired_(std::move(on_expired)),
        poked_(l) {}

  // A new lease, kept alive from now on; null: there is none by then, or no server.
  task<std::shared_ptr<lease>> grant(duration ttl, call_limits until);

  // Lets go of a lease under which something may be that nobody knows of. Revoked in the
  // background, or by its own end.
  void abandon(std::shared_ptr<lease> l);

  // Ends a lease now. False: it could not be known by then; it is still kept alive.
  task<bool> end(std::shared_ptr<lease> l, time_point deadline);

  // Stops, and revokes every lease, as far as that is possible by then.
  task<void> end_all(time_point deadline);

 private:
  bool on_news(std::string_view message) override;
  void on_over(trouble why) override;

  task<void> keep_alive();
  void ask(lease& l);
  task<void> revoke_later(std::shared_ptr<lease> l);
  task<void> revoke(std::shared_ptr<lease> l, time_point deadline);

  loop& loop_;
  scope& tasks_;
  channel& channel_;
  traffic& count_;
  const std::function<void(std::string_view)> on_expired_;
  std::vector<std::shared_ptr<lease>> kept_;
  std::vector<std::shared_ptr<lease>> abandoned_;
  std::int32_t stream_ = 0;               // 0: none
  std::uint64_t stream_token_ = 0;        // a stream keeps the auth token that it was opened with
  trouble stream_ended_ = trouble::none;  // until keep_alive() has acted on it
  std::string stream_error_;              // empty after a successful renewal
  backoff reopen_delays_;
  bool running_ = false;
  bool ending_ = false;
  signal poked_;
};

// Renews a lease once. Returns nothing if the server gives no reply by the deadline.
task<std::optional<lease_state>> renew_once(loop& l, channel& to, lease_id id, time_point deadline);

}  // namespace lockmark::etcd
