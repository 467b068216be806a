#include "harness/measure/history_checker.hpp"

#include <algorithm>

#include "harness/api/outcome.hpp"
#include "harness/measure/attempt_log.hpp"
#include "harness/measure/check/unserved.hpp"

namespace lockmark::run {

namespace {

// With many keys: the number of idle keys whose state is kept, at least, and how many of those that
// may be stuck are kept in addition.
constexpr std::size_t idle_keys_kept = 1024;
constexpr std::size_t suspects_kept = 1024;

// The commits on a small key space are compared with the server's counts key by key.
check::key_index index_for(const history_checker::shape& s) {
  const std::size_t few =
      s.lock_has.has(feature::optimistic) ? small_key_space : check::max_dense_keys;
  return check::key_index(s.keys, std::max(few, s.clients), std::max(idle_keys_kept, s.clients));
}

}  // namespace

using check::event;
using check::event_kind;

history_checker::history_checker(const shape& s, const window& w)
    : window_(w),
      shape_(s),
      sample_(s.keys, s.hot_keys, w.sample.listed_keys()),
      last_sample_(sample_),
      keys_(index_for(s)),
      clients_(s.clients, s.steps),
      unserved_(std::make_unique<check::unserved_log>(
          keys_, check::unserved_log::shape{clients_, s.holders, s.retry_pause_ns, s.hides_retries,
                                            s.clients_per_instance})),
      exclusion_(keys_, s.clocks, s.holders, check::exclusion::usually_kept, s.expiry_ns),
      exposure_(keys_, clients_, s.competitors, s.holders),
      tokens_(s.lock_has.has(feature::fencing_token) ? s.keys : 1, clients_,
              s.mixes_readers ? 0 : s.holders, s.clocks),
      updates_(keys_),
      handoffs_(keys_, s.clocks != nullptr),
      waits_({keys_, clients_, s.clients_per_instance, s.holders, s.mixes_readers, s.operations}),
      blocked_(keys_, clients_, s.lease_ns),
      fairness_(keys_),
      attempts_(clients_),
      uses_(clients_),
      outcomes_(s.clients) {
  found_.grants_by_client.resize(s.clients);
  if (s.keeps_grants) log_.emplace(keys_, clients_);
  if (s.guards_rows) overwrites_.emplace(keys_);
  if (s.steps > 1) graph_.emplace(s.clients, s.holders, s.least_deadlock_ns, keys_);
}

history_checker::~history_checker() = default;

// Periods are cut at the window's edges, even without an event near them.
void history_checker::cross_edges(std::int64_t at_ns) {
  const std::int64_t start_ns = window_.start_ns.load(std::memory_order_relaxed);
  const std::int64_t end_ns = window_.end_ns.load(std::memory_order_relaxed);
  if (!in_window_ && !past_window_ && at_ns >= start_ns) {
    in_window_ = true;
    before_window_ = handoffs_.times(start_ns);
    gaps_.begin(start_ns);
    exclusion_.window_begins(start_ns);
    waits_.window_began();
    if (graph_) found_.deadlocks = graph_->found();
  }
  if (in_window_ && at_ns >= end_ns) {
    in_window_ = false;
    past_window_ = true;
    end_of_window(end_ns);
  }
}

void history_checker::end_of_window(std::int64_t at_ns) {
  gaps_.grant(at_ns);
  waits_.window_ended(at_ns);
  const check::key_times all = handoffs_.times(at_ns);
  found_.held_ns = all.held_ns - before_window_.held_ns;
  found_.idle_while_wanted_ns = all.idle_while_wanted_ns - before_window_.idle_while_wanted_ns;
}

void history_checker::forget_idle_keys() {
  std::size_t suspects = 0;
  keys_.index->sweep([&] [[gnu::flatten]] (std::uint32_t key) {
    if (unserved_->is_in_use(key)) return false;
    if (sample_.keeps(key) && blocked_.is_suspect(key) && ++suspects <= suspects_kept) return false;
    exclusion_.forget(key);
    exposure_.forget(key);
    handoffs_.forget(key);
    waits_.forget(key);
    blocked_.forget(key);
    unserved_->forget(key);
    updates_.forget(key);
    if (log_) log_->forget(key);
    if (overwrites_) overwrites_->forget(key);
    if (auto* const fair = fairness_.find(key); fair != nullptr && *fair)
      (*fair)->finish(found_.fairness);
    return true;
  });
}

// Nearly all events are of four kinds. Each of them gets a copy of the checks in one function, from
// which the compiler removes the code for other kinds and for attempts with steps. That works only
// if functions that it cannot see get a copy of the event, written as auto(e).
template <event_kind Kind>
[[gnu::flatten]] bool history_checker::see_usual(event e) {
  e.kind = Kind;
  e.step = 0;
  return see_any(e);
}

bool history_checker::see(const event& e) {
  if (e.step != 0) return see_any(e);
  switch (e.kind) {
    case event_kind::began: return see_usual<event_kind::began>(e);
    case event_kind::granted: return see_usual<event_kind::granted>(e);
    case event_kind::released: return see_usual<event_kind::released>(e);
    case event_kind::answered: return see_usual<event_kind::answered>(e);
    default: return see_any(e);
  }
}

bool history_checker::see_any(const event& e) {
  if (!in_window_ || e.at_ns >= window_.end_ns.load(std::memory_order_relaxed))
    cross_edges(e.at_ns);
  seen_until_ns_ = e.at_ns;
  if (e.kind == event_kind::narrowed) {
    narrow(e.token);
    return false;
  }
  if (e.step > shape_.steps || e.operation >= shape_.operations) return false;  // a damaged record
  const bool checked = sample_.keeps(e.key);
  if (overwrites_ && checked) overwrites_->see(auto(e));
  if (e.kind == event_kind::wrote) return false;
  if (e.kind == event_kind::began) use_of(e) = {.key = e.key, .step = e.step, .waiting = checked};
  if (e.begins_attempt()) {
    attempts_[e.client] = {.began_ns = e.at_ns,
                           .due_ns = e.at_ns - static_cast<std::int64_t>(e.token),
                           .open = true,
                           .began_checked = checked};
    if (!checked) waits_.release_ended(e);
  }
  if (!checked && e.kind != event_kind::settled) unserved_->drop(e);
  if (e.kind == event_kind::settled) {
    waits_.settled(e);
  } else if (checked) {
    check_event(e);
  }
  count(e, checked);
  return e.step == 0 ? attempts_[e.client].began_checked : checked;
}

void history_checker::narrow(std::uint64_t limit) {
  if (limit >= sample_.limit()) return;
  const check::key_sample before = sample_;
  if (!sample_.narrow(limit)) return;
  unserved_->stop_watching_clients();
  for (std::size_t seat = 0; seat < clients_.seats(); ++seat) {
    const key_use& use = uses_[seat];
    if ((use.waiting || use.holding) && !sample_.keeps(use.key)) drop(seat);
  }
  droppings_.push_back({seen_until_ns_, before.size() - sample_.size()});
  run::coverage& covered = found_.coverage;
  if (!covered.narrowed_ns) {
    covered.narrowed_ns = seen_until_ns_;
    gaps_.expect_spans();
  }
  if (limit == 0) {
    covered.stopped_ns = seen_until_ns_;
  } else {
    last_sample_ = sample_;
    covered.dropped_keys = sample_.all_keys() - sample_.size();
  }
}

// The event that ends the wait or the hold of a seat.
event history_checker::last_event(std::size_t seat, std::int64_t at_ns) const {
  const key_use& use = uses_[seat];
  return {.at_ns = at_ns,
          .key = use.key,
          .client = clients_.client_of(seat),
          .kind = use.holding ? event_kind::released : event_kind::ended,
          .step = use.step};
}

// Ends the use of a key for the checks. A hold has lasted at least until now, so an overlap that
// has already begun is still reported.
void history_checker::drop(std::size_t seat) {
  event last = last_event(seat, seen_until_ns_);
  last.cut = true;
  uses_[seat].waiting = uses_[seat].holding = false;
  unserved_->drop(last);
  if (graph_) graph_->see(last);
  if (last.kind == event_kind::released) {
    exposure_.released(last);
    exclusion_.released(last);
    handoffs_.released(last);
    waits_.released(last);
    waits_.release_ended(last);
  } else {
    exposure_.ended(last);
    handoffs_.ended(last);
    waits_.ended(last, 0);
  }
}

void history_checker::check_event(const event& e) {
  if (keys_.index->sweep_is_due()) forget_idle_keys();
  unserved_->see(e);
  // Of the other checks, only the wait profile needs these two.
  if (e.kind == event_kind::pooled) return waits_.pool_changed(e);
  if (e.kind == event_kind::answered) {
    waits_.release_ended(e);
    if (static_cast<check::answer>(e.token) == check::answer::done) return;
    if (log_) log_->left_in_doubt(auto(e));
  }
  blocked_.see(e, past_window_);
  if (graph_) graph_->see(auto(e));
  switch (e.kind) {
    case event_kind::began: return began(e);
    case event_kind::ended: return ended(e);
    case event_kind::granted: return granted(e);
    case event_kind::released: return released(e);
    case event_kind::died: return died(e);
    case event_kind::committed:
      use_of(e).waiting = false;
      if (!e.guarded) updates_.committed(e);  // otherwise, the rows show lost updates
      exposure_.ended(e);
      waits_.ended(e, weight_of(e));
      return check_grant(e);
    case event_kind::doubtful: return updates_.doubtful(e);
    case event_kind::answered:
      if (shape_.lock_has.has(feature::fencing_token))
        tokens_.release_unconfirmed(e, use_of(e).token);
      return;
    case event_kind::refused: return refused(e);
    case event_kind::promised: exposure_.promised(e); return exclusion_.promised(e);
    case event_kind::wrote:
    case event_kind::pooled:
    case event_kind::settled:
    case event_kind::narrowed: return;
  }
}

// The results that do not depend on the key. attempt_log computes the same ones for attempts that
// have no events.
void history_checker::count(const event& e, bool checked) {
  if (shape_.dirty != nullptr && makes_key_dirty(auto(e), shape_.all_keys_dirty)) {
    shape_.dirty->add(e.key);
  }
  if (e.begins_attempt()) return change_in_flight(e.at_ns, +1);
  if (e.decides_attempt()) {
    count_outcome(e);
    if (e.grants_attempt()) count_grant(e, checked);
  }
  if (!e.ends_attempt()) return;
  if (e.kind == event_kind::died) ++found_.orphaned;
  found_.last_end_ns = e.at_ns;
  change_in_flight(e.at_ns, -1);
}

void history_checker::add(const unchecked_attempts& totals) {
  found_.coverage.unchecked_grants += totals.grants;
  in_flight_area_ns_ += totals.in_flight_ns;
  found_.fairness.add_unfinished(totals.longest_wait_ns);
  for (const unchecked_attempts::client& c : totals.clients) {
    found_.grants += c.grants;
    found_.grants_by_client.at(c.number) += c.grants;
    if (c.failed > 0) outcomes_.not_granted(c.number, c.failed_wait_ns / c.failed, c.failed);
    for (const auto& [ns, times] : c.refusals) outcomes_.not_granted(c.number, ns, times, true);
    for (const auto& [ns, times] : c.other_failures) outcomes_.not_granted(c.number, ns, times);
    outcomes_.waited(c.number, c.waited_ns);
    for (const auto& [value_ns, times] : c.responses) outcomes_.granted(c.number, value_ns, times);
  }
  for (const grant_span& span : totals.grant_spans) gaps_.add(span);
  if (shape_.on_attempt) std::ranges::for_each(totals.finished, shape_.on_attempt);
  if (shape_.dirty == nullptr) return;
  for (const std::uint32_t key : totals.dirty_keys) shape_.dirty->add(key);
}

void history_checker::began(const event& e) {
  handoffs_.began(e);
  waits_.began(e);
  if (shape_.lock_has.has(feature::fencing_token)) tokens_.began(e);
  exposure_.began(e);
  if (log_) log_->began(auto(e));
}

void history_checker::ended(const event& e) {
  use_of(e).waiting = false;
  handoffs_.ended(e);
  if (e.cut) waits_.died(e);
  waits_.ended(e, weight_of(e));
  exposure_.ended(e);
  if (log_) log_->ended(auto(e));
}

void history_checker::refused(const event& e) {
  exposure_.refused(e);
  if (static_cast<refusal>(e.token) == refusal::conflict) waits_.conflicted(e);
}

// The number of counted attempts that the one which ends with this event stands for.
double history_checker::weight_of(const event& e) const {
  if (e.cut || !window_.contains(attempts_[e.client].due_ns)) return 0;
  return sample_.is_whole() ? 1 : sample_.weight(e.key);
}

// As the totals count it. What was in flight when its process died is nobody's failure.
void history_checker::count_outcome(const event& e) {
  attempt& a = attempts_[e.client];
  if (a.open) count_wait(e.client, e.at_ns - e.excluded_ns());
  const bool counted = a.open && !e.cut && window_.contains(a.due_ns);
  a.open = false;
  if (!counted) return;
  const std::int64_t took_ns = e.at_ns - a.due_ns - e.excluded_ns();
  report(a, took_ns, e.grants_attempt(), e.early);
  if (e.grants_attempt()) {
    outcomes_.granted(e.client, took_ns);
  } else {
    outcomes_.not_granted(e.client, took_ns, 1, e.early);
  }
}

void history_checker::report(const attempt& a, std::int64_t took_ns, bool granted,
                             bool refused) const {
  if (!shape_.on_attempt) return;
  shape_.on_attempt(
      {a.due_ns - window_.start_ns.load(std::memory_order_relaxed), took_ns, granted, 1, refused});
}

// A wait that overlaps the window counts with its whole length, wherever it begins and ends.
void history_checker::count_wait(std::uint32_t client, std::int64_t until_ns) {
  const attempt& a = attempts_[client];
  const std::int64_t overlap_ns = window_.overlap_ns(a.began_ns, until_ns);
  outcomes_.waited(client, overlap_ns);
  if (overlap_ns > 0 || window_.contains(a.due_ns)) {
    found_.fairness.add_unfinished(until_ns - a.began_ns);
  }
}

void history_checker::granted(const event& e) {
  use_of(e) = {.token = e.token, .key = e.key, .step = e.step, .holding = true};
  exposure_.granted(e);
  exclusion_.granted(e);
  waits_.granted(e, weight_of(e));
  if (shape_.lock_has.has(feature::fencing_token) && !e.early) tokens_.granted(e);
  const check::handoff h = handoffs_.granted(e);
  check_grant(e);
  if (h.kind == check::handoff_kind::orphaned) {
    found_.longest_orphaned_ns = std::max(found_.longest_orphaned_ns, h.took_ns);
  }
  if (!in_window_) return;
  found_.handed_ns += h.took_ns;
  if (h.kind == check::handoff_kind::transfer) found_.transfer.record(h.took_ns);
  if (h.kind == check::handoff_kind::self_reacquire) found_.self_reacquire.record(h.took_ns);
}

void history_checker::released(const event& e) {
  use_of(e).holding = false;
  if (log_) log_->released(auto(e));
  exposure_.released(e);
  exclusion_.released(e);
  handoffs_.released(e);
  waits_.released(e);
}

// The hold ends with its client, though the server may keep the lock until the lease expires.
void history_checker::died(const event& e) {
  use_of(e).holding = false;
  exposure_.released(e);
  exclusion_.released(e);
  handoffs_.died(e);
  waits_.died(e);
  waits_.released(e);
  waits_.release_ended(e);
}

void history_checker::count_grant(const event& e, bool checked) {
  ++(checked ? found_.coverage.checked_grants : found_.coverage.unchecked_grants);
  if (!in_window_) return;
  gaps_.grant(e.at_ns);
  ++found_.grants;
  ++found_.grants_by_client[e.client];
}

void history_checker::check_grant(const event& e) {
  // Including those before the window: a hold hit by a fault may have begun then.
  if (log_) log_->granted(auto(e));
  if (!in_window_) return;
  auto& fair = fairness_[e.key];
  if (!fair) fair.emplace(static_cast<std::int64_t>(shape_.competitors));
  // count_wait() has the length of the wait, which one key's grant does not show.
  const std::int64_t began_ns = attempts_[e.client].began_ns;
  fair->grant(found_.fairness, e.client, began_ns, began_ns);
}

void history_checker::integrate_until(std::int64_t at_ns) {
  const std::int64_t from =
      std::max(integrated_until_ns_, window_.start_ns.load(std::memory_order_relaxed));
  const std::int64_t to = std::min(at_ns, window_.end_ns.load(std::memory_order_relaxed));
  if (to > from) in_flight_area_ns_ += static_cast<__int128>(to - from) * in_flight_;
  integrated_until_ns_ = at_ns;
}

void history_checker::change_in_flight(std::int64_t at_ns, int by) {
  integrate_until(at_ns);
  in_flight_ += by;
}

void history_checker::end_open_attempts(std::int64_t end_ns) {
  for (std::size_t seat = 0; seat < clients_.seats(); ++seat) {
    // The last release may have been cut short.
    if (shape_.dirty != nullptr) shape_.dirty->add(uses_[seat].key);
    if (!uses_[seat].waiting) continue;
    const event last = last_event(seat, end_ns);
    waits_.ended(last, weight_of(last));
  }
  for (std::uint32_t client = 0; client < clients_.size(); ++client) {
    const attempt& a = attempts_[client];
    if (a.open) count_wait(client, end_ns);
    if (!a.open || !window_.contains(a.due_ns)) continue;
    outcomes_.not_granted(client, end_ns - a.due_ns);
    report(a, end_ns - a.due_ns, false);
  }
}

void history_checker::finish(std::int64_t end_ns) {
  integrate_until(end_ns);
  exclusion_.finish(end_ns);
  found_.intervals = unserved_->finish();
  if (!shape_.lock_has.has(feature::optimistic)) found_.suspects = blocked_.suspects();
  // The missing events of a dropped key may have cleared it.
  std::erase_if(found_.suspects, [this](const auto& s) { return !sample_.keeps(s.key); });
  fairness_.for_each([this](std::uint32_t, auto& fair) {
    if (fair) fair->finish(found_.fairness);
  });
  cross_edges(end_ns);
  if (in_window_) {
    seen_until_ns_ = end_ns;
    end_of_window(end_ns);
  }
  end_open_attempts(end_ns);
  const std::int64_t length_ns = window_.end_ns.load() - window_.start_ns.load();
  found_.clients = outcomes_.summarised({length_ns, found_.grants_by_client});
  if (window_.end_ns.load() != window::never && length_ns > 0) {
    found_.clients_in_flight =
        static_cast<double>(in_flight_area_ns_) / static_cast<double>(length_ns);
  }
}

double history_checker::key_time_share() const {
  const std::int64_t start_ns = window_.start_ns.load();
  const std::int64_t end_ns = window_.end_ns.load();
  if (end_ns == window::never || end_ns <= start_ns) return 1;
  double share = 1;
  for (const dropping& d : droppings_) {
    const auto rest_ns = static_cast<double>(end_ns - std::clamp(d.at_ns, start_ns, end_ns));
    share -= static_cast<double>(d.keys) / static_cast<double>(sample_.all_keys()) * rest_ns /
             static_cast<double>(end_ns - start_ns);
  }
  constexpr double rounding_error = 1e-12;
  return share > rounding_error ? share : 0;
}

findings history_checker::result(std::int64_t added_until_ns) const {
  findings f = found_;
  f.coverage.key_time_share = key_time_share();
  f.coverage.gap_resolution_ns = gaps_.resolution_ns();
  f.gaps = gaps_.longest(past_window_ ? added_until_ns : std::min(added_until_ns, seen_until_ns_));
  if (!f.gaps.empty()) {
    const gap longest = std::ranges::max(
        f.gaps, {}, [](const gap& g) { return std::pair(g.length_ns, -g.began_ns); });
    f.longest_gap_ns = longest.length_ns;
    f.gap_began_ns = longest.began_ns;
  }
  if (log_) {
    f.grant_stamps = log_->grants();
    f.unserved = log_->unserved();
    const auto is_dropped = [this](const auto& each) { return !last_sample_.keeps(each.key); };
    std::erase_if(f.grant_stamps, is_dropped);
    std::erase_if(f.unserved, is_dropped);
  }
  f.certain_violations = exclusion_.certain();
  f.possible_violations = exclusion_.possible();
  f.violations = exclusion_.examples();
  f.overlaps = exclusion_.overlaps();
  f.first_holds = exclusion_.log().first();
  f.violation_holds = exclusion_.log().at_violation();
  f.waits = waits_.result();
  if (graph_) {
    f.deadlocks = graph_->found();
    f.deadlocks.cycles -= found_.deadlocks.cycles;  // those of the warm-up
  }
  f.stale_tokens = tokens_.stale();
  f.lost_updates = updates_.found();
  if (overwrites_) f.overwrites = overwrites_->counts();
  f.transfers = exclusion_.transfers();
  f.chances = exposure_.chances() + updates_.found();
  f.in_flight_area_ns = static_cast<double>(in_flight_area_ns_);
  f.lasting_holds = exposure_.lasting_holds();
  return f;
}

}  // namespace lockmark::run
