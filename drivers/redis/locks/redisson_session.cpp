#include "drivers/redis/locks/redisson_session.hpp"

#include <algorithm>

#include "drivers/redis/locks/owner_lock.hpp"
#include "drivers/redis/protocol/replies.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::redis {
namespace {

constexpr duration settle_limit = std::chrono::milliseconds{500};

}  // namespace

// Redisson goes by its configuration: with a single server it never waits for replicas.
sync_replicas sync_in(const run_data& run) {
  if (run.places[0].how == target::form::single) return sync_replicas::none;
  const std::string wait = found_in(run.options, "wait");
  if (wait == "none" || wait == "false") return sync_replicas::none;
  return wait == "ignore" ? sync_replicas::ignore : sync_replicas::check;
}

std::vector<lock_option> redisson_options() {
  return {
      watchdog_option(),
      {.name = "wait",
       .values = "check, ignore, none, true, false",
       .preset = "check",
       .help =
           "whether an acquisition waits for replicas on Sentinel and Cluster targets. 'check' (or "
           "'true') fails the attempt unless a replica confirms it. 'ignore' waits but ignores the "
           "result, like checkLockSyncedSlaves=false. 'none' (or 'false') does not wait"},
      {.name = "wait_aof",
       .values = "true, false",
       .preset = "false",
       .help = "whether to wait for replicas with WAITAOF, like Redisson 3.52, instead of WAIT, "
               "like Redisson 4.7. This applies only to Redis 7.2 or later with an append-only "
               "file"}};
}

redisson_session::redisson_session(loop& l, run_data& run, const instance& who)
    : lock_session(l, run, who),
      unconfirmed_(who.clients),
      sync_(run.can_wait_for_replicas ? sync_in(run) : sync_replicas::none),
      to_disk_(found_in(run.options, "wait_aof") == "true") {
  for (std::size_t place = 0; place < places(); ++place) {
    messages_.push_back(std::make_unique<subscription>(l, servers_of(place), sent_));
    latches_.emplace_back(who.clients);
  }
  std::random_device seed;
  random_.seed((std::uint64_t{seed()} << 32) ^ seed());
  if (!watched(run.options)) return;
  const auto renew = [this](connection& c, const std::vector<watchdog::hold>& holds, duration lease,
                            time_point deadline) {
    std::vector<rlock> some;
    for (const auto& h : holds) some.push_back(numbered(h.key, h.client));
    return extend_all(c, std::move(some), lease, deadline);
  };
  for (std::size_t place = 0; place < places(); ++place) {
    watchdogs_.push_back(std::make_unique<watchdog>(l, servers_of(place), sent_, who.clients,
                                                    batch_at(run.places[place], redisson_batch),
                                                    renew));
  }
}

redisson_session::~redisson_session() = default;

task<outcome<reply>> redisson_session::ask(const rlock& what, const request& r, duration) {
  return run_script(take_script, what, r, 1, what.name, milliseconds(r.lease), what.holder);
}

std::optional<redisson_session::answer> redisson_session::read(const reply& r) const {
  if (!r.is(reply::kind::nil) && !r.is(reply::kind::integer)) return std::nullopt;
  return answer{.taken = r.is(reply::kind::nil), .pttl_ms = r.number};
}

void redisson_session::append_extended(const rlock& what, std::vector<argument>& keys,
                                       std::vector<argument>& arguments) const {
  keys.emplace_back(what.name);
  arguments.emplace_back(what.holder);
}

task<outcome<reply>> redisson_session::tell(const rlock& what, const request& r,
                                            std::string_view channel, std::string_view latch) {
  return run_script(give_up_script, what, r, 3, what.name, channel, latch, unlock_message,
                    milliseconds(r.lease), what.holder, publish_command(), latch_ms);
}

void redisson_session::append_channel_of(std::string& out, const rlock& what) const {
  append_channel(out, what.name);
}

task<outcome<grant>> redisson_session::take(rlock what, request r) {
  const duration wait = std::max<duration>(r.deadline - loop_.now(), std::chrono::milliseconds{1});
  std::optional<subscription::place> place;
  outcome<grant> ending = refusal::deadline;
  bool was_woken = false;
  bool was_queued = false;
  while (true) {
    grant g{.valid_until = end_of(r.lease)};
    will_ask(r);
    const auto said = co_await ask(what, r, wait);
    if (!said.done()) {
      if (said.refused()) was_refused(r);
      remember_latch(what, r);
      ending = said.without_value<grant>();
      // This client was woken for a release, and timed out before it could ask.
      if (was_woken && said.refused(refusal::deadline)) place->hand_on();
      break;
    }
    const auto understood = read(said.value());
    if (!understood) throw_unexpected(what, said.value());
    const answer a = *understood;
    if (a.taken) watch(what, r, g.valid_until);
    if (a.taken && unconfirmed_[r.client]) {
      report_error("no replica confirmed the lock (WAIT)");
      const auto undone = co_await give_up(what, r.follow_up());
      ending = ending_of_undone(undone);
      break;
    }
    if (a.taken) {
      g.token = a.token;
      co_return g;
    }
    was_refused(r);
    was_queued = true;
    if (!waits()) {
      ending = refusal::busy;
      break;
    }
    if (!in_time(r)) break;
    const bool is_first = !place;
    if (is_first) {
      scratch_ = run_.prefix;
      append_channel_of(scratch_, what);
      place.emplace(*messages_[what.place], scratch_);
    }
    if (!place->confirmed()) {
      const bool confirmed = co_await place->confirm(r);
      if (confirmed) continue;
      if (!in_time(r)) break;
      report_error("the pub/sub connection failed");
      ending = refusal::unavailable;
      break;
    }
    // Redisson asks again before its first wait, even if the instance had subscribed already.
    if (is_first) continue;
    was_woken = co_await place->wait(until_worth_asking(a.pttl_ms, r));
    if (in_time(r)) continue;
    if (was_woken) place->hand_on();
    break;
  }
  if (place && has_queue())
    co_await client(r, what.place).replace_if_stale(call_limits{r}.reply_by(loop_.now()));
  if (has_queue() && (was_queued || ending.in_doubt()))
    co_await leave_queue(what, r, wait, was_queued && ending.refused(refusal::deadline));
  co_return ending;
}

task<outcome<grant>> redisson_session::extend(rlock what, request r) {
  const grant g{.valid_until = end_of(r.lease)};
  const std::vector<rlock> one(1, what);
  const auto said = co_await extend_all(client(r, what.place), one, r.lease, r);
  if (!said.done()) {
    remember_latch(what, r);
    co_return said.without_value<grant>();
  }
  const auto& extended = said.value().parts;
  if (extended.empty()) throw_unexpected(what, said.value());
  if (extended[0].number != 1) co_return refusal::not_owner;
  co_return g;
}

// Leaves the lock's channel in scratch_.
void redisson_session::begin_giving_up(const rlock& what, std::string& latch) {
  latch = run_.prefix;
  append_latch(latch, what.name, new_request_id());
  scratch_ = run_.prefix;
  append_channel_of(scratch_, what);
}

// Like Redisson, does not wait for the answer to DEL.
task<outcome<nothing>> redisson_session::give_up(rlock what, request r) {
  connection& c = client(r, what.place);
  last_latch& latch = latches_[what.place][r.client];
  last_latch before = std::exchange(latch, {});
  begin_giving_up(what, latch.name);
  const auto said = co_await tell(what, r, scratch_, latch.name);
  // Redisson stops renewing regardless of the answer.
  if (!watchdogs_.empty()) watchdogs_[what.place]->remove({what.number, r.client});
  if (!before.name.empty() && (!said.done() || may_be_left(before)))
    left_.emplace_back(what.place, std::move(before.name));
  if (!said.done()) {
    remember_latch(what, r);
    co_return said.without_value<nothing>();
  }
  latch.reconnects = sent().reconnects;
  c.post("DEL", latch.name);
  if (!c.owed()) remember_latch(what, r);
  const bool held = was_held(said.value());
  was_given_up(r, held);
  if (!held) co_return refusal::not_owner;
  co_return nothing{};
}

void redisson_session::abandon(const rlock& what, const request& r) {
  if (!watchdogs_.empty()) watchdogs_[what.place]->remove({what.number, r.client});
  std::string latch;
  begin_giving_up(what, latch);
  client(r, what.place)
      .post("EVAL", run_.scripts[give_up_script].text, 3, what.name, scratch_, latch,
            unlock_message, milliseconds(r.lease), what.holder, publish_command(), latch_ms);
  left_.emplace_back(what.place, std::move(latch));
}

task<void> redisson_session::close() {
  for (const auto& w : watchdogs_) co_await w->close();
  for (const auto& m : messages_) co_await m->close();
  const time_point limit = loop_.now() + settle_limit;
  for (std::size_t place = 0; place < places(); ++place) {
    for (std::uint32_t i = 0; i < latches_[place].size(); ++i) {
      const bool settled = co_await client({.client = i}, place).settle(limit);
      const last_latch& last = latches_[place][i];
      if (!last.name.empty() && (!settled || may_be_left(last)))
        left_.emplace_back(place, last.name);
    }
  }
  for (auto& [place, latch] : left_) {
    const auto said = co_await client({}, place).command(limit, "DEL", latch);
    if (!said.done()) leave_behind(std::move(latch));
  }
  co_await lock_session::close();
  for (const auto& w : watchdogs_) w->throw_failure();
}

void redisson_session::watch(const rlock& what, const request& r, time_point ends) {
  if (watchdogs_.empty()) return;
  watchdogs_[what.place]->add({what.number, r.client}, r.lease, ends);
}

// Renewals wait for replicas, too, and ignore what they say.
task<outcome<reply>> redisson_session::extend_all(connection& c, std::vector<rlock> some,
                                                  duration lease, time_limit until) {
  std::vector<argument> keys;
  std::vector<argument> arguments{milliseconds(lease)};
  for (const rlock& one : some) append_extended(one, keys, arguments);
  const auto count = static_cast<int>(keys.size());
  keys.insert(keys.end(), arguments.begin(), arguments.end());
  const script& text = run_.scripts[extend_script];
  if (sync_ == sync_replicas::none) co_return co_await c.evaluate(until, text, count, keys);
  const auto said = co_await c.evaluate_synced(until, to_disk_, text, count, keys);
  if (!said.done()) co_return said.without_value<reply>();
  co_return said.value().said;
}

task<outcome<reply>> redisson_session::confirmed(std::uint32_t client,
                                                 task<outcome<replicated_reply>> asked) {
  const auto said = co_await std::move(asked);
  if (!said.done()) co_return said.without_value<reply>();
  const replicated_reply& r = said.value();
  unconfirmed_[client] = sync_ == sync_replicas::check && r.replicas > 0 && r.confirmed == 0;
  co_return r.said;
}

time_point redisson_session::until_worth_asking(std::int64_t pttl_ms, const request& r) const {
  // A server may answer any number: compared as milliseconds, it cannot overflow.
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(r.deadline - loop_.now());
  if (pttl_ms < 0 || pttl_ms >= left.count()) return r.deadline;
  return loop_.now() + std::chrono::milliseconds{pttl_ms};
}

void redisson_session::throw_unexpected(const rlock& what, const reply& said) const {
  throw no_server(answered_wrongly(run_.places[what.place].name(), "a lock script", said));
}

// The DEL of the client's last latch may have been lost with the request that just failed.
void redisson_session::remember_latch(const rlock& what, const request& r) {
  std::string& last = latches_[what.place][r.client].name;
  if (!last.empty()) left_.emplace_back(what.place, std::exchange(last, {}));
}

// 32 hexadecimal digits, until the next call.
std::string_view redisson_session::new_request_id() {
  constexpr char digits[] = "0123456789abcdef";
  for (std::size_t i = 0; i < request_id_.size();) {
    for (std::uint64_t bits = random_(), n = 0; n < 16; ++n, bits >>= 4) {
      request_id_[i++] = digits[bits & 15];
    }
  }
  return {request_id_.data(), request_id_.size()};
}

}  // namespace lockmark::redis
