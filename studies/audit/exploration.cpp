#include "studies/audit/exploration.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "studies/audit/cases/steps.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t max_points = 12;
// The timeouts of A's call, which are the same in the recording and under a fault.
constexpr duration usual_wait = 1s;
constexpr duration timeout_wait = 700ms;

bool is_try(phase in) {
  return in == phase::free_try || in == phase::refused_try;
}
bool is_behind_b(phase in) {
  return in == phase::wait || in == phase::timeout || in == phase::refused_try;
}

struct listed_fault {
  fault_kind what;
  std::string name;
  std::string title;
  std::uint8_t error = 0;
  bool rival_releases = false;  // in a race
};

std::vector<listed_fault> faults_of(const subject& s, phase in) {
  std::vector<listed_fault> all{
      {fault_kind::lost_request, "lost-request", "the request is lost"},
      {fault_kind::lost_reply, "lost-reply", "the reply is lost"},
      {fault_kind::late_reply, "late-reply", "the reply comes after the client's timeout"},
      {fault_kind::slow_reply, "slow-reply", "the reply uses up a third of the lease"},
      {fault_kind::delayed_reply, "delayed-reply",
       "the reply comes after the lease or session ends"},
      {fault_kind::reset, "reset", "the connection is reset"},
      {fault_kind::close, "close", "the server closes the connection instead of replying"},
      {fault_kind::kill, "kill", "the caller is killed"},
      {fault_kind::pause, "pause", "the caller is paused until the lease or session ends"},
      {fault_kind::cancel, "cancel", "the call is cancelled"},
      {fault_kind::race, "race", "the other client acts just before the request"},
      {fault_kind::error_reply, "error-reply", "the server replies with an error"},
      {fault_kind::outage, "outage", "an outage begins that outlasts the lease and the retries"},
  };
  if (in == phase::renew && s.renews_itself) {
    all.push_back({fault_kind::cache_miss, "overlap-request", "the release overtakes the request"});
    all.push_back({fault_kind::held_reply, "overlap-reply", "the release overtakes the reply"});
  }
  if (in == phase::acquire && s.has(feature::fencing_token)) {
    all.push_back({fault_kind::race, "overtaken",
                   "the other client acquires and releases just before the request", 0, true});
  }
  // A waiter mostly repeats the requests of `acquire`, so its other errors are left to the
  // generator.
  if (is_behind_b(in) || is_try(in)) return all;
  const std::vector<std::string_view> errors = errors_of(s);
  for (std::size_t n = 1; n < errors.size(); ++n) {
    all.push_back({fault_kind::error_reply, fmt::format("error-{}", errors[n]),
                   fmt::format("the server replies with the error {}", errors[n]),
                   static_cast<std::uint8_t>(n)});
  }
  return all;
}

struct recorded_request {
  recorded_point point;
  std::pair<std::uint64_t, std::uint64_t> exchange;  // with its connection
  std::string reply_kind{};
  std::size_t burst_size = 0;  // 0 if the protocol is known
};

struct recording {
  void add(std::uint64_t connection, const wire_message& m) {
    if (m.role == wire_role::request) {
      const std::uint32_t occurrence = ++counts[{follows_release, m.name}];
      requests.push_back({{{m.name, occurrence}, follows_release}, {connection, m.exchange}});
    }
    const auto asked =
        std::ranges::find(requests, std::pair{connection, m.exchange}, &recorded_request::exchange);
    if (asked == requests.end()) return;
    if (m.role == wire_role::reply) {
      asked->reply_kind = first_word_of(m);
    } else if (m.is_burst) {
      asked->burst_size += m.bytes.size();
    }
  }

  phase in = phase::acquire;
  bool follows_release = false;
  std::vector<recorded_request> requests{};
  std::map<std::pair<bool, std::string>, std::uint32_t> counts{};
};

// A request is a repetition if its predecessor and its kind of reply were seen together before.
// Bursts are compared by their sizes, which is a guess, so only where a loop is likely.
std::vector<recorded_point> distinct_points(const recording& seen) {
  const auto has_keyed_connection = [](const recorded_request& r) {
    return r.point.request.name != keyless_burst_name;
  };
  // Possible heartbeats come last, so that the numbers of the other cases do not depend on them.
  std::vector<recorded_request> ordered = seen.requests;
  const bool has_keys = std::ranges::any_of(ordered, has_keyed_connection);
  std::stable_partition(ordered.begin(), ordered.end(), has_keyed_connection);
  std::ranges::stable_partition(
      ordered, [](const recorded_request& r) { return r.point.request.name != keepalive_name; });
  const bool may_poll = seen.in == phase::wait || seen.in == phase::timeout;
  std::vector<recorded_point> points;
  std::set<std::tuple<bool, std::string, std::string, std::string>> known;
  std::string previous;
  for (const recorded_request& r : ordered) {
    const bool is_polling = may_poll && !r.point.follows_release;
    const bool may_repeat =
        r.burst_size == 0 || is_polling || (has_keys && !has_keyed_connection(r));
    std::string kind = fmt::format("{} {}", r.point.request.name, r.burst_size);
    const bool is_new = known.emplace(r.point.follows_release, previous, kind, r.reply_kind).second;
    // A loop whose sizes vary must leave room for the requests after the release.
    const std::size_t room = r.burst_size > 0 && is_polling ? max_points / 2 : max_points;
    if ((is_new || !may_repeat) && points.size() < room) points.push_back(r.point);
    previous = std::move(kind);
  }
  return points;
}

task<void> perform_recorded(stage& s, party a, party b, std::shared_ptr<recording> seen) {
  const duration grace = s.about().tolerance;
  if (seen->in == phase::renew && s.about().renews_itself) {
    const time_point end = s.in(a.lease());
    while (seen->requests.empty() && s.l().now() < end) co_await s.l().sleep_for(10ms);
  } else if (seen->in == phase::renew || seen->in == phase::release) {
    const operation what = seen->in == phase::renew ? operation::renew : operation::release;
    co_await a.make_call(what, usual_wait, grace);
  } else if (seen->in == phase::wait) {
    const call_ptr waiting = a.start(operation::acquire, patience, grace);
    const bool has_returned = co_await a.finish(waiting, 700ms);
    if (has_returned) stage::skip("acquire does not wait");
    // A's next request is then its first after the release, unless the release waits for A.
    a.network().set(proxy_mode::hold);
    const call_ptr released = b.start(operation::release, patience, 0s);
    seen->follows_release = co_await b.finish(released, a_moment);
    a.network().set(proxy_mode::pass);
    co_await b.finish(released, patience);
    if (!released->succeeded()) stage::give_up("the holder could not release its lock");
    seen->follows_release = true;
    co_await a.finish(waiting, 2 * grace);
    if (!waiting->succeeded()) stage::give_up("a waiter did not get the released lock");
  } else if (is_try(seen->in)) {
    co_await a.make_call(operation::acquire, 0s, grace);
  } else {
    co_await a.make_call(operation::acquire, seen->in == phase::timeout ? timeout_wait : usual_wait,
                         grace);
  }
  co_await s.l().sleep_for(100ms);  // for requests that the call did not wait for
}

// Whether the server never executes the request.
bool is_undelivered(fault_kind what) {
  return what == fault_kind::lost_request || what == fault_kind::reset ||
         what == fault_kind::error_reply;
}

bool overlaps_release(fault_kind what) {
  return what == fault_kind::cache_miss || what == fault_kind::held_reply;
}

// A long lease shows whether a lock was left behind, and a short one whether it expires.
pace pace_for(const subject& s, phase in, fault_kind what) {
  const bool is_watchdog = in == phase::renew && s.renews_itself;
  if (outlasts_lease(what) || what == fault_kind::kill || what == fault_kind::slow_reply)
    return pace::expiring;
  if (is_watchdog)
    return what == fault_kind::race || overlaps_release(what) ? pace::expiring : pace::roomy;
  if (in == phase::renew && is_undelivered(what) && !s.cannot_take_over) return pace::expiring;
  if (!s.has(feature::lease) || s.cannot_take_over) return pace::lasting;
  // An error at a release must not hide behind a short lease, but a watchdog must be seen to stop.
  if (in == phase::release)
    return what == fault_kind::reset && s.renews_itself ? pace::roomy : pace::lasting;
  const bool may_leave_lease =
      what == fault_kind::reset || what == fault_kind::error_reply || what == fault_kind::cancel;
  return may_leave_lease ? pace::expiring : pace::lasting;
}

// A waiter must still be waiting when the fault has ended, and long enough to show a missed
// release.
duration wait_under(const subject& s, phase in, fault_kind what) {
  if (in != phase::wait) return in == phase::timeout ? timeout_wait : usual_wait;
  const duration afterwards = 2 * s.tolerance + 2s;
  if (outlasts_lease(what)) return time_to_outlast(contract_of(s, pace::expiring)) + afterwards;
  if (what == fault_kind::late_reply) return longest_lateness + afterwards;
  return what == fault_kind::lost_request ? longest_loss + afterwards : afterwards;
}

// A performs the operation, and suffers the fault at the point.
sequence plan_under_fault(const subject& s, phase in, const recorded_point& at,
                          const listed_fault& listed) {
  const fault_kind what = listed.what;
  using namespace cases;  // NOLINT(google-build-using-namespace): the steps read like a script
  sequence planned{.timing = pace_for(s, in, what), .cast = apart(3)};
  const bool b_holds = is_behind_b(in);
  step faulted = is_try(in) ? try_once(A) : wait(A, wait_under(s, in, what));
  if (b_holds) append(planned, {take(B), keep(B)});
  // A renewal that only claims success must promise clearly more than the first lease, which etcd
  // revokes up to 500 ms late.
  const bool checks_extension = in == phase::renew && !s.renews_itself && is_undelivered(what);
  if (in == phase::renew || in == phase::release) {
    append(planned, {take(A), sleep(checks_extension ? s.lease * 6 / 10 : 50ms)});
    faulted = in == phase::renew ? renew(A) : release(A);
  }
  if (at.follows_release) append(planned, {std::exchange(faulted, release(B)), sleep()});
  const bool b_still_holds = b_holds && !at.follows_release;
  const fault strikes{.what = what, .at = at.request, .error = listed.error};
  if (outlasts_lease(what)) {
    // If both had the same lease, a late renewal of B's lock would change it too little to show.
    planned.cast[B].has_long_lease = in == phase::renew && s.can_mix_leases;
    append_under(planned, strikes, {faulted, take(B)});
  } else if (overlaps_release(what)) {
    append_under(planned, strikes, {faulted, release(A)});
    append(planned, {release(A), settle(), take(B), sleep(), release(B), take(A), release(A)});
    return planned;
  } else if (listed.rival_releases) {
    append_under(planned, strikes, {faulted, probe(B), release(B)});
  } else if (what == fault_kind::race) {
    append_under(planned, strikes, {faulted, b_still_holds ? release(B) : probe(B)});
  } else if (in == phase::wait && b_still_holds) {
    // A request that waits on the server gets its reply only after the release.
    append_under(planned, strikes, {faulted, sleep(), release(B)});
  } else {
    append_under(planned, strikes, {faulted});
  }
  if (in == phase::wait && b_still_holds && outlasts_lease(what)) {
    append(planned, {sleep(1s), release(B)});
  }
  if (what == fault_kind::slow_reply) append(planned, {finish(A), take(B)});
  if (checks_extension) append(planned, {finish(A), guard(C)});
  // A's next calls could free, by accident, a lock that its release has left behind.
  if (in == phase::release && is_undelivered(what)) {
    append(planned, {finish(A), release(A), take(C), release(C)});
  }
  append_aftermath(s, planned);
  // Once A has worked again, this fault no longer explains an error.
  if (what == fault_kind::error_reply || what == fault_kind::cancel)
    append(planned, {take(A), release(A)});
  return planned;
}

}  // namespace

std::string_view name_of(phase p) {
  constexpr std::array<std::string_view, 7> names{"acquire", "wait", "timeout",    "renew",
                                                  "release", "try",  "refused-try"};
  return names.at(static_cast<std::size_t>(p));
}

task<void> record(stage& s, phase in, std::vector<recorded_point>& points) {
  const bool is_watchdog = in == phase::renew && s.about().renews_itself;
  const role victim{.lease = lease_at(s.about(), is_watchdog ? pace::expiring : pace::lasting),
                    .is_victim = true};
  const party a = co_await s.join(victim);
  const party b = co_await s.join_rival({.lease = victim.lease});
  if (is_behind_b(in)) co_await b.take();
  if (in == phase::renew || in == phase::release) {
    co_await a.take();
    co_await s.l().sleep_for(50ms);
  }
  const auto seen = std::make_shared<recording>();
  seen->in = in;
  a.process().observers[clients_per_session] = [&s, seen](std::uint64_t connection,
                                                          const wire_message& m) {
    if (m.role == wire_role::reply || !s.is_for_other_key(m)) seen->add(connection, m);
  };
  co_await perform_recorded(s, a, b, seen);
  a.process().observers.erase(clients_per_session);
  points = distinct_points(*seen);
  if (points.empty())
    stage::miss_premise(verdict::skip, premise::fault,
                        "the operation sent no request that a fault can strike");
}

std::string reason_to_skip(const subject& s, phase in) {
  if (s.has(feature::optimistic)) return "an optimistic lock has no holder";
  if (s.in_process) return "there is no TCP connection for the proxy";
  if (!has_rival(s)) return "the lock admits any number of holders";
  if (is_try(in) && s.cannot_try) return no_try_lock;
  if (in == phase::timeout && s.client.has_no_timeout) return "acquire has no timeout";
  if (in == phase::renew && s.renews_itself && s.expires_late()) return reason_against_takeover(s);
  const bool renews = s.renews_itself || s.can_renew();
  return in == phase::renew && !renews ? "the lock has no renew operation" : "";
}

std::vector<audit_case> exploration_cases(const subject& s, phase in,
                                          const std::vector<recorded_point>& points,
                                          const attempt& recording, bool errors_only) {
  std::vector<audit_case> all;
  for (const listed_fault& f : faults_of(s, in)) {
    if (errors_only && f.what != fault_kind::error_reply && f.what != fault_kind::reset) continue;
    if (f.what == fault_kind::cancel && in == phase::renew) continue;
    if (f.what == fault_kind::slow_reply && in != phase::acquire && in != phase::renew) continue;
    std::string reason = reason_against(s, f.what);
    if (points.empty() && recording.is == verdict::skip) reason = recording.finding;
    if (points.empty() || !reason.empty()) {
      all.push_back({.id = fmt::format("{}.{}.N", name_of(in), f.name),
                     .title = fmt::format("at each request of {}, {}", name_of(in), f.title),
                     .skip_reason = reason,
                     .doubt = "the operation does not work without a fault: " + recording.finding,
                     .unmet_premise = recording.unmet_premise});
      continue;
    }
    // An outage is long, so it begins only at the first and the last request.
    for (std::size_t n = 0; n < points.size(); ++n) {
      if (f.what == fault_kind::outage && n > 0 && n + 1 < points.size()) continue;
      const bool is_long = outlasts_lease(f.what) || f.what == fault_kind::late_reply ||
                           pace_for(s, in, f.what) == pace::roomy;
      all.push_back({.id = fmt::format("{}.{}.{}", name_of(in), f.name, n + 1),
                     .title = fmt::format("at request {} of {} ({}), {}", n + 1, name_of(in),
                                          points[n].request.name, f.title),
                     .play =
                         [in, at = points[n], f](stage& on) {
                           return play_sequence(on, plan_under_fault(on.about(), in, at, f));
                         },
                     .takes = is_long ? length::lengthy : length::slow});
    }
  }
  return all;
}

}  // namespace lockmark::audit
