#include "drivers/etcd/connection/leases.hpp"

#include <algorithm>
#include <utility>

namespace lockmark::etcd {
namespace {

using namespace std::chrono_literals;

constexpr duration ask_again = 100ms;  // while there is no connection
constexpr duration one_revocation = 2s;

// No server's word makes us count beyond a day.
duration seconds_of(std::int64_t ttl_s) {
  constexpr std::int64_t day_s = 86'400;
  return std::chrono::seconds(std::clamp<std::int64_t>(ttl_s, 1, day_s));
}

struct single_renewal final : channel::talk {
  explicit single_renewal(loop& l) : ended(l) {}

  bool on_news(std::string_view message) override {
    state = read_kept_alive(message);
    ended.set();
    return state.has_value();
  }
  void on_over(trouble /*why*/) override { ended.set(); }

  std::optional<lease_state> state;
  signal ended;
};

}  // namespace

// The stream stays open until the reply arrives, because a gRPC proxy cancels a half-closed one.
task<std::optional<lease_state>> renew_once(loop& l, channel& to, lease_id id,
                                            time_point deadline) {
  single_renewal renewal{l};
  const std::int32_t stream = to.start_talk(keep_alive_path, keep_alive_request(id), renewal);
  if (stream == 0) co_return std::nullopt;
  co_await renewal.ended.wait_until(deadline);
  to.end_talk(stream);
  co_return renewal.state;
}

std::int64_t whole_seconds(duration asked) {
  return std::max<std::int64_t>(1, std::chrono::ceil<std::chrono::seconds>(asked).count());
}

task<std::shared_ptr<lease>> lease_keeper::grant(duration ttl, call_limits until) {
  co_await channel_.connected_by(until.queue_until(loop_.now()));
  const time_point asked_at = loop_.now();
  const answer said = co_await channel_.call(grant_path, lease_request(whole_seconds(ttl)), until);
  if (!said.ok()) co_return nullptr;
  const lease_state granted = channel_.believed(read_lease(said.body), grant_path);
  auto made = std::make_shared<lease>();
  made->id = granted.id;
  made->ttl = seconds_of(granted.ttl_s);
  made->grant_latency = loop_.now() - asked_at;
  made->valid_until = asked_at + made->ttl;
  made->ask_at = loop_.now() + made->ttl / 3;
  kept_.push_back(made);
  if (!std::exchange(running_, true)) tasks_.spawn(keep_alive());
  poked_.set();
  co_return made;
}

task<void> lease_keeper::keep_alive() {
  while (!ending_) {
    const trouble why = std::exchange(stream_ended_, trouble::none);
    if (why == trouble::not_now) channel_.distrust("has no leader");
    // Recent servers check the token at every renewal.
    if (why == trouble::token_ended)
      co_await channel_.log_in_again(stream_token_, time_point::max());
    std::erase_if(kept_, [](const auto& l) { return l->over; });
    time_point next = time_point::max();
    for (std::size_t i = 0; i < kept_.size(); ++i) {
      if (loop_.now() >= kept_[i]->ask_at) ask(*kept_[i]);
      next = std::min(next, kept_[i]->ask_at);
    }
    co_await poked_.wait_until(next);
  }
}

void lease_keeper::ask(lease& l) {
  l.ask_at = loop_.now() + (channel_.connected() ? l.ttl / 3 : ask_again);
  if (l.asking && channel_.connected() && channel_.heard_at() < l.asked_at) {
    return channel_.distrust("has not replied for a third of the lease time");
  }
  const std::string request = keep_alive_request(l.id);
  if (stream_ == 0) {
    stream_ = channel_.start_talk(keep_alive_path, request, *this);
    if (stream_ == 0) return;
    stream_token_ = channel_.token_number();
  } else {
    channel_.say(stream_, request);
  }
  if (std::exchange(l.asking, true)) return;  // the older one will be answered first
  l.asked_at = loop_.now();
}

bool lease_keeper::on_news(std::string_view message) {
  const auto state = read_kept_alive(message);
  if (!state) return false;
  reopen_delays_.reset();
  const auto is_it = [&](const auto& l) { return l->id == state->id; };
  const auto found = std::ranges::find_if(kept_, is_it);
  if (found == kept_.end()) return true;  // abandoned meanwhile
  lease& l = **found;
  if (state->ttl_s <= 0) {
    if (!l.over && !l.revoking && on_expired_) {
      const std::string cause = stream_error_.empty() ? "" : " (" + stream_error_ + ")";
      on_expired_("the etcd lease expired or was revoked" + cause);
    }
    l.over = true;
    poked_.set();
    return true;
  }
  if (!std::exchange(l.asking, false)) return true;
  if (loop_.now() > l.valid_until) ++count_.late_renewals;
  l.ttl = seconds_of(state->ttl_s);
  l.valid_until = l.asked_at + l.ttl;
  // ask_at still counts from the request: a gRPC proxy delays the reply until its own next renewal.
  stream_error_.clear();
  return true;
}

// The next request goes over another stream, after a back-off.
void lease_keeper::on_over(trouble why) {
  stream_ = 0;
  stream_ended_ = why;
  stream_error_ = channel_.last_error();
  const time_point reopen_at = loop_.now() + reopen_delays_.next();
  for (const auto& l : kept_) {
    l->asking = false;
    l->ask_at = reopen_at;
  }
  poked_.set();
}

void lease_keeper::abandon(std::shared_ptr<lease> l) {
  std::erase(kept_, l);
  abandoned_.push_back(l);
  tasks_.spawn(revoke_later(std::move(l)));
}

task<void> lease_keeper::revoke(std::shared_ptr<lease> l, time_point deadline) {
  l->revoking = true;
  try {
    const answer said = co_await channel_.call(revoke_path, revoke_request(l->id), deadline);
    if (said.ok() || said.what == trouble::lease_gone) l->over = true;
  } catch (const no_server&) {
    // Whoever waits for an answer will be told; a lease ends without us, too.
  }
}

task<bool> lease_keeper::end(std::shared_ptr<lease> l, time_point deadline) {
  co_await revoke(l, deadline);
  if (l->over) poked_.set();  // and so no longer kept
  co_return l->over;
}

task<void> lease_keeper::revoke_later(std::shared_ptr<lease> l) {
  const time_point end = l->valid_until + l->ttl;  // a new leader prolongs it once
  while (!ending_ && !l->over && loop_.now() < end) {
    const time_point soon = std::min(end, loop_.now() + one_revocation);
    co_await revoke(l, soon);
    if (!l->over && !ending_) co_await loop_.sleep_for(ask_again);
  }
  std::erase(abandoned_, l);
}

task<void> lease_keeper::end_all(time_point deadline) {
  ending_ = true;
  poked_.set();
  std::vector<std::shared_ptr<lease>> all = std::exchange(kept_, {});
  all.insert(all.end(), abandoned_.begin(), abandoned_.end());
  if (!channel_.connected()) co_return;
  scope side_by_side{loop_};
  for (const auto& l : all) {
    if (!l->over) side_by_side.spawn(revoke(l, deadline));
  }
  co_await side_by_side.join();
}

}  // namespace lockmark::etcd
