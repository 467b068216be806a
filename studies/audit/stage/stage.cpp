#include "studies/audit/stage/stage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <future>
#include <set>
#include <span>
#include <stdexcept>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "studies/audit/model/history.hpp"
#include "studies/audit/model/holds.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t warm_up_key = 1000;
constexpr std::uint32_t most_replacement_notes = 3;  // further ones would bury the other notes
constexpr std::size_t longest_key_name = 6;          // with one stray digit of a binary protocol

class early_verdict : public std::exception {
 public:
  early_verdict(verdict is, std::string_view finding, std::string_view unmet = {})
      : result{.is = is, .finding = std::string(finding), .unmet_premise = std::string(unmet)} {}
  const char* what() const noexcept override { return result.finding.c_str(); }

  attempt result;
};

// The parts of key names that are the same for the whole run.
std::vector<std::string> common_prefixes(const names& run) {
  return {fmt::format("lockmark:{}:", run.run), fmt::format("/lockmark/{}/", run.run),
          fmt::format("lockmark/{}/", run.run), run.run};
}

// The words of the form "k17". A hash can look like one, so then only the hashed key counts.
std::vector<std::string_view> key_names_in(const subject& s, const wire_message& message) {
  std::string_view text = s.hides_keys ? message.hashed_key : message.text;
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

// A load at full speed has no trace of its own, so the last grants and releases stand in for one.
void add_calls_before(const history& h, time_point at, trace& log) {
  constexpr std::size_t shown = 6;
  std::vector<const call_record*> last;
  for (const call_record& c : h.calls) {
    if (c.ended <= at && !c.was_kept_out()) last.push_back(&c);
  }
  std::ranges::sort(last, {}, &call_record::ended);
  for (const call_record* c : std::span(last).last(std::min(shown, last.size()))) {
    const std::string token = c->token == 0 ? "" : fmt::format(", token {}", c->token);
    log.add_proof({static_cast<char>('A' + c->client % 26)}, event_kind::call,
                  fmt::format("{} of key {} returned: {}{}", name_of(c->what), c->key,
                              c->succeeded() ? "success" : "failure " + c->error, token),
                  c->ended);
  }
}

}  // namespace

stage::stage(bench& on, std::string case_id, bool is_isolated)
    : bench_(on),
      case_id_(std::move(case_id)),
      is_isolated_(is_isolated),
      notes_(
          std::make_shared<recorder>(on.l(), common_prefixes(on.run_names()), on.about().secrets)),
      contract_(contract_of(on.about(), pace::expiring)) {}

task<attempt> stage::play(script the_case) {
  attempt result;
  std::exception_ptr bug;
  try {
    co_await the_case(*this);
  } catch (const early_verdict& early) {
    result = early.result;
  } catch (const std::runtime_error& e) {
    result = {verdict::inconclusive, e.what()};
  } catch (...) {
    bug = std::current_exception();
  }
  add_verdict(result);
  if (case_id_.empty()) keep_stray_errors();  // no report shows a calibration
  result.events = notes_->log.events();
  if (judges_progress_) result.patterns = patterns_in(notes_->events);
  const bool went_wrong = result.is == verdict::fail || result.is == verdict::inconclusive;
  if (went_wrong && !result.is_proof && !result.is_conclusive && !bench_.is_stopping()) {
    const bool are_working = co_await check_shared_clients();
    if (!are_working) {
      result = {verdict::inconclusive, "an undisturbed client stopped working", result.events};
    }
  }
  // An untrue result leaves nothing behind, and new processes are slow to start.
  const bool is_untrue = result.is == verdict::fail && judges_progress_ && !judge().ends_case();
  co_await clean_up(!bug && (!went_wrong || is_untrue));
  if (bug) std::rethrow_exception(bug);
  co_return result;
}

task<attempt> stage::play_in_lane(script the_case, time_point latest) {
  const time_point queued = l().now();
  co_await bench_.enter_lane();
  attempt result{verdict::skip, "no lane was free in time"};
  std::exception_ptr bug;
  try {
    if (queued > latest || l().now() <= latest) result = co_await play(std::move(the_case));
  } catch (...) {
    bug = std::current_exception();
  }
  bench_.leave_lane();
  if (bug) std::rethrow_exception(bug);
  co_return result;
}

void stage::judge_by(const lock_contract& lock) {
  contract_ = lock;
  judges_progress_ = true;
}

void stage::adopt(history made) {
  contract_ = contract_of(about(), pace::lasting);
  contract_.is_under_load = true;
  notes_->events = std::move(made);
}

const history& stage::history_so_far() const {
  notes_->stamp();
  return notes_->events;
}

judgement stage::judge() const {
  return judges_progress_ ? check_history(contract_, history_so_far())
                          : check_safety(contract_, history_so_far());
}

void stage::keep_stray_errors() {
  const history& h = history_so_far();
  for (const violation& v : check_safety(contract_, h).violations) {
    if (v.is_conclusive)
      bench_.stray_errors.try_emplace(cause_of(h, v), notes_->log.cleaned(v.finding));
  }
}

std::string stage::name_of_client(std::uint32_t number) const {
  if (number < seats_.size()) return seats_[number]->name;
  return {static_cast<char>('A' + number % 26)};
}

void stage::add_verdict(attempt& result) {
  const judgement found = judge();
  const history& h = notes_->events;
  result.note = notes_->log.cleaned(found.note);
  result.note_about = found.note_about;
  if (found.violations.empty()) {
    if (result.is == verdict::fail) {
      result.rules = {std::string(name_of(rule::convention))};
    } else if (result.is == verdict::pass && !found.doubt.empty()) {
      result = {verdict::inconclusive, found.doubt};
    } else if (result.is == verdict::pass && !found.limits.empty()) {
      result.is = verdict::limit;
      result.finding = found.limits.front();
    }
    return;
  }
  const violation& worst = found.violations.front();
  // Only these findings quote the client. Hiding an option's value would garble the others.
  const bool quotes_client = worst.broken == rule::error || worst.is_conclusive;
  result = {verdict::fail, quotes_client ? notes_->log.cleaned(worst.finding) : worst.finding};
  result.may_be_slowness = worst.may_be_slowness;
  result.is_conclusive = worst.is_conclusive;
  result.is_immediate =
      worst.is_immediate || std::ranges::any_of(found.violations, &violation::is_conclusive);
  result.errors = found.errors;
  for (auto& [cause, seen] : result.errors) seen.finding = notes_->log.cleaned(seen.finding);
  result.cause = cause_of(h, worst);
  result.clues = clues_to(h, found);
  result.symptom = symptom_of(h, worst);
  if (worst.broken <= rule::exclusion && !about().false_grant.empty()) {
    result.finding = result.cause = about().false_grant;
  }
  result.is_proof = worst.is_proof;
  result.is_fault_free = h.faults.empty();
  result.rules =
      distinct(found.violations, [](const violation& v) { return std::string(name_of(v.broken)); });
  if (seats_.empty()) add_calls_before(h, worst.at, notes_->log);
  for (const call_record* c : {worst.culprit, worst.witness}) {
    if (c == nullptr || seats_.empty()) continue;
    notes_->log.mark_proof(name_of_client(c->client), c->began, c->ended);
    // The requests of a process appear under the name of its first client.
    notes_->log.mark_proof(firsts_.at(c->process)->name, c->began, c->ended);
  }
  notes_->log.add_proof(name_of_client(worst.client), event_kind::intervention, worst.detail,
                        worst.at);
}

// A shared process that has lost its session would make every attempt fail in the same way.
task<bool> stage::check_shared_clients() {
  bool are_working = true;
  for (const auto& s : firsts_) {
    const party who(*this, s);
    if (!who.process().profile.is_shared || !has(feature::session_bound)) continue;
    if (who.is_busy() || who.held_key()) continue;
    keys_.erase(warm_up_key);
    const bool works = co_await warm_up(who);
    who.process().is_spoiled = who.process().is_spoiled || !works;
    are_working = are_working && works;
  }
  co_return are_working;
}

// A watchdog or a session would keep a lock that the case left held.
task<void> stage::release_holds() {
  for (const auto& s : seats_) {
    const party who(*this, s);
    for (auto& [number, count] : s->holds) {
      for (int left = count; who.process().external != nullptr && left > 0; --left) {
        if (who.is_busy() || who.process().is_spoiled) break;
        const call_ptr released = who.start(operation::release, 1s, 1s, number);
        co_await released->has_returned.wait_until(in(about().tolerance));
      }
    }
  }
}

// An acquire that is still running may get the lock once the others have released it. If keys
// affect each other, that hold would block the next attempt, although it uses new keys.
task<void> stage::release_late_grants() {
  const auto is_busy = [this](const auto& s) { return party(*this, s).is_busy(); };
  const time_point end = in(2 * about().tolerance);
  while (std::ranges::any_of(seats_, is_busy) && l().now() < end && !bench_.is_stopping()) {
    co_await release_holds();
    co_await l().sleep_for(50ms);
  }
}

task<void> stage::clean_up(bool is_reusable) {
  std::vector<const actor*> unusable;
  for (const auto& first : firsts_) {
    actor& in = *first->place.in;
    in.last_case = case_id_;
    if (!in.proxy || in.profile.is_shared) continue;
    in.proxy->reset_stopped_connection();
    in.had_fault = in.had_fault || !notes_->events.faults.empty();
    if (!in.is_spoiled) party(*this, first).resume();
    const bool has_lost_session = std::ranges::any_of(notes_->events.faults, [&](const auto& f) {
      return f.hits(first->process) && has(feature::session_bound) && can_end_hold(contract_, f);
    });
    const bool works = first->last_call && first->last_call->succeeded();
    if (has_lost_session && !works) unusable.push_back(&in);
  }
  if (contract_.compares_keys) co_await release_late_grants();
  co_await release_holds();
  for (const auto& s : seats_) {
    const party who(*this, s);
    if (who.is_busy()) unusable.push_back(&who.process());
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

std::optional<std::uint32_t> stage::key_named_in(const wire_message& message) const {
  const std::vector<std::string_view> named = key_names_in(about(), message);
  for (const auto& [number, in_run] : keys_) {
    const bool is_named = std::ranges::count(named, bench_.run_names().keys.name(in_run)) > 0;
    if (is_named && number != warm_up_key) return number;
  }
  return std::nullopt;
}

bool stage::is_for_other_key(const wire_message& message) const {
  const std::vector<std::string_view> named = key_names_in(about(), message);
  const auto is_of_run = [](std::string_view name) { return name.size() <= longest_key_name; };
  if (std::ranges::none_of(named, is_of_run) || key_named_in(message)) return false;
  // In a binary protocol, the bytes after a key name may look like more digits.
  const auto may_be_named = [&](const auto& key) {
    const std::string name = bench_.run_names().keys.name(key.second);
    return key.first != warm_up_key &&
           std::ranges::any_of(named, [&name](std::string_view n) { return n.starts_with(name); });
  };
  return !message.is_burst || std::ranges::none_of(keys_, may_be_named);
}

// A watchdog may renew all locks of its process in one request.
wire_message stage::without_other_keys(const wire_message& message) const {
  if (message.is_burst || about().hides_keys) return message;
  wire_message shown = message;
  std::vector<std::string> words = words_in(message.text, " ");
  const auto names_other_key = [this](const std::string& word) {
    return word.contains(bench_.run_names().run) && is_for_other_key({.bytes = {}, .text = word});
  };
  if (std::erase_if(words, names_other_key) > 0)
    shown.text = joined(words, {}, " ") + " (and other cases' keys)";
  return shown;
}

role stage::short_lived(side uses) const {
  return {.lease = lease_at(about(), pace::expiring), .uses = uses};
}

role stage::short_lived_victim() const {
  return {.lease = lease_at(about(), pace::expiring), .is_victim = true};
}

const lock_kind& stage::kind_for(side uses) const {
  if (uses == side::reader && about().has_reader()) return about().reader;
  const bool writes = uses == side::writer || uses == side::rival;
  return writes && about().has_writer() ? about().writer : about().kind;
}

task<party> stage::join(role as) {
  const subject& lock = about();
  if (lock.threads_collide && as.clients > 1) {
    skip("clients in one process do not exclude each other (see exclusion.one-process)");
  }
  if (lock.is_serial && as.clients > 1) skip("the adapter handles one request at a time");
  const bool needs_own_process =
      as.is_victim || as.clients > 1 || lock.is_serial || lock.has_crashed || is_isolated_;
  const session_profile profile{.kind = &kind_for(as.uses),
                                .lease = as.lease,
                                .session_timeout = session_timeout_for(lock, as.lease),
                                .is_shared = lock.is_external && !needs_own_process,
                                .is_victim = as.is_victim,
                                .is_large = as.clients > clients_per_session};
  const std::string name(1, static_cast<char>('A' + joined_++ % 26));
  for (int tries = 1;; ++tries) {
    std::vector<const actor*> others;
    others.reserve(firsts_.size());
    for (const auto& first : firsts_) others.push_back(first->place.in.get());
    auto state = std::make_shared<seat>();
    state->place = co_await bench_.borrow(profile, as.clients, std::move(others));
    state->name = name;
    state->number = static_cast<std::uint32_t>(seats_.size());
    state->process = static_cast<std::uint32_t>(firsts_.size());
    state->lease = as.lease;
    state->is_reader = profile.kind == &lock.reader;
    state->is_shared = state->is_reader || has(feature::optimistic) ||
                       (profile.kind == &lock.kind && has(feature::shared));
    firsts_.push_back(state);
    seats_.push_back(state);
    const party joined(*this, state);
    if (as.is_victim) {
      joined.process().is_disturbed = true;
      if (joined.process().had_fault) notes_->events.former_victims.insert(state->process);
      const bool works = co_await warm_up(joined);
      joined.process().is_spoiled = !works;
      const std::string& last_case = joined.process().last_case;
      if (joined.process().had_fault && !joined.last_call().crash.empty())
        report_late_crash(joined);
      if (!works && !last_case.empty() && bench_.count_replacement() <= most_replacement_notes) {
        bench_.remark(
            fmt::format("after {}, a client process no longer worked and was replaced: {}",
                        last_case, joined.last_call().text()));
      }
      if (!works && tries < 3) continue;
      if (!works) give_up("a new client could not acquire and release a free lock");
    }
    observe(state);
    joined_at_ = l().now();
    co_return joined;
  }
}

// The warm-up has a history of its own, so the crash must be copied into that of the case.
void stage::report_late_crash(const party& who) {
  call_record crashed = who.next_acquire(0);
  crashed.has_crashed = true;
  crashed.error =
      fmt::format("after the fault in {}: {}", who.process().last_case, who.last_call().crash);
  notes_->events.calls.push_back(crashed);
  give_up(crashed.error);
}

void stage::observe(const std::shared_ptr<seat>& first) {
  actor& in = *first->place.in;
  const seat* const who = first.get();
  in.observers[who->place.client] = [this, who, is_shared = in.profile.is_shared,
                                     on_our_key = std::set<std::uint64_t>{}](
                                        std::uint64_t connection, const wire_message& m) mutable {
    if (m.role == wire_role::background) return;
    const std::optional<std::uint32_t> named = key_named_in(m);
    // In a shared process, a request without a key is ours if no other call is running.
    const bool is_calling = who->last_call && who->last_call->is_running();
    const bool is_only_caller = who->place.in->calls_in_progress == 1 && is_calling;
    const bool is_reply = m.role == wire_role::reply;
    if (!is_reply && !named && is_for_other_key(m)) {
      on_our_key.erase(connection);
      return;
    }
    if (named) on_our_key.insert(connection);
    const bool is_ours = is_reply || named || !is_shared || is_only_caller;
    if (is_ours) notes_->add_message(who->process, connection, named, m);
    // It is probably ours if it follows one of ours, which is enough for the trace.
    const bool follows_ours =
        is_calling && on_our_key.contains(connection) && !m.name.starts_with(lease_request_prefix);
    if (!is_ours && !follows_ours) return;
    notes_->log.add(who->name, connection, without_other_keys(m), named.value_or(0));
  };
  in.loss_observers[who->place.client] = [this, who](std::optional<std::uint32_t> client,
                                                     std::uint32_t lost_key) {
    const auto named = std::ranges::find(keys_, lost_key, [](const auto& k) { return k.second; });
    const auto owner = std::ranges::find_if(seats_, [&](const auto& s) {
      return s->process == who->process && s->place.client == client;
    });
    if (client && (named == keys_.end() || owner == seats_.end())) return;
    loss_notice told{.process = who->process, .at = notes_->stamp()};
    if (client) told = {who->process, (*owner)->number, named->first, told.at};
    notes_->events.notices.push_back(told);
    notes_->log.add(
        client ? (*owner)->name : who->name, event_kind::call,
        client ? "the library reports: lock lost" : "the library reports: session lost");
  };
}

// Opens connections and loads scripts, so that later calls send the same requests every time. It
// also shows whether a reused process has recovered from its last fault.
task<bool> stage::warm_up(party who) {
  const auto real_notes = std::exchange(
      notes_,
      std::make_shared<recorder>(l(), common_prefixes(bench_.run_names()), about().secrets));
  bool works = false;
  try {
    // No case uses this timeout, so a client that sends each new timeout to the server always does.
    constexpr duration wait = 1300ms;
    // A built-in driver connects only to the server of the key that it uses. A library gets another
    // key, so that the case also sees how it creates a new one.
    const std::uint32_t number = about().is_external ? warm_up_key : 0;
    works = co_await who.tries_for(about().tolerance, wait, number);
    if (works) {
      // A library may find another way to the server at any time.
      if (who.last_call().record.sent_nothing) bench_.calibrated().bypassed_later = true;
      const call_ptr released = co_await who.release(number);
      works = released->record.is_definite();
    }
  } catch (const early_verdict&) {
    works = false;
  }
  if (!works) keys_.erase(warm_up_key);
  co_await l().sleep_for(50ms);  // for requests that the release did not wait for
  keep_stray_errors();
  notes_ = real_notes;
  co_return works;
}

task<party> stage::join_rival(role as) {
  const bool needs_crowd = !about().has_writer() && !std::exchange(is_crowded_, true);
  for (std::uint32_t taken = 0; needs_crowd && taken + 1 < holders();) {
    const party first = co_await join({.clients = clients_per_session});
    for (std::uint32_t n = 0; n < clients_per_session && taken + 1 < holders(); ++n, ++taken) {
      const party next = first.other_client(n);
      co_await next.take(0);
      co_await next.take(1);
    }
  }
  as.uses = side::rival;
  co_return co_await join(as);
}

party stage::other_client_of(const seat& first, std::uint32_t number) {
  for (const auto& s : seats_) {
    if (s->place.in == first.place.in && s->place.client == number) return {*this, s};
  }
  seats_.push_back(std::make_shared<seat>(seat{.place = {first.place.in, number},
                                               .name = fmt::format("{}{}", first.name, number + 1),
                                               .number = static_cast<std::uint32_t>(seats_.size()),
                                               .process = first.process,
                                               .lease = first.lease,
                                               .is_reader = first.is_reader,
                                               .is_shared = first.is_shared}));
  return {*this, seats_.back()};
}

duration stage::until_freed() const {
  duration longest = about().tolerance;
  if (has(feature::lease)) longest += lease_at(about(), pace::expiring);
  if (has(feature::session_bound)) longest += about().session_timeout + about().session_grace;
  return longest;
}

task<void> stage::in_thread(std::function<void()> work) {
  auto done = std::async(about().is_simulated ? std::launch::deferred : std::launch::async, work);
  while (done.wait_for(0s) == std::future_status::timeout) co_await l().sleep_for(10ms);
  done.get();
}

void stage::note(const party& who, const std::string& text) {
  notes_->log.add(who.name(), event_kind::intervention, text);
}

void stage::give_up(std::string_view reason) {
  throw early_verdict(verdict::inconclusive, reason);
}

void stage::skip(std::string_view reason) {
  throw early_verdict(verdict::skip, reason);
}

void stage::miss_premise(verdict is, std::string_view name, std::string_view reason) {
  throw early_verdict(is, reason, name);
}

void stage::expect(bool condition, std::string_view finding) {
  if (!condition) throw early_verdict(verdict::fail, finding);
}

}  // namespace lockmark::audit
