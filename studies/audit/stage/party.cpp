#include "studies/audit/stage/party.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr duration retry_pause = 10ms;
constexpr duration look_for_stop_every = 1s;

std::string call_text(const call& c, time_point now) {
  std::string text = fmt::format("{} returned: {}", name_of(c.record.what), c.text());
  if (!c.succeeded() || c.record.what == operation::release) return text;
  if (c.granted().token != 0) text += fmt::format(", token {}", c.granted().token);
  if (c.granted().valid_until == time_point::max()) return text;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(c.granted().valid_until - now);
  return text + fmt::format(", valid for {} ms", std::max<std::int64_t>(left.count(), 0));
}

void complete_record(call& c, const outcome<grant>& ending, time_point at) {
  call_record& r = c.record;
  r.ended = at;
  r.got = c.details.cancelled ? reply::cancelled : reply_of(ending);
  r.is_confirmed = c.details.confirmed;
  r.reached_library = c.details.called_library;
  r.token = c.granted().token;
  r.error = c.details.error;
  r.valid_until = c.granted().valid_until;
}

struct started_call {
  std::shared_ptr<seat> who;
  call_ptr made;
  request asked;
  std::size_t index;  // in the history
  bool is_reentrant;
  bench& run;
};

task<void> perform_call(started_call started, std::shared_ptr<recorder> notes) {
  seat& who = *started.who;
  actor& in = *who.place.in;
  call& c = *started.made;
  const bool is_watched = in.external != nullptr && in.proxy != nullptr;
  const std::uint64_t bytes_before = is_watched ? in.proxy->bytes_from_client() : 0;
  if (c.record.what == operation::acquire) in.acquiring.insert(started.asked.key);
  if (c.record.what == operation::renew) ++in.renewals_in_progress;
  try {
    const auto ending = co_await call_session(*in.open, c.record.what, started.asked);
    c.ending = ending;
    c.record.sent_nothing = is_watched && in.proxy->bytes_from_client() == bytes_before;
    if (in.external != nullptr) c.details = in.external->last_reply(started.asked.client);
    complete_record(c, ending, notes->stamp());
  } catch (const std::runtime_error& e) {
    c.crash = e.what();
    if (is_watched && !in.is_spoiled && !started.run.is_stopping()) {
      if (!in.is_disturbed) started.run.note_crash(c.crash);
      // A shared process may have ended because of another case. This one is then repeated.
      notes->events.calls.at(started.index).has_crashed = !in.profile.is_shared;
      notes->events.calls.at(started.index).error = c.crash;
    }
    in.is_spoiled = true;
  }
  if (c.record.what == operation::acquire) in.acquiring.extract(started.asked.key);
  if (c.record.what == operation::renew) --in.renewals_in_progress;
  int& holds = who.holds[c.record.key];
  if (c.record.what == operation::acquire && c.succeeded()) {
    holds = started.is_reentrant ? holds + 1 : 1;
  }
  const bool is_released = c.record.is_definite() || c.record.got == reply::conflict;
  if (c.record.what == operation::release && is_released) holds = std::max(holds - 1, 0);
  if (!in.is_spoiled) {
    notes->events.calls.at(started.index) = c.record;
    if (c.record.reached_library) {
      const bool is_refusal = c.record.what == operation::acquire && c.ending &&
                              c.ending->refused() && !c.details.cancelled;
      notes->log.add(who.name, event_kind::call, call_text(c, c.record.ended), is_refusal);
    }
  }
  --in.calls_in_progress;
  c.has_returned.wake_all();
  notes->has_news.wake_all();
}

}  // namespace

reply reply_of(const outcome<grant>& ending) {
  if (ending.done()) return reply::success;
  if (ending.in_doubt()) return reply::error;
  switch (ending.why_refused()) {
    case refusal::deadlock:
    case refusal::busy: return reply::busy;
    case refusal::deadline: return reply::timed_out;
    case refusal::not_owner: return reply::not_owner;
    case refusal::conflict: return reply::conflict;
    case refusal::unavailable: return reply::unavailable;
  }
  return reply::error;
}

task<outcome<grant>> call_session(session& s, operation what, request r) {
  if (what == operation::acquire) co_return co_await s.acquire(r);
  if (what == operation::renew) co_return co_await s.renew(r);
  const auto released = co_await s.release(r);
  if (released.done()) co_return grant{};
  co_return released.without_value<grant>();
}

std::string call::text() const {
  if (!ending) return crash.empty() ? "no reply" : crash;
  if (ending->done()) return record.what == operation::acquire ? "granted" : "success";
  if (details.cancelled) return "cancelled";
  if (ending->refused()) return fmt::format("refused ({})", name_of(ending->why_refused()));
  if (!details.error.empty()) return "error " + details.error;
  return ending->why_in_doubt() == doubt::deadline ? "error (timeout)" : "error (connection lost)";
}

std::optional<std::uint32_t> party::held_key() const {
  for (const auto& [key, count] : seat_->holds) {
    if (count > 0) return key;
  }
  return std::nullopt;
}

party party::other_client(std::uint32_t number) const {
  return on_->other_client_of(*seat_, number);
}

call_record party::next_acquire(std::uint32_t key) const {
  return {.client = seat_->number,
          .process = seat_->process,
          .key = key,
          .is_shared = seat_->is_shared,
          .lease = lease(),
          .began = on_->notes()->stamp()};
}

call_ptr party::start(operation what, duration wait, duration grace, std::uint32_t key) const {
  if (is_busy()) stage::give_up(fmt::format("an earlier call by {} has not returned", name()));
  auto made = std::make_shared<call>(on_->l());
  made->record = next_acquire(key);
  made->record.what = what;
  made->record.wait = wait;
  std::vector<call_record>& calls = on_->notes()->events.calls;
  calls.push_back(made->record);
  const request asked{on_->key(key), seat_->place.client, lease(), made->record.began + wait,
                      grace,         seat_->is_reader};
  ++process().calls_in_progress;
  seat_->last_call = made;
  on_->run().background().spawn(
      perform_call({seat_, made, asked, calls.size() - 1, on_->has(feature::reentrant), on_->run()},
                   on_->notes()));
  return made;
}

task<bool> party::finish(call_ptr running, duration within) const {
  const time_point limit = on_->in(within);
  while (running->is_running() && on_->l().now() < limit) {
    co_await running->has_returned.wait_until(std::min(limit, on_->in(look_for_stop_every)));
    if (running->is_running() && on_->run().is_stopping()) stage::give_up("the audit was stopped");
  }
  if (!running->crash.empty()) stage::give_up(running->crash);
  co_return !running->is_running();
}

task<call_ptr> party::make_call(operation what, duration wait, duration grace,
                                std::uint32_t key) const {
  call_ptr started = start(what, wait, grace, key);
  const bool has_returned = co_await finish(started, wait + grace + on_->about().tolerance);
  if (!has_returned)
    stage::give_up(fmt::format("the {} by {} did not return", name_of(what), name()));
  co_return started;
}

task<call_ptr> party::release(std::uint32_t key) const {
  return make_call(operation::release, patience, 0s, key);
}

task<bool> party::tries_for(duration within, duration wait, std::uint32_t key) const {
  loop& l = on_->l();
  const time_point end = on_->in(within);
  // A built-in driver always returns. A library may overrun its timeout, or have none.
  const subject& about = on_->about();
  const duration overrun = about.is_external ? 2s : 2 * about.tolerance;
  while (true) {
    const call_ptr attempt = start(operation::acquire, wait, about.tolerance, key);
    const bool has_returned = co_await finish(attempt, end + overrun - l.now());
    if (attempt->succeeded()) co_return true;
    if (attempt->is_in_doubt() && !about.is_external) co_await settle();
    if (!has_returned || l.now() >= end) co_return false;
    co_await l.sleep_for(retry_pause);
  }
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
  if (!released->succeeded()) {
    stage::give_up(fmt::format("{} could not release its lock: {}", name(), released->text()));
  }
}

task<call_ptr> party::settle() const {
  const time_point end = on_->in(patience);
  while (true) {
    call_ptr released = co_await make_call(operation::release, 1s, 0s, last_call().record.key);
    if (released->record.is_definite() || on_->l().now() >= end) co_return released;
    co_await on_->l().sleep_for(2 * retry_pause);
  }
}

task<void> party::close() const {
  on_->note(*this, "the session is closed");
  on_->notes()->begin_fault(seat_->process, disruption::exit);
  seat_->holds.clear();
  return on_->run().close(seat_->place.in);
}

void party::set_network(proxy_mode mode, std::optional<std::size_t> servers) const {
  recorder& notes = *on_->notes();
  notes.end_faults(seat_->process);
  const bool is_minority = servers && 2 * *servers < network().addresses().size();
  const disruption what = is_minority                           ? disruption::minority
                          : mode == proxy_mode::cut && !servers ? disruption::outage
                                                                : disruption::partition;
  if (!servers) network().set(mode);
  for (std::size_t n = 0; n < servers.value_or(0); ++n) network().set(n, mode);
  if (mode != proxy_mode::pass) notes.begin_fault(seat_->process, what);
}

void party::kill() const {
  on_->note(*this, "killed");
  on_->notes()->end_faults(seat_->process);
  on_->notes()->begin_fault(seat_->process, disruption::exit);
  process().is_spoiled = true;
  if (process().external != nullptr) process().external->send_signal(SIGKILL);
  network().set(proxy_mode::cut);
}

void party::pause() const {
  on_->note(*this, "paused");
  on_->notes()->begin_fault(seat_->process, disruption::pause);
  if (process().external != nullptr) process().external->send_signal(SIGSTOP);
  network().set(proxy_mode::hold);
}

void party::resume() const {
  network().set_latency({});
  set_network(proxy_mode::pass);
  if (process().external != nullptr) process().external->send_signal(SIGCONT);
}

void party::cancel() const {
  on_->note(*this, fmt::format("the {} is cancelled", name_of(last_call().record.what)));
  on_->notes()->add_fault(seat_->process, disruption::cancel);
  process().external->cancel(seat_->place.client);
}

}  // namespace lockmark::audit
