// Records the requests of an operation, and names the cases that they lead to.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "harness/audit/experiment.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t max_points = 12;

struct listed_fault {
  fault what;
  const char* name;
  const char* title;
};

constexpr auto listed_faults = std::to_array<listed_fault>({
    {fault::lost_request, "lost-request", "the request is lost"},
    {fault::lost_reply, "lost-reply", "the reply is lost"},
    {fault::late_reply, "late-reply", "the reply comes after the client's timeout"},
    {fault::delayed_reply, "delayed-reply", "the reply comes after the lease or session ends"},
    {fault::reset, "reset", "the connection is reset"},
    {fault::kill, "kill", "the caller is killed"},
    {fault::pause, "pause", "the caller is paused until the lease or session ends"},
    {fault::cancel, "cancel", "the call is cancelled"},
    {fault::race, "race", "the other client acts just before the request"},
});

struct recorded_request {
  request_point point;
  std::pair<std::uint64_t, std::uint64_t> exchange;  // with its connection
  std::string reply_kind{};
};

struct recording {
  void add(std::uint64_t connection, const wire_message& m) {
    if (m.role == wire_role::request) {
      const std::uint32_t occurrence = ++counts[{follows_release, m.name}];
      requests.push_back({{in, m.name, occurrence, follows_release}, {connection, m.exchange}});
    }
    if (m.role != wire_role::reply) return;
    const auto asked =
        std::ranges::find(requests, std::pair{connection, m.exchange}, &recorded_request::exchange);
    // The first word tells a refusal from a grant, unless it is a value such as the owner's id.
    if (asked == requests.end()) return;
    asked->reply_kind = m.text.substr(0, m.text.find_first_of(" \"/0123456789"));
  }

  phase in = phase::acquire;
  bool follows_release = false;
  std::vector<recorded_request> requests{};
  std::map<std::pair<bool, std::string>, std::uint32_t> counts{};
};

// A request is a repetition if its predecessor and its kind of reply were seen together before.
std::vector<request_point> distinct_points(const recording& seen) {
  std::vector<request_point> points;
  std::set<std::tuple<bool, std::string, std::string, std::string>> known;
  std::string previous;
  for (const recorded_request& r : seen.requests) {
    const bool is_new =
        known.emplace(r.point.follows_release, previous, r.point.name, r.reply_kind).second;
    if (is_new && points.size() < max_points) points.push_back(r.point);
    previous = r.point.name;
  }
  return points;
}

task<void> perform_recorded(stage& s, party a, party b, std::shared_ptr<recording> seen) {
  const duration grace = s.about().tolerance;
  if (seen->in == phase::renew && s.about().renews_itself) {
    std::function<bool()> has_renewed = [seen] { return !seen->requests.empty(); };
    co_await s.wait_for(std::move(has_renewed), a.lease());
  } else if (seen->in == phase::renew || seen->in == phase::release) {
    const operation what = seen->in == phase::renew ? operation::renew : operation::release;
    co_await a.make_call(what, usual_wait, grace);
  } else if (seen->in == phase::wait) {
    const call_ptr waiting = a.start(operation::acquire, patience, grace);
    const bool has_returned = co_await a.finish(waiting, 700ms);
    if (has_returned) stage::skip("acquire does not wait");
    co_await release_unseen(b, a);
    seen->follows_release = true;
    a.network().set(proxy_mode::pass);
    co_await a.finish(waiting, 2 * grace);
    if (!waiting->succeeded()) stage::give_up("a waiter did not get the released lock");
  } else {
    co_await a.make_call(operation::acquire, seen->in == phase::timeout ? timeout_wait : usual_wait,
                         grace);
  }
  co_await s.l().sleep_for(100ms);  // for requests that the call did not wait for
}

std::string reason_against(const subject& s, fault what) {
  const bool outlasts_lease = what == fault::delayed_reply || what == fault::pause;
  if (outlasts_lease && !s.can_expire()) return "the lock has no lease or session timeout";
  if (what == fault::cancel && !s.client.can_cancel) return "the client cannot cancel an acquire";
  return {};
}

}  // namespace

std::string_view name_of(phase p) {
  constexpr std::array<std::string_view, 5> names{"acquire", "wait", "timeout", "renew", "release"};
  return names.at(static_cast<std::size_t>(p));
}

task<void> release_unseen(party holder, party waiter) {
  waiter.network().set(proxy_mode::hold);
  co_await holder.give_up();
}

task<void> record(stage& s, phase in, std::vector<request_point>& points) {
  const bool is_watchdog = in == phase::renew && s.about().renews_itself;
  const role victim = is_watchdog ? s.short_lived_victim() : role{.is_victim = true};
  const party a = co_await s.join(victim);
  const party b = co_await s.join_rival();
  if (in == phase::wait || in == phase::timeout) co_await b.take();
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
  if (points.empty()) stage::skip("the operation sent no request through the proxy");
}

std::string reason_to_skip(const subject& s, phase in) {
  if (s.has(feature::optimistic)) return "an optimistic lock has no holder";
  if (s.in_process) return "there is no TCP connection for the proxy";
  if (most_holders(s) == 0 && !s.has_writer()) return "the lock admits any number of holders";
  if (in == phase::timeout && s.client.has_no_timeout) return "acquire has no timeout";
  const bool renews = s.renews_itself || (s.has(feature::renewable) && s.has(feature::lease));
  return in == phase::renew && !renews ? "the lock has no renew operation" : "";
}

std::vector<audit_case> exploration_cases(const subject& s, phase in,
                                          const std::vector<request_point>& points,
                                          const std::string& why_none) {
  std::vector<audit_case> all;
  for (const listed_fault& f : listed_faults) {
    if (f.what == fault::cancel && (in == phase::renew || in == phase::release)) continue;
    const std::string reason = points.empty() ? why_none : reason_against(s, f.what);
    if (points.empty() || !reason.empty()) {
      all.push_back({.id = fmt::format("{}.{}.N", name_of(in), f.name),
                     .title = fmt::format("at each request of {}, {}", name_of(in), f.title),
                     .skip_reason = reason});
      continue;
    }
    for (std::size_t n = 0; n < points.size(); ++n) {
      all.push_back(
          {.id = fmt::format("{}.{}.{}", name_of(in), f.name, n + 1),
           .title = fmt::format("at request {} of {} ({}), {}", n + 1, name_of(in), points[n].name,
                                f.title),
           .play = [at = points[n], what = f.what](stage& on) { return explore(on, at, what); },
           .is_slow = f.what == fault::delayed_reply || f.what == fault::pause ||
                      f.what == fault::kill || (f.what == fault::cancel && s.has(feature::lease))});
    }
  }
  return all;
}

}  // namespace lockmark::audit
