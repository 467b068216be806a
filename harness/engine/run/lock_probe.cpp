#include "harness/engine/run/lock_probe.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <vector>

#include "harness/api/external_session.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/redact.hpp"
#include "harness/engine/doctor/client_pair.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

std::uint32_t probed_key(const config::job& job) {
  return static_cast<std::uint32_t>(job.key_count() - 1);
}

class lock_probe {
 public:
  // B must be refused throughout this many periods before the lock counts as stuck.
  static constexpr int blocked_periods = 2;
  static constexpr duration blocked_period = 1500ms;

  lock_probe(loop& l, const setup& s, const description& server)
      : loop_(l),
        setup_(s),
        key_(probed_key(s.job)),
        is_optimistic_(s.lock.has.has(feature::optimistic)),
        has_no_timeout_(declared_in(server).has_no_timeout),
        places_(is_optimistic_ ? 1 : std::max(s.holders, 1U)),
        clients_(l, s.behind, model()) {}

  task<probe_finding> run();

 private:
  // The job's lease and timeouts are not used, because they may be too short for this machine. The
  // lease outlasts the blocked periods, and is short enough to wait for if a release gets lost.
  static constexpr duration lease = 5s;
  static constexpr duration login_within = 5s;
  static constexpr duration first_wait = 2s;
  static constexpr duration free_key_wait = 800ms;
  static constexpr duration held_key_wait = 100ms;
  static constexpr duration grace = 2s;
  static constexpr duration slowest_latency = 1500ms;
  static constexpr int double_grants_for_proof = 3;
  static constexpr int most_rounds = 8;
  static constexpr int most_errors = 6;
  static constexpr std::uint32_t most_permits = 64;

  enum class round_result : std::uint8_t { correct, two_holders, undecided };
  struct stays_locked {};
  using holder = std::pair<session*, std::uint32_t>;  // an instance and its client

  instance model() const;
  task<void> connect();
  task<probe_finding> decide();
  task<void> time_lone_calls(probe_finding& found);
  task<round_result> play_round(bool is_first);
  task<round_result> exclusive_round(bool is_first);
  task<round_result> shared_round();
  task<round_result> optimistic_round();
  task<grant> take(session& who, std::uint32_t client);
  task<void> recover(session& who, request r, outcome<grant> reply);
  task<outcome<nothing>> release(session& who, std::uint32_t client);
  task<bool> release_all();
  task<void> finish(bool load_follows);
  void note_error(std::string text, bool may_hold);
  round_result undecided(std::string why);
  request request_of(std::uint32_t client, duration wait) const;
  std::string passed_text() const;
  probe_finding inconclusive(std::string_view why) const;
  duration latency() const { return std::min(latency_.value_or(0s), slowest_latency); }
  bool interrupted() const { return setup_.interrupts != nullptr && *setup_.interrupts > 0; }

  loop& loop_;
  const setup& setup_;
  const std::uint32_t key_;
  const bool is_optimistic_;
  const bool has_no_timeout_;
  const std::uint32_t places_;  // A takes all of them
  doctor::client_pair clients_;
  std::vector<holder> held_;
  std::optional<duration> latency_;  // the shortest time in which A took its places
  duration fastest_acquire_ = duration::max();
  duration fastest_release_ = duration::max();
  time_point give_up_at_;
  time_point may_be_held_until_{};  // because of a call that is in doubt
  bool was_granted_ = false;
  bool is_changing_key_ = false;  // in a release, or in an acquire of the free key
  // After an error or a stall, a refusal no longer proves that a release had no effect.
  bool trusts_refusals_ = true;
  int blocked_ = 0;  // periods
  int errors_ = 0;
  std::string obstacle_;  // the latest reason why there is no proof
};

instance lock_probe::model() const {
  const auto instances = static_cast<std::uint32_t>(setup_.job.instances);
  return {.id = setup_.run_id,
          .number = instances,
          .clients = places_,
          .session_timeout = setup_.job.session_timeout,
          .instances = instances,
          .connections = setup_.job.connections,
          .lease = lease};
}

task<probe_finding> lock_probe::run() {
  probe_finding found;
  std::exception_ptr fatal;
  try {
    co_await connect();
    found = co_await decide();
  } catch (const stays_locked&) {
    found = {
        probe_state::never_freed,
        "the lock probe found that a release does not free the lock: the key was refused for "
        "1.5 s after its release, twice (set probe=false if the lock has a minimum hold time)"};
  } catch (const std::exception& e) {
    found = inconclusive(e.what());
    // A call that fails halfway can leave the key locked. The load would then never reach the
    // error, and would report the lock as stuck.
    if (is_changing_key_ && !setup_.external) fatal = std::current_exception();
  }
  if (fatal) {
    co_await finish(false);
    std::rethrow_exception(fatal);
  }
  if (!found.has_failed()) co_await time_lone_calls(found);
  co_await finish(!found.has_failed());
  co_return found;
}

task<void> lock_probe::connect() {
  if (interrupted()) throw std::runtime_error("it was interrupted");
  if (places_ > most_permits) {
    throw std::runtime_error(fmt::format("the semaphore has more than {} permits", most_permits));
  }
  if (setup_.keys.is_large()) setup_.keys.dirty().add(key_);
  scope opening(loop_);
  for (std::uint32_t which = 0; which < 2; ++which) {
    opening.spawn(clients_.open(which, loop_.now() + login_within));
    if (setup_.behind.logins_at_once() < 2) co_await opening.join();
  }
  co_await opening.join();
  give_up_at_ = loop_.now() + first_wait / 2;
}

task<probe_finding> lock_probe::decide() {
  int double_grants = 0;
  for (int round = 0; round < most_rounds && errors_ < most_errors; ++round) {
    const round_result seen = co_await play_round(round == 0);
    const bool released = co_await release_all();
    if (seen == round_result::correct && double_grants > 0) {
      co_return inconclusive("A and B held the lock together, but not every time");
    }
    if (seen == round_result::correct && released) {
      co_return probe_finding{probe_state::passed, passed_text()};
    }
    if (seen == round_result::two_holders) {
      obstacle_ = "A and B both got the lock";
      if (is_optimistic_ && setup_.lock.promises == safety::none) {
        co_return inconclusive("A and B committed the same version, which this lock permits");
      }
      if (++double_grants == double_grants_for_proof) break;
    } else if (loop_.now() > give_up_at_) {
      break;
    }
  }
  if (double_grants < double_grants_for_proof) {
    co_return inconclusive(obstacle_.empty() ? "no round gave a clear result" : obstacle_);
  }
  const char* const text =
      is_optimistic_ ? "the lock probe found a lost update: A and B committed the same version"
                     : "the lock probe found two holders: B was granted the lock while A held it";
  co_return probe_finding{probe_state::granted_twice, text};
}

// The first calls of a client also connect and load code. If they were slow, more cycles show
// whether every call is.
task<void> lock_probe::time_lone_calls(probe_finding& found) {
  constexpr int most_cycles = 30;
  if (is_optimistic_ || errors_ > 0 || !was_granted_ || !held_.empty()) co_return;
  const auto is_slow = [this] { return std::max(fastest_acquire_, fastest_release_) >= slow_call; };
  if (is_slow()) fastest_acquire_ = fastest_release_ = duration::max();
  const time_point until = loop_.now() + 300ms;
  try {
    for (int cycle = 0; cycle < most_cycles && is_slow() && loop_.now() < until; ++cycle) {
      co_await take(clients_.a(), 0);
      const auto released = co_await release(clients_.a(), 0);
      if (!released.done()) co_return;
    }
  } catch (...) {
    co_return;  // the load meets the same problem and reports it
  }
  found.lone_acquire = fastest_acquire_;
  found.lone_release = fastest_release_;
}

task<lock_probe::round_result> lock_probe::play_round(bool is_first) {
  if (is_optimistic_) return optimistic_round();
  return setup_.holders == 0 ? shared_round() : exclusive_round(is_first);
}

task<lock_probe::round_result> lock_probe::exclusive_round(bool is_first) {
  session& a = clients_.a();
  session& b = clients_.b();
  const time_point began = loop_.now();
  time_point valid_until = time_point::max();
  for (std::uint32_t client = 0; client < places_; ++client) {
    const grant granted = co_await take(a, client);
    valid_until = std::min(valid_until, granted.valid_until);
  }
  latency_ = std::min(latency_.value_or(duration::max()), loop_.now() - began);
  if (*latency_ > slowest_latency) co_return undecided("an acquire took too long");

  request contended = request_of(0, held_key_wait + 2 * latency());
  // An external client that has no timeout does not reply while it waits.
  if (setup_.external) contended.grace = 500ms;
  const auto reply = co_await b.acquire(contended);
  if (reply.done()) {
    held_.emplace_back(&b, 0);
    // A library may have a short lease of its own, so only an immediate grant is proof.
    const duration immediate = std::min<duration>(50ms + 5 * latency() / 2, 1s);
    const time_point limit = std::min(began + immediate, valid_until);
    if (loop_.now() < limit && a.alive()) co_return round_result::two_holders;
    co_return undecided("B was granted the lock, but A's lease or session may have ended");
  }
  if (!doctor::is_taken(reply)) {
    co_await recover(b, contended, reply);
    // The first call of a process may just be slow.
    const bool is_waiting = setup_.external && reply.in_doubt() &&
                            reply.why_in_doubt() == doubt::deadline &&
                            (has_no_timeout_ || !is_first);
    if (!is_waiting) co_return round_result::undecided;
  }

  const auto released = co_await release(a, 0);
  if (!released.done()) co_return round_result::undecided;
  const time_point limit = std::min(loop_.now() + 200ms + 4 * latency(), valid_until);
  co_await take(b, 0);
  if (loop_.now() < limit) co_return round_result::correct;
  co_return undecided("B got the lock so long after the release that it may have expired instead");
}

task<lock_probe::round_result> lock_probe::shared_round() {
  trusts_refusals_ = false;
  co_await take(clients_.a(), 0);
  co_await take(clients_.b(), 0);
  co_return round_result::correct;
}

task<lock_probe::round_result> lock_probe::optimistic_round() {
  trusts_refusals_ = false;
  co_await take(clients_.a(), 0);
  co_await take(clients_.b(), 0);
  const auto first = co_await release(clients_.a(), 0);
  if (!first.done()) co_return round_result::undecided;
  const auto second = co_await release(clients_.b(), 0);
  if (second.done()) co_return round_result::two_holders;
  if (!second.refused(refusal::conflict)) co_return round_result::undecided;
  co_await take(clients_.b(), 0);
  co_return round_result::correct;
}

// Acquires a key that should be free. Throws stays_locked, or runtime_error to give up.
task<grant> lock_probe::take(session& who, std::uint32_t client) {
  time_point since = loop_.now();
  while (!interrupted()) {
    const request r = request_of(client, latency_ ? free_key_wait + 2 * latency() : first_wait);
    clients_.forget_error();
    const time_point sent = loop_.now();
    is_changing_key_ = true;
    const auto reply = co_await clients_.acquire(who, r);
    is_changing_key_ = false;
    const time_point now = loop_.now();
    if (reply.done()) {
      fastest_acquire_ = std::min(fastest_acquire_, now - sent);
      if (!std::exchange(was_granted_, true)) give_up_at_ = now + lease + 1s;
      held_.emplace_back(&who, client);
      may_be_held_until_ = {};
      co_return reply.value();
    }
    if (doctor::is_taken(reply)) {
      obstacle_ = "a key that should be free was refused";
      if (now > r.deadline + 1s) trusts_refusals_ = false;
    } else {
      co_await recover(who, r, reply);
    }
    const bool is_evidence = trusts_refusals_ && latency_ && *latency_ <= slowest_latency;
    if (!is_evidence && (now > give_up_at_ || errors_ >= most_errors)) {
      throw std::runtime_error(obstacle_);
    }
    if (is_evidence && now - since >= blocked_period + 2 * latency()) {
      if (++blocked_ == blocked_periods) throw stays_locked{};
      // Some libraries report an outage as a timeout. A new connection tells the two apart.
      co_await clients_.open(2, now + login_within);
      since = loop_.now();
    }
    co_await loop_.sleep_for(doctor::retry_interval);
  }
  throw std::runtime_error("it was interrupted");
}

// After an acquire that ended with an error, and so may have taken the lock.
task<void> lock_probe::recover(session& who, request r, outcome<grant> reply) {
  note_error(clients_.failure_of("an acquire", reply), reply.in_doubt());
  if (!reply.in_doubt()) co_return;
  // The session of an external client releases a late grant by itself.
  if (setup_.external && reply.why_in_doubt() == doubt::deadline) co_return;
  r.deadline = loop_.now() + free_key_wait;
  [[maybe_unused]] const auto released = co_await who.release(r);
}

// Returns the first reply. After an error, it tries once more to free the key.
task<outcome<nothing>> lock_probe::release(session& who, std::uint32_t client) {
  std::erase(held_, holder{&who, client});
  clients_.forget_error();
  const time_point sent = loop_.now();
  is_changing_key_ = true;
  const auto reply = co_await who.release(request_of(client, first_wait));
  is_changing_key_ = false;
  if (reply.done()) fastest_release_ = std::min(fastest_release_, loop_.now() - sent);
  if (reply.done() || reply.refused(refusal::conflict)) co_return reply;
  if (reply.refused(refusal::not_owner)) {
    trusts_refusals_ = false;
    if (obstacle_.empty()) obstacle_ = clients_.failure_of("a release", reply);
    co_return reply;
  }
  note_error(clients_.failure_of("a release", reply), true);
  const auto again = co_await who.release(request_of(client, free_key_wait));
  if (again.done()) may_be_held_until_ = {};
  co_return reply;
}

// Returns whether every release was confirmed.
task<bool> lock_probe::release_all() {
  bool confirmed = true;
  while (!held_.empty()) {
    const holder last = held_.back();
    const auto reply = co_await release(*last.first, last.second);
    confirmed = confirmed && reply.done();
    // Otherwise each permit of a semaphore would wait for a server that is gone.
    if (reply.in_doubt() && held_.size() > 1) held_.clear();
  }
  co_return confirmed;
}

// Leaves the key and the server's connections free for the load.
task<void> lock_probe::finish(bool load_follows) {
  try {
    co_await release_all();
  } catch (const std::exception&) {
    held_.clear();  // the load meets the same error and reports it
  }
  const std::string error = co_await clients_.close();
  if (!load_follows) co_return;
  // An adapter that has died may have left the key locked, which the load would blame on the lock.
  if (setup_.external && was_granted_ && !error.empty() && !interrupted()) throw no_server(error);
  // A server needs a moment to notice that a connection was closed.
  time_point until = loop_.now() + doctor::retry_interval;
  if (setup_.lock.has.has(feature::lease)) until = std::max(until, may_be_held_until_);
  while (loop_.now() < until && !interrupted()) co_await loop_.sleep_for(doctor::retry_interval);
}

void lock_probe::note_error(std::string text, bool may_hold) {
  ++errors_;
  trusts_refusals_ = false;
  obstacle_ = std::move(text);
  if (may_hold && was_granted_) may_be_held_until_ = loop_.now() + lease;
}

lock_probe::round_result lock_probe::undecided(std::string why) {
  obstacle_ = std::move(why);
  return round_result::undecided;
}

request lock_probe::request_of(std::uint32_t client, duration wait) const {
  return {key_, client, lease, loop_.now() + wait, grace};
}

std::string lock_probe::passed_text() const {
  if (is_optimistic_) return "the lock probe passed: B's commit was rejected after A committed";
  if (setup_.holders == 0) return "the lock probe passed: A and B shared the read lock";
  return "the lock probe passed: B was refused while A held the lock, and got it after the release";
}

probe_finding lock_probe::inconclusive(std::string_view why) const {
  const std::string text = without_secrets(why, setup_.secrets);
  return {probe_state::inconclusive,
          "the lock probe was inconclusive: " + text.substr(0, text.find('\n'))};
}

}  // namespace

task<probe_finding> probe_lock(loop& l, const setup& s, description server) {
  lock_probe probe(l, s, server);
  co_return co_await probe.run();
}

void fail_for_probe(result& r) {
  if (!r.probe) return;
  r.how = ending::failed;
  r.why = r.probe->text;
  if (r.probe->state == probe_state::granted_twice) {
    (r.lock_has.has(feature::optimistic) ? r.found.lost_updates : r.found.certain_violations) = 1;
    return;
  }
  const duration blocked = lock_probe::blocked_periods * lock_probe::blocked_period;
  r.progress.suspects = r.progress.probed = 1;
  r.progress.keys.push_back({.key = probed_key(r.job),
                             .state = progress_state::stuck,
                             .blocked_ns = blocked.count(),
                             .summary = "STUCK: " + r.why});
}

}  // namespace lockmark::run
