#include "studies/capacity/answer/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/operations.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::capacity {
namespace {

std::string key_choice_text(const config::key_choice& keys, const key_demand& demand) {
  using shape = config::key_choice::shape;
  if (keys.kind == shape::own) return "each client has its own key";
  if (keys.kind == shape::unique) return "each has a new key";
  if (keys.keys == 1) return "all use one key";
  if (keys.kind == shape::zipf && !demand.groups.empty()) {
    return fmt::format("the hottest of {} keys gets {} of them (Zipf exponent {})",
                       with_separators(keys.keys), percent_text(demand.hottest_share()),
                       keys.exponent);
  }
  if (keys.kind == shape::hotspot && keys.hot_count() < keys.keys) {
    return fmt::format("{} of {} keys get{} {} of them", with_separators(keys.hot_count()),
                       with_separators(keys.keys), keys.hot_count() == 1 ? "s" : "",
                       percent_text(keys.hot_share));
  }
  return fmt::format("they are spread evenly over {} keys", with_separators(keys.keys));
}

}  // namespace

std::string followed_by(const std::string& first, const std::string& second) {
  return first.empty() || second.empty() ? first + second : first + " " + second;
}

std::string ended_early_note(const std::string& why) {
  return fmt::format("Ended early: {}.", why);
}

std::string seconds_text(double s) {
  return report::duration_text(std::llround(std::clamp(s, 0.0, 1e9) * 1e9));
}

std::string per_second_text(double per_s) {
  return per_s == 0 ? "0/s" : report::rate_text(per_s) + "/s";
}

std::string percent_text(double share) {
  const double percent = 100 * share;
  return percent < 10 ? fmt::format("{:.2g} %", percent) : fmt::format("{:.0f} %", percent);
}

std::string keys_text(const key_demand& demand, std::uint64_t busiest) {
  double all = 0;
  double covered = 0;
  for (const key_group& group : demand.groups) {
    all += group.keys;
    covered += group.keys * group.share;
  }
  const bool is_all = static_cast<double>(busiest) >= all && covered > 0.999;
  if (busiest > 1)
    return fmt::format("each of the {} {}keys", with_separators(busiest), is_all ? "" : "busiest ");
  if (!demand.hottest_name.empty()) return fmt::format("the key \"{}\"", demand.hottest_name);
  return is_all ? "the key" : "the hottest key";
}

std::string workload_text(const config::job& job, const findings& f) {
  const bool is_constant = !f.trace && job.hold.kind == config::distribution::shape::constant;
  const std::string hold = fmt::format(
      "each {} for {}{}{}",
      f.writes && f.what.optimistic
          ? "works"
          : "holds its " +
                (job.keys_per_attempt > 1 ? counted(job.keys_per_attempt, "key") : "key"),
      seconds_text(f.demand.mean_hold_s - f.write_s), is_constant ? "" : " on average",
      f.write_s > 0 ? " plus a write of " + seconds_text(f.write_s)
      : f.writes    ? " and writes"
                    : "");
  if (!job.operations.empty()) {
    return fmt::format("requests are a mix of {}{}",
                       joined(config::operations_of(job), &config::operation::name),
                       f.writes ? ", and write their rows" : "");
  }
  if (!f.trace) {
    return fmt::format("requests arrive {}, {}, and {}",
                       job.loop == config::loop_kind::open ? "at even intervals" : "at random",
                       key_choice_text(job.keys, f.demand), hold);
  }
  const std::string keys =
      f.demand.groups.empty()
          ? "no key is contended"
          : fmt::format("the busiest key gets {} of them", percent_text(f.demand.hottest_share()));
  return fmt::format("requests follow {} from {:.0f} s to {:.0f} s, {}, and {}", f.trace->file,
                     f.trace->from_s, f.trace->to_s, keys, hold);
}

}  // namespace lockmark::capacity
