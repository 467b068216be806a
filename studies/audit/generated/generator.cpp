#include "studies/audit/generated/generator.hpp"

#include <algorithm>
#include <array>

#include "harness/base/lists.hpp"
#include "studies/audit/cases/steps.hpp"
#include "studies/audit/generated/choices.hpp"

namespace lockmark::audit {
namespace {

constexpr std::uint8_t generated_clients = 3;

// It follows what the clients probably hold, so that most steps do something.
class sequence_generator {
 public:
  sequence_generator(const subject& s, std::uint64_t seed, std::uint64_t number)
      : about_(s), pick_(s, seed * 1'000'003 + number) {}

  sequence generate() {
    const bool can_expire = about_.can_expire() && !about_.cannot_take_over;
    made_.timing = can_expire && pick_.below(3) > 0 ? pace::expiring : pace::lasting;
    choose_cast();
    for (std::size_t left = 5 + pick_.below(4); left > 0; --left) add_step();
    std::size_t from = 0;
    for (std::size_t left = about_.in_process ? 0 : pick_.below(3); left > 0; --left)
      from = add_fault(from);
    return made_;
  }

 private:
  enum class state : std::uint8_t { idle, has_released, waits, holds };

  void choose_cast() {
    const bool is_pair = about_.has_reader() || about_.has_writer();
    for (std::uint8_t n = 0; n < generated_clients; ++n) {
      const bool joins_previous = n > 0 && !about_.is_serial && pick_.below(4) == 0;
      const side uses = !is_pair ? side::own : pick_.below(2) == 0 ? side::reader : side::writer;
      made_.cast.push_back(joins_previous ? made_.cast.back() : cast_member{uses, n});
    }
  }

  std::vector<action> choices_for(state now) const {
    if (now == state::waits) {
      return about_.client.can_cancel ? std::vector{action::cancel, action::sleep}
                                      : std::vector{action::sleep};
    }
    if (now == state::holds) {
      std::vector<action> all{action::release, action::release, action::release};
      if (about_.can_renew()) all.insert(all.end(), {action::renew, action::keep});
      if (about_.has(feature::reentrant)) all.insert(all.end(), {action::nest, action::nest});
      if (made_.timing == pace::expiring && !has_outlasted_) all.push_back(action::outlast);
      return all;
    }
    const bool is_taken = std::ranges::count(states_, state::holds) > 0;
    if (!is_taken) return {action::take};
    std::vector<action> all{action::probe, action::take, action::wait, action::visit};
    if (now == state::has_released) all.push_back(action::release_again);
    if (made_.timing == pace::expiring && !has_outlasted_) all.push_back(action::guard);
    return all;
  }

  void add_step() {
    const auto who = static_cast<std::uint8_t>(pick_.below(generated_clients));
    state& now = states_.at(who);
    step next{pick_.among(choices_for(now)), who};
    if (next.what == action::take && pick_.below(6) == 0) next.key = 1;
    if (next.what == action::sleep || next.what == action::outlast) next.client = 0;
    has_outlasted_ = has_outlasted_ || next.what == action::outlast || next.what == action::guard;
    if (next.what == action::take) now = state::holds;
    if (next.what == action::wait) now = state::waits;
    if (next.what == action::cancel) now = state::idle;
    if (next.what == action::release || next.what == action::visit) now = state::has_released;
    const auto waiter = std::ranges::find(states_, state::waits);
    if (next.what == action::release && waiter != states_.end()) *waiter = state::holds;
    made_.steps.push_back(next);
  }

  std::vector<fault_kind> applicable_faults() const {
    std::vector<fault_kind> all{fault_kind::lost_request, fault_kind::lost_reply,
                                fault_kind::reset,        fault_kind::cancel,
                                fault_kind::race,         fault_kind::error_reply,
                                fault_kind::late_reply};
    if (made_.timing == pace::expiring) {
      all.insert(all.end(), {fault_kind::delayed_reply, fault_kind::pause, fault_kind::kill,
                             fault_kind::outage, fault_kind::latency});
    }
    std::erase_if(all, [this](fault_kind what) { return !reason_against(about_, what).empty(); });
    return all;
  }

  // Returns the first step after the fault.
  std::size_t add_fault(std::size_t earliest) {
    std::vector<std::size_t> calls;
    for (std::size_t n = earliest; n < made_.steps.size(); ++n) {
      const action what = made_.steps[n].what;
      const bool is_call = what == action::take || what == action::probe || what == action::wait ||
                           what == action::visit || what == action::nest || what == action::renew ||
                           what == action::release;
      if (is_call) calls.push_back(n);
    }
    if (calls.empty()) return earliest;
    fault added{.what = pick_.among(applicable_faults()), .from = pick_.among(calls)};
    added.client = made_.steps[added.from].client;
    added.until = std::min(added.from + (spans_steps(added.what) ? 2 + pick_.below(2) : 1),
                           made_.steps.size());
    if (added.what != fault_kind::latency) {
      // ZooKeeper and SQL clients send several requests in most calls.
      const bool is_chatty = about_.has(feature::session_bound);
      added.at =
          request_point{"", static_cast<std::uint32_t>(1 + pick_.below(is_chatty ? 2 : 4) / 3 +
                                                       (is_chatty ? pick_.below(2) : 0))};
    }
    made_.faults.push_back(added);
    return added.until;
  }

  const subject& about_;
  choices pick_;
  sequence made_{.needs_its_faults = false};
  std::array<state, generated_clients> states_{};
  bool has_outlasted_ = false;
};

using failure_test = std::function<task<bool>(sequence)>;

struct removal {
  std::vector<std::size_t> parts;
  bool fails = false;
};

task<void> try_removal(const sequence& whole, removal& tried, const failure_test& still_fails) {
  sequence smaller = without_parts(whole, tried.parts);
  if (smaller.steps.empty()) co_return;
  tried.fails = co_await still_fails(std::move(smaller));
}

// Keeps the removals after which the sequence still fails.
task<void> try_removals(loop& l, const sequence& whole, std::vector<removal>& all,
                        const failure_test& still_fails) {
  scope playing{l};
  for (removal& tried : all) playing.spawn(try_removal(whole, tried, still_fails));
  co_await playing.join();
  std::erase_if(all, [](const removal& tried) { return !tried.fails; });
}

}  // namespace

sequence generate_sequence(const subject& s, std::uint64_t seed, std::uint64_t number) {
  return sequence_generator(s, seed, number).generate();
}

sequence with_ending(const subject& s, sequence generated) {
  const auto count = static_cast<std::uint8_t>(generated.cast.size());
  const auto each = [&generated, count](action what, duration span = {}) {
    for (std::uint8_t n = 0; n < count; ++n) generated.steps.push_back({what, n, 0, span});
  };
  each(action::guard, duration{1});
  for (std::uint8_t round = 0; round < count; ++round) each(action::leave);
  // A's next acquire could free what it has left behind, so another process looks first.
  const auto outsider = static_cast<std::uint8_t>(
      std::ranges::max_element(generated.cast, {}, &cast_member::process) - generated.cast.begin());
  for (const std::uint8_t key : distinct(generated.steps, &step::key)) {
    cases::append(generated, {cases::take(outsider, key), cases::release(outsider)});
  }
  bool has_held_long = !s.can_keep() || generated.timing != pace::expiring;
  for (std::uint8_t n = 0; n < count; ++n) {
    const bool is_victim = std::ranges::count(generated.faults, n, &fault::client) > 0;
    const bool holds_long = is_victim && !std::exchange(has_held_long, true);
    const auto next = static_cast<std::uint8_t>((n + 1) % count);
    cases::append(generated, {cases::take(n), cases::keep(n)});
    if (is_victim) cases::append(generated, {cases::guard(next, duration{holds_long ? 0 : 1})});
    cases::append(generated, {cases::release(n)});
  }
  return generated;
}

std::string reason_against(const subject& s, const sequence& generated) {
  if (s.has(feature::optimistic)) return "an optimistic lock has no holder";
  const bool is_pair = s.has_reader() || s.has_writer();
  if (most_holders(s) == 0 && !is_pair) return "the lock admits any number of holders";
  const auto is_half = [](const cast_member& c) { return c.uses >= side::reader; };
  if (!is_pair && std::ranges::any_of(generated.cast, is_half))
    return "the lock has no shared mode";
  for (const cast_member& member : generated.cast) {
    const auto first = std::ranges::find(generated.cast, member.process, &cast_member::process);
    if (first->uses != member.uses && !s.can_mix_modes()) return "a process can use only one mode";
    if (&*first != &member && s.is_serial) return "the adapter handles one request at a time";
  }
  for (const fault& f : generated.faults) {
    std::string reason = reason_against(s, f.what);
    if (!reason.empty()) return reason;
    if (f.error > 0 && f.error >= errors_of(s).size()) return "the server has no such error";
  }
  return {};
}

std::size_t count_parts(const sequence& generated) {
  return generated.steps.size() + generated.faults.size();
}

sequence without_parts(const sequence& generated, const std::vector<std::size_t>& parts) {
  const auto is_removed = [&parts](std::size_t part) {
    return std::ranges::count(parts, part) > 0;
  };
  const auto new_place = [&parts](std::size_t old) {
    return old - static_cast<std::size_t>(
                     std::ranges::count_if(parts, [old](std::size_t part) { return part < old; }));
  };
  sequence smaller = generated;
  smaller.steps.clear();
  smaller.faults.clear();
  for (std::size_t n = 0; n < generated.steps.size(); ++n) {
    if (!is_removed(n)) smaller.steps.push_back(generated.steps[n]);
  }
  for (std::size_t n = 0; n < generated.faults.size(); ++n) {
    fault kept = generated.faults[n];
    if (is_removed(generated.steps.size() + n) || is_removed(kept.from)) continue;
    kept.from = new_place(kept.from);
    kept.until = new_place(kept.until);
    smaller.faults.push_back(kept);
  }
  return smaller;
}

// A sequence takes seconds, so each round plays all of its candidates at once: first without each
// part, and then without more and more of the parts that were not needed.
task<sequence> shrink(loop& l, sequence failing, failure_test still_fails, time_point end) {
  while (l.now() < end) {
    std::vector<removal> singles;
    singles.reserve(count_parts(failing));
    for (std::size_t n = 0; n < count_parts(failing); ++n) singles.push_back({{n}});
    co_await try_removals(l, failing, singles, still_fails);
    if (singles.empty()) break;
    std::vector<removal> groups;
    std::vector<std::size_t> parts;
    for (const removal& single : singles) {
      parts.push_back(single.parts.front());
      if (parts.size() > 1) groups.push_back({parts});
    }
    co_await try_removals(l, failing, groups, still_fails);
    failing = without_parts(failing, groups.empty() ? singles.front().parts : groups.back().parts);
  }
  co_return failing;
}

}  // namespace lockmark::audit
