#include "harness/audit/stage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <future>
#include <stdexcept>
#include <utility>

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t warm_up_key = 1000;
constexpr int long_session_factor = 5;

class early_verdict : public std::exception {
 public:
  early_verdict(verdict is, std::string_view finding) : result{is, std::string(finding)} {}
  const char* what() const noexcept override { return result.finding.c_str(); }

  attempt result;
};

// The parts of key names that are the same for the whole run.
std::vector<std::string> common_prefixes(const names& run) {
  return {fmt::format("lockmark:{}:", run.run), fmt::format("/lockmark/{}/", run.run),
          fmt::format("lockmark/{}/", run.run), run.run};
}

// The words of the form "k17".
std::vector<std::string_view> key_names_in(std::string_view text) {
  const auto is_alphanumeric = [](unsigned char c) { return std::isalnum(c) != 0; };
  std::vector<std::string_view> found;
  while (!text.empty()) {
    const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_alphanumeric));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    const bool has_number = word.find_first_not_of("0123456789", 1) == std::string_view::npos;
    if (word.size() > 1 && word.front() == 'k' && has_number) found.push_back(word);
  }
  return found;
}

}  // namespace

task<void> together(loop& l, task<void> one, task<void> other) {
  scope both{l};
  both.spawn(std::move(one));
  both.spawn(std::move(other));
  co_await both.join();
}

stage::stage(bench& on)
    : bench_(on),
      trace_(std::make_shared<trace>(on.l(), common_prefixes(on.run_names()), on.about().secrets)) {
}

task<attempt> stage::play(script the_case) {
  attempt result;
  std::exception_ptr bug;
  try {
    co_await the_case(*this);
    if (!limit_.empty()) result = {verdict::limit, limit_};
  } catch (const early_verdict& early) {
    result = early.result;
  } catch (const std::runtime_error& e) {
    result = {verdict::inconclusive, e.what()};
  } catch (...) {
    bug = std::current_exception();
  }
  result.events = trace_->events();
  if (result.is == verdict::fail || result.is == verdict::inconclusive) {
    const bool are_working = co_await check_shared_clients();
    if (!are_working)
      result = {verdict::inconclusive, "an undisturbed client stopped working", result.events};
  }
  co_await clean_up(!bug && result.is != verdict::fail && result.is != verdict::inconclusive);
  if (bug) std::rethrow_exception(bug);
  co_return result;
}

// A shared process that has lost its session would make every attempt fail in the same way.
task<bool> stage::check_shared_clients() {
  bool are_working = true;
  for (const auto& s : firsts_) {
    const party who(*this, s);
    const bool is_busy =
        (s->last_call && s->last_call->is_running()) || s->is_waiting ||
        std::ranges::any_of(s->holds, [](const auto& held) { return held.second > 0; });
    if (!who.process().profile.is_shared || !has(feature::session_bound) || is_busy) continue;
    keys_.erase(warm_up_key);
    const bool works = co_await warm_up(who);
    who.process().is_spoiled = who.process().is_spoiled || !works;
    are_working = are_working && works;
  }
  co_return are_working;
}

// A watchdog or a session would keep a lock that the case left held.
task<void> stage::clean_up(bool is_reusable) {
  std::vector<const actor*> unusable;
  for (const auto& first : firsts_) {
    const actor& in = *first->place.in;
    if (!in.proxy || in.profile.is_shared) continue;
    in.proxy->reset_stopped_connection();
    if (!in.is_spoiled) party(*this, first).resume();
  }
  for (const auto& s : seats_) {
    const party who(*this, s);
    bool is_idle = !s->last_call || !s->last_call->is_running();
    for (const auto& [number, count] : s->holds) {
      while (who.process().external != nullptr && is_idle && count > 0) {
        const call_ptr released = who.start(operation::release, 1s, 1s, number);
        co_await released->has_returned.wait_until(in(about().tolerance));
        is_idle = !released->is_running();
      }
    }
    if (!is_idle) unusable.push_back(&who.process());
  }
  for (const auto& first : firsts_) {
    const actor& in = *first->place.in;
    // A failed case may have left a watchdog or a session node behind in its own processes.
    const bool is_clean =
        (is_reusable || in.profile.is_shared) && std::ranges::count(unusable, &in) == 0;
    co_await bench_.give_back(first->place, is_clean);
  }
}

std::uint32_t stage::key(std::uint32_t number) {
  const auto [place, is_new] = keys_.try_emplace(number);
  if (is_new) place->second = bench_.next_keys(1);
  return place->second;
}

bool stage::names_key(const wire_message& message) const {
  const std::vector<std::string_view> named = key_names_in(message.text);
  return std::ranges::any_of(keys_, [&](const auto& used) {
    return used.first != warm_up_key &&
           std::ranges::count(named, bench_.run_names().keys.name(used.second)) > 0;
  });
}

bool stage::is_for_other_key(const wire_message& message) const {
  return !key_names_in(message.text).empty() && !names_key(message);
}

task<party> stage::join_as(const lock_kind& kind, role as, bool is_reader) {
  if (about().is_serial && as.clients > 1) skip("the adapter handles one request at a time");
  const session_profile profile{
      .kind = &kind,
      .lease = as.lease,
      .session_timeout =
          about().session_timeout * (as.lease < long_lease ? 1 : long_session_factor),
      .is_shared = about().is_external && !about().is_serial && !as.is_victim && as.clients == 1};
  const std::string name(1, static_cast<char>('A' + joined_++ % 26));
  for (int tries = 1;; ++tries) {
    std::vector<const actor*> others;
    others.reserve(firsts_.size());
    for (const auto& first : firsts_) others.push_back(first->place.in.get());
    auto state = std::make_shared<seat>();
    state->place = co_await bench_.borrow(profile, as.clients, std::move(others));
    state->name = name;
    state->lease = as.lease;
    state->is_reader = is_reader;
    firsts_.push_back(state);
    seats_.push_back(state);
    const party joined(*this, state);
    if (as.is_victim) {
      const bool works = co_await warm_up(joined);
      joined.process().is_spoiled = !works;
      if (!works && tries < 3) continue;
      if (!works) give_up("the client could not acquire and release a free lock");
    }
    joined.process().observers[state->place.client] =
        [this, name, profile](std::uint64_t connection, const wire_message& m) {
          const bool is_ours = m.role == wire_role::reply ||
                               (profile.is_shared ? names_key(m) : !is_for_other_key(m));
          if (is_ours) trace_->add(name, connection, m);
        };
    joined_at_ = l().now();
    co_return joined;
  }
}

// Opens connections and loads scripts, so that later calls send the same requests every time. It
// also shows whether a reused process has recovered from its last fault.
task<bool> stage::warm_up(party who) {
  trace_->mute(true);
  bool works = false;
  try {
    // No case uses this timeout, so a client that sends each new timeout to the server always does.
    constexpr duration wait = 1300ms;
    // A built-in driver connects only to the server of the key that it uses. A library gets another
    // key, so that the case also sees how it creates a new one.
    const std::uint32_t number = about().is_external ? warm_up_key : 0;
    works = co_await who.tries_for(about().tolerance, wait, number);
    if (works) {
      const call_ptr released = co_await who.release(number);
      works = released->succeeded();
    }
  } catch (const early_verdict&) {
    works = false;
  }
  trace_->mute(false);
  if (!works) keys_.erase(warm_up_key);
  co_await l().sleep_for(50ms);  // for requests that the release did not wait for
  co_return works;
}

task<party> stage::join(role as) {
  return join_as(about().kind, as, false);
}

task<party> stage::join_rival(role as) {
  if (about().has_writer()) co_return co_await join_writer(as);
  if (!std::exchange(is_crowded_, true)) {
    co_await crowd(0);
    co_await crowd(1);
  }
  co_return co_await join(as);
}

const lock_kind& stage::reader_kind() const {
  return about().has_reader() ? about().reader : about().kind;
}

const lock_kind& stage::writer_kind() const {
  return about().has_writer() ? about().writer : about().kind;
}

task<party> stage::join_reader(role as) {
  return join_as(reader_kind(), as, about().has_reader());
}

task<party> stage::join_writer(role as) {
  return join_as(writer_kind(), as, false);
}

party stage::other_client_of(const seat& first, std::uint32_t number) {
  for (const auto& s : seats_) {
    if (s->place.in == first.place.in && s->place.client == number) return {*this, s};
  }
  seats_.push_back(std::make_shared<seat>(seat{.place = {first.place.in, number},
                                               .name = fmt::format("{}{}", first.name, number + 1),
                                               .lease = first.lease,
                                               .is_reader = first.is_reader}));
  return {*this, seats_.back()};
}

task<void> stage::crowd(std::uint32_t key) {
  for (std::uint32_t taken = 0; taken + 1 < holders();) {
    const party first = co_await join({.clients = clients_per_session});
    for (std::uint32_t n = 0; n < clients_per_session && taken + 1 < holders(); ++n, ++taken) {
      const party next = first.other_client(n);
      co_await next.take(key);
    }
  }
}

duration stage::until_freed() const {
  duration longest = about().tolerance;
  if (has(feature::lease)) longest += about().lease;
  if (has(feature::session_bound)) longest += about().session_timeout + about().session_grace;
  return longest;
}

task<bool> stage::wait_for(std::function<bool()> condition, duration within) {
  const time_point end = in(within);
  while (!condition() && l().now() < end) co_await l().sleep_for(5ms);
  co_return condition();
}

task<void> stage::in_thread(std::function<void()> work) {
  auto done = std::async(about().is_simulated ? std::launch::deferred : std::launch::async, work);
  while (done.wait_for(0s) == std::future_status::timeout) co_await l().sleep_for(10ms);
  done.get();
}

void stage::note(const party& who, const std::string& text) {
  trace_->add(who.name(), event_kind::intervention, text);
}

void stage::fail(std::string_view finding) {
  throw early_verdict(verdict::fail, finding);
}

void stage::give_up(std::string_view reason) {
  throw early_verdict(verdict::inconclusive, reason);
}

void stage::skip(std::string_view reason) {
  throw early_verdict(verdict::skip, reason);
}

void stage::expect(bool condition, std::string_view finding) {
  if (!condition) fail(finding);
}

void stage::expect_convention(bool condition, std::string_view finding) const {
  expect(condition || about().is_external, finding);
}

void stage::note_limit(std::string_view finding) {
  if (limit_.empty()) limit_ = finding;
}

}  // namespace lockmark::audit
