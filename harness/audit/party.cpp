#include "harness/audit/party.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <csignal>

#include "harness/audit/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::array<const char*, 3> operation_names{"acquire", "renew", "release"};
constexpr duration retry_pause = 10ms;

std::string call_text(const call& c, time_point now) {
  std::string text = fmt::format("{} returned: {}",
                                 operation_names.at(static_cast<std::size_t>(c.what)), c.text());
  if (!c.succeeded() || c.what == operation::release) return text;
  if (c.granted().token != 0) text += fmt::format(", token {}", c.granted().token);
  if (c.granted().valid_until == time_point::max()) return text;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(c.granted().valid_until - now);
  return text + fmt::format(", valid for {} ms", std::max<std::int64_t>(left.count(), 0));
}

task<outcome<grant>> call_session(session& s, operation what, request r) {
  if (what == operation::acquire) co_return co_await s.acquire(r);
  if (what == operation::renew) co_return co_await s.renew(r);
  const auto released = co_await s.release(r);
  if (released.done()) co_return grant{};
  co_return released.without_value<grant>();
}

task<void> perform_call(loop& l, std::shared_ptr<seat> who, call_ptr c, request r,
                        std::shared_ptr<trace> log) {
  actor& in = *who->place.in;
  try {
    const auto ending = co_await call_session(*in.open, c->what, r);
    c->ending = ending;
    if (in.external != nullptr) c->details = in.external->last_reply(r.client);
  } catch (const std::runtime_error& e) {
    c->crash = e.what();
    in.is_spoiled = true;
  }
  c->ended = l.now();
  int& holds = who->holds[c->key];
  if (c->what == operation::acquire && c->succeeded()) ++holds;
  if (c->what == operation::release) holds = std::max(holds - 1, 0);
  if (!in.is_spoiled) log->add(who->name, event_kind::call, call_text(*c, c->ended));
  --in.calls_in_progress;
  c->has_returned.wake_all();
}

}  // namespace

std::string call::text() const {
  if (!ending) return crash.empty() ? "no reply" : crash;
  if (ending->done()) return what == operation::acquire ? "granted" : "success";
  if (details.cancelled) return "cancelled";
  if (ending->refused()) return fmt::format("refused ({})", name_of(ending->why_refused()));
  if (!details.error.empty()) return "error " + details.error;
  return ending->why_in_doubt() == doubt::deadline ? "error (timeout)" : "error (connection lost)";
}

party party::other_client(std::uint32_t number) const {
  return on_->other_client_of(*seat_, number);
}

call_ptr party::start(operation what, duration wait, duration grace, std::uint32_t key) const {
  if (seat_->last_call && seat_->last_call->is_running()) {
    stage::give_up(fmt::format("an earlier call by {} has not returned", name()));
  }
  loop& l = on_->l();
  auto started = std::make_shared<call>(l);
  started->what = what;
  started->key = key;
  const request r{on_->key(key), seat_->place.client, lease(), l.now() + wait,
                  grace,         seat_->is_reader};
  ++process().calls_in_progress;
  seat_->last_call = started;
  seat_->is_waiting = false;
  on_->run().background().spawn(perform_call(l, seat_, started, r, on_->log()));
  return started;
}

task<bool> party::finish(call_ptr running, duration within) const {
  if (running->is_running()) co_await running->has_returned.wait_until(on_->in(within));
  if (!running->crash.empty()) stage::give_up(running->crash);
  co_return !running->is_running();
}

task<call_ptr> party::make_call(operation what, duration wait, duration grace,
                                std::uint32_t key) const {
  call_ptr started = start(what, wait, grace, key);
  const bool has_returned = co_await finish(started, wait + grace + on_->about().tolerance);
  if (!has_returned) stage::give_up(fmt::format("a call by {} did not return", name()));
  co_return started;
}

task<call_ptr> party::renew() const {
  return make_call(operation::renew, patience, 0s);
}

task<call_ptr> party::release(std::uint32_t key) const {
  return make_call(operation::release, patience, 0s, key);
}

task<bool> party::tries_for(duration within, duration wait, std::uint32_t key) const {
  loop& l = on_->l();
  const time_point end = on_->in(within);
  // A built-in driver always returns. A library may overrun its timeout, or have none.
  const subject& about = on_->about();
  const duration overrun = !about.is_external            ? 2 * about.tolerance
                           : about.client.has_no_timeout ? 1s
                                                         : 2s;
  if (seat_->is_waiting && last_call().key != key) {
    stage::give_up(fmt::format("an earlier call by {} did not return in time", name()));
  }
  while (true) {
    if (!seat_->is_waiting) start(operation::acquire, wait, on_->about().tolerance, key);
    const call_ptr attempt = seat_->last_call;
    const bool has_returned = co_await finish(attempt, end + overrun - l.now());
    seat_->is_waiting = !has_returned;
    if (attempt->succeeded()) co_return true;
    if (attempt->is_in_doubt() && !on_->about().is_external) co_await settle();
    if (!has_returned || l.now() >= end) co_return false;
    co_await l.sleep_for(retry_pause);
  }
}

task<bool> party::gets_lock_within(duration within, std::uint32_t key) const {
  const subject& about = on_->about();
  const time_point end = on_->in(within);
  // A library without a timeout gets only one attempt, and may sleep in it for its own long lease.
  if (about.client.has_no_timeout && about.has(feature::lease) && within > about.tolerance) {
    co_await on_->l().sleep_for(std::min(within - about.tolerance, 2 * about.lease) + 500ms);
  }
  co_return co_await tries_for(end - on_->l().now(), std::min<duration>(within, 1s), key);
}

task<bool> party::is_admitted(std::uint32_t key) const {
  const subject& about = on_->about();
  const duration wait = about.is_external ? 300ms : 100ms;
  const time_point end = on_->in(patience);
  bool admitted = co_await tries_for(0s, wait, key);
  // A lost session may need more than one attempt to come back.
  while (last_call().was_refused(refusal::unavailable) && on_->l().now() < end) {
    co_await on_->l().sleep_for(retry_pause);
    admitted = co_await tries_for(0s, wait, key);
  }
  if (admitted || about.is_external) co_return admitted;
  const bool waits = process().profile.kind->has.has(feature::server_wait);
  if (!last_call().was_refused(waits ? refusal::deadline : refusal::busy)) {
    stage::give_up(fmt::format("{} was not refused as busy: {}", name(), last_call().text()));
  }
  co_return false;
}

task<grant> party::take(std::uint32_t key) const {
  const bool has_it = co_await tries_for(patience, patience, key);
  if (!has_it) {
    stage::give_up(fmt::format("{} could not acquire a free lock: {}", name(), last_call().text()));
  }
  co_return last_call().granted();
}

task<void> party::give_up(std::uint32_t key) const {
  const call_ptr released = co_await release(key);
  if (released->was_refused(refusal::not_owner) && lease() >= long_lease) {
    stage::fail("release refuses the client that holds the lock");
  }
  if (!released->succeeded()) {
    stage::give_up(fmt::format("{} could not release its lock: {}", name(), released->text()));
  }
}

task<void> party::must_get_lock(const char* finding, std::uint32_t key) const {
  const bool has_it = co_await gets_lock_within(on_->about().tolerance, key);
  stage::expect(has_it, finding);
}

task<void> party::must_be_kept_out(const char* finding, std::uint32_t key) const {
  const bool admitted = co_await is_admitted(key);
  if (admitted) on_->note(*this, "holds the lock, although another client still holds it");
  stage::expect(!admitted, finding);
}

task<call_ptr> party::settle() const {
  const time_point end = on_->in(patience);
  while (true) {
    call_ptr released = co_await make_call(operation::release, 1s, 0s, last_call().key);
    const bool is_settled = released->succeeded() || released->was_refused(refusal::not_owner);
    if (is_settled || on_->l().now() >= end) co_return released;
    co_await on_->l().sleep_for(2 * retry_pause);
  }
}

task<void> party::close() const {
  on_->note(*this, "the session is closed");
  seat_->holds.clear();
  return on_->run().close(seat_->place.in);
}

void party::kill() const {
  on_->note(*this, "killed");
  process().is_spoiled = true;
  if (process().external != nullptr) process().external->send_signal(SIGKILL);
  network().set(proxy_mode::cut);
}

void party::pause() const {
  on_->note(*this, "paused");
  if (process().external != nullptr) process().external->send_signal(SIGSTOP);
  network().set(proxy_mode::hold);
}

void party::resume() const {
  on_->note(*this, "resumed");
  network().set(proxy_mode::pass);
  if (process().external != nullptr) process().external->send_signal(SIGCONT);
}

void party::cancel() const {
  on_->note(*this, "the acquire is cancelled");
  process().external->cancel(seat_->place.client);
}

}  // namespace lockmark::audit
