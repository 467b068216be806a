// The sections of run.json about the wait profile and the server's resources.
#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/analysis/json_values.hpp"

namespace lockmark::run {
namespace {

json whole_ns(std::optional<double> ns) {
  return ns && std::isfinite(*ns) ? json(std::llround(*ns)) : json();
}

json shares_json(const waits::split& sums) {
  if (sums.attempts <= 0) return {};
  json shares;
  for (const waits::part p : waits::all_parts) shares[std::string(name_of(p))] = sums.share(p);
  // An acquire can take no time at all on a simulated clock.
  if (sums.total_ns() <= 0) shares["free"] = 1.0;
  return shares;
}

json mean_json(const waits::split& sums) {
  return sums.attempts > 0 ? whole_ns(sums.total_ns() / sums.attempts) : json();
}

// The shortest run of intervals in which the attempts with most of the wait ended. Null if the wait
// was spread over the run, or was too short to matter.
json when_json(const result& r) {
  constexpr double covered_share = 0.75;
  const double all_ns = r.totals.waited_ns();
  if (r.job.burst > 0 || all_ns < usual_stall_ns * static_cast<double>(r.attempts()) ||
      static_cast<double>(r.responses().at_quantile(1).value_ns) < slow_tail_ns)
    return {};
  json found;
  double shortest_s = r.window_s() / clear_factor, ns = 0;
  auto first = r.timeline.begin();
  for (const timeline_point& last : r.timeline) {
    for (ns += last.waited_ns; ns - first->waited_ns >= covered_share * all_ns; ++first)
      ns -= first->waited_ns;
    const double until_s = last.at_s + last.length_s;
    if (ns < covered_share * all_ns || until_s - first->at_s >= shortest_s) continue;
    shortest_s = until_s - first->at_s;
    found = {{"from_s", first->at_s}, {"until_s", until_s}, {"share", std::min(1.0, ns / all_ns)}};
  }
  return found;
}

json hottest_keys_json(const result& r) {
  json keys = json::array();
  for (const waits::key_wait& k : r.found.waits.keys) {
    keys.push_back({{"name", key_name(r, k.key)},
                    {"attempts", k.attempts},
                    {"wait_ns", k.wait_ns},
                    {"blocked_ns", k.blocked_ns}});
  }
  return keys;
}

json slow_attempt_json(const result& r, const waits::slow_attempt& a) {
  const auto time = [&r](std::int64_t at_ns) {
    return at_ns == waits::turn::open ? json() : json(at_ns - r.window_start_ns);
  };
  json holders;
  for (const char* column : {"client", "granted_ns", "release_sent_ns", "release_ended_ns"}) {
    holders[column] = json::array();
  }
  for (const waits::turn& t : a.turns) {
    holders["client"].push_back(t.client);
    holders["granted_ns"].push_back(time(t.granted_ns));
    holders["release_sent_ns"].push_back(time(t.release_sent_ns));
    holders["release_ended_ns"].push_back(time(t.release_ended_ns));
  }
  return {{"key", key_name(r, a.key)},     {"client", a.client},
          {"due_ns", time(a.due_ns)},      {"began_ns", time(a.began_ns)},
          {"ended_ns", time(a.ended_ns)},  {"granted", a.granted},
          {"parts", shares_json(a.parts)}, {"other_grants", a.other_grants},
          {"holders", std::move(holders)}};
}

json hang_json(const result& r) {
  if (!has_hung(r)) return {};
  json keys = json::array();
  for (const waits::key_queue& q : r.found.waits.at_end) {
    keys.push_back({{"name", key_name(r, q.key)},
                    {"holders", q.holders},
                    {"releasers", q.releasers},
                    {"waiters", q.waiters}});
  }
  return {{"server_replies", r.server_replied ? json(*r.server_replied) : json()},
          {"of_client", client_hangs(r)},
          {"text", text_of(describe_hang(r))},
          {"keys", std::move(keys)}};
}

}  // namespace

json waits_section(const result& r) {
  const waits::profile& profile = r.found.waits;
  const waits::split all = profile.all(), slowest = profile.slowest();
  const wait_analysis analysis(r);
  json j;
  j["all"] = shares_json(all);
  j["slowest"] = shares_json(slowest);
  j["when"] = when_json(r);
  j["mean_ns"] = mean_json(all);
  j["slowest_mean_ns"] = mean_json(slowest);
  j["lone_acquire_ns"] = whole_ns(analysis.lone_acquire_ns());
  j["lone_release_ns"] = whole_ns(analysis.lone_release_ns());
  j["keys"] = hottest_keys_json(r);
  j["slow_attempt"] = profile.slow ? slow_attempt_json(r, *profile.slow) : json();
  j["hang"] = hang_json(r);
  j["requests"] = json();  // `lockmark run` adds them afterwards
  return j;
}

json resources_section(const result& r) {
  json all = json::object();
  for (const resource_use& use : r.resources) {
    all[use.name] = {
        {"before", use.before}, {"peak", use.peak}, {"end", use.end}, {"growth", use.growth()}};
  }
  return all;
}

}  // namespace lockmark::run
