// The timeouts of a plan, and what they cost when a holder crashes.
#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "harness/base/strings.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

using json = nlohmann::ordered_json;

// The rule of three: of n holds none was longer, so with 95 % confidence at most 3/n are.
constexpr double none_seen = 3;
// A client that renews after each third of a lease may have only two thirds left when it pauses.
constexpr double renewal_factor = 1.5;

// The highest usual quantile that the samples support.
struct tail {
  double q = 0;
  double s = 0, low_s = 0, high_s = 0;
};

std::optional<tail> tail_of(const stats::histogram& h) {
  for (const double q : {0.999, 0.99, 0.9, 0.5}) {
    const auto i = stats::order_statistic_interval({h}, q);
    if (!i) continue;
    return tail{q, static_cast<double>(h.value_at_quantile(q)) / 1e9,
                static_cast<double>(i->low.value_ns) / 1e9,
                static_cast<double>(i->high.value_ns) / 1e9};
  }
  return std::nullopt;
}

// A quantile that reaches into the failed attempts says nothing about waiting times.
std::optional<tail> tail_of(const std::vector<stats::quantile_estimate>& all) {
  std::optional<tail> best;
  for (const auto& e : all) {
    if (!e.supported || e.interval.high.censored || e.q > 0.999 || (best && best->q >= e.q))
      continue;
    best = tail{e.q, static_cast<double>(e.value.value_ns) / 1e9,
                static_cast<double>(e.interval.low.value_ns) / 1e9,
                static_cast<double>(e.interval.high.value_ns) / 1e9};
  }
  return best;
}

std::string range_text(const tail& t) {
  return fmt::format("{} {} to {}", quantile_name(t.q), seconds_text(t.low_s),
                     seconds_text(t.high_s));
}

// Rounds up to two digits.
double generous(double s) {
  if (s <= 0) return 0;
  const double unit = std::pow(10, std::floor(std::log10(s)) - 1);
  return std::ceil(s / unit - 1e-9) * unit;
}

std::optional<plan_line> wait_line(const findings& f) {
  std::optional<tail> waits;
  for (const observation& block : f.search.confirming) {
    const auto own = tail_of(block.quantiles);
    if (own && (!waits || own->high_s > waits->high_s)) waits = own;
  }
  if (!waits || f.demand.patience_s == 0) return std::nullopt;
  const double limit_s = std::ranges::max(f.objectives, {}, &objective::limit_ns).limit_s();
  const double s = generous(std::max(waits->high_s, limit_s));
  return plan_line{"wait timeout",
                   seconds_text(s),
                   range_text(*waits),
                   "Covers normal queuing at the confirmed rate, and the objectives. Requests fail "
                   "if the holder of their key pauses or crashes for longer.",
                   {f.search.run},
                   {{"wait_s", s},
                    {"of_quantile", waits->q},
                    {"response_s", waits->s},
                    {"response_low_s", waits->low_s},
                    {"response_high_s", waits->high_s}}};
}

// The durations that a lease has to cover, apart from the pause.
struct lease_basis {
  tail hold;
  double longest_hold_s = 0;
  std::int64_t holds = 0;
  tail lag;  // between the time at which a renewal is due and the server's reply
  std::string lag_of;
  std::vector<std::string> runs;
};

std::optional<lease_basis> basis_of(const findings& f, const observation& holding,
                                    const observation* renewing) {
  const bool is_confirmed = !f.search.confirming.empty();
  const auto times = [&](stats::histogram observation::* of) {
    return is_confirmed ? f.search.confirmed_times(of) : holding.*of;
  };
  const stats::histogram hold = times(&observation::hold);
  const auto renewals = renewing == nullptr ? std::nullopt : tail_of(renewing->renewal);
  const auto holds = tail_of(hold);
  const auto lag = renewals ? renewals : tail_of(times(&observation::release));
  if (!holds || !lag) return std::nullopt;
  lease_basis basis{
      .hold = *holds,
      .longest_hold_s = std::max(f.demand.longest_hold_s, static_cast<double>(hold.max_ns()) / 1e9),
      .holds = hold.count(),
      .lag = *lag,
      .lag_of = renewals ? "renewals" : "releases",
      .runs = {is_confirmed ? f.search.run : holding.run}};
  if (renewals) basis.runs.push_back(renewing->run);
  return basis;
}

struct expiry {
  double lease_s = 0;    // without renewals
  double renewed_s = 0;  // with renewals or heartbeats

  expiry(const findings& f, const lease_basis& b)
      : lease_s(generous((2 * b.longest_hold_s) + f.pause_s + b.lag.high_s)),
        renewed_s(generous(std::max(0.1, renewal_factor * (f.pause_s + (4 * b.lag.high_s))))) {}
};

std::string expiry_text(const findings& f, const lease_basis& b, const expiry& e) {
  const std::string pause =
      fmt::format("a pause or failover of {} (--pause)", seconds_text(f.pause_s));
  if (f.what.leased) {
    return fmt::format("Covers {}, twice the longest hold of {}, and one command.{}", pause,
                       seconds_text(b.longest_hold_s),
                       f.what.renewable
                           ? fmt::format(" If clients renew after each third of the lease, use {} "
                                         "for any hold time.",
                                         seconds_text(e.renewed_s))
                           : "");
  }
  if (f.what.shares_session) {
    return fmt::format(
        "The lock ends with its session. This timeout covers {} that starts just before a "
        "heartbeat is due. Check that the server permits it.",
        pause);
  }
  if (f.what.session_bound) {
    return fmt::format(
        "The lock ends with its connection. Keep idle timeouts on the server and on proxies above "
        "{}, which covers the hold and {}. A failover of the server releases the lock.",
        seconds_text(e.lease_s), pause);
  }
  return f.what.optimistic ? "An optimistic lock holds nothing that could expire."
                           : "This lock never expires, so no pause can break it.";
}

plan_line lease_line(const findings& f, const lease_basis& b, const expiry& e, double wanted) {
  const double lost = wanted * std::min(1.0, none_seen / static_cast<double>(b.holds));
  const bool has_session = !f.what.leased && f.what.shares_session;
  std::string value = f.what.leased ? seconds_text(e.lease_s) : "none";
  if (has_session) value = "session timeout of " + seconds_text(e.renewed_s);
  return {"lease",
          value,
          fmt::format("hold {}; {} {}", range_text(b.hold), b.lag_of, range_text(b.lag)),
          expiry_text(f, b, e),
          b.runs,
          {{"lease_s", f.what.leased ? json(e.lease_s) : json()},
           {"session_timeout_s", has_session ? json(e.renewed_s) : json()},
           {"pause_s", f.pause_s},
           {"longest_hold_s", b.longest_hold_s},
           {"losses_per_s_at_most", lost},
           {"lease_of_quantile_s", generous(b.hold.high_s + f.pause_s + b.lag.high_s)},
           {"losses_per_s_of_quantile", wanted * (1 - b.hold.q)},
           {"lease_renewed_every_third_s", f.what.renewable ? json(e.renewed_s) : json()},
           {"hold_quantile", b.hold.q},
           {"hold_s", b.hold.s},
           {"hold_low_s", b.hold.low_s},
           {"hold_high_s", b.hold.high_s},
           {"lag_of", b.lag_of},
           {"lag_quantile", b.lag.q},
           {"lag_s", b.lag.s},
           {"lag_low_s", b.lag.low_s},
           {"lag_high_s", b.lag.high_s}}};
}

std::string requests_text(double requests) {
  if (requests < 1) return "less than one request arrives";
  return fmt::format("about {} request{}", with_separators(fmt::format("{:.0f}", requests)),
                     requests < 1.5 ? " arrives" : "s arrive");
}

plan_line crash_line(const findings& f, const deployment& d, const lease_basis& b,
                     const expiry& e) {
  const double key_per_s = d.hottest_key_per_s / static_cast<double>(d.shards);
  plan_line line{"key blocked after a crash", "", "", "", b.runs, {}};
  line.data = {{"blocked_s", nullptr},
               {"key_per_s", key_per_s},
               {"queued_requests", nullptr},
               {"waiting_at_once", nullptr}};
  const std::string per_second = requests_text(key_per_s) + " per second for the hottest key";
  if (!f.what.leased && !f.what.shares_session) {
    line.value =
        f.what.session_bound ? "until the connection closes" : "until it is deleted by hand";
    line.why = f.what.session_bound
                   ? "That is immediate if a process dies. If its host or network fails, it takes "
                     "the server's idle or TCP keepalive timeout, which is hours by default. "
                     "Meanwhile, "
                   : "Nothing releases the key of a dead holder. Meanwhile, ";
    line.why += per_second + ".";
    return line;
  }
  const double blocked_s = f.what.leased ? e.lease_s : e.renewed_s;
  const double queued = key_per_s * blocked_s;
  const double waiting = key_per_s * std::min(blocked_s, f.demand.patience_s);
  line.value = "up to " + seconds_text(blocked_s);
  line.why = fmt::format("Meanwhile, {} for the hottest key{}.", requests_text(queued),
                         d.shards > 1 ? " after the split" : "");
  if (f.demand.patience_s == 0) {
    line.why += " All of them are refused, because the clients do not wait.";
  } else if (queued >= 1.5 && f.demand.patience_s < blocked_s) {
    line.why +=
        fmt::format(" Clients give up after {}, so the queue reaches {:.0f}, and {} of them fail.",
                    seconds_text(f.demand.patience_s), std::ceil(waiting),
                    percent_text(1 - (waiting / queued)));
  }
  line.data["blocked_s"] = blocked_s;
  line.data["queued_requests"] = queued;
  line.data["waiting_at_once"] = waiting;
  return line;
}

}  // namespace

std::vector<plan_line> plan_timeouts(const findings& f, const deployment& d,
                                     const observation& holding, const observation* renewing) {
  std::vector<plan_line> lines;
  if (auto wait = wait_line(f)) lines.push_back(std::move(*wait));
  const std::optional<lease_basis> basis = basis_of(f, holding, renewing);
  if (!basis) return lines;
  const expiry e(f, *basis);
  lines.push_back(lease_line(f, *basis, e, d.wanted_per_s));
  // A dead holder blocks no key that has room for others.
  if (!f.what.optimistic && f.what.holders == 1) lines.push_back(crash_line(f, d, *basis, e));
  return lines;
}

}  // namespace lockmark::capacity
