#include "studies/audit/generated/choices.hpp"

#include <algorithm>

namespace lockmark::audit {

using namespace std::chrono_literals;

pace choices::timing() {
  const bool can_expire = about_.can_expire() && !about_.cannot_take_over;
  return can_expire && one_in(2) ? pace::expiring : pace::lasting;
}

side choices::mode() {
  if (!about_.has_reader() && !about_.has_writer()) return side::own;
  return one_in(2) ? side::reader : side::writer;
}

step choices::gap(const sequence& in) {
  const bool has_outlasted = std::ranges::count(in.steps, action::outlast, &step::what) > 0;
  if (in.timing == pace::expiring && !has_outlasted && one_in(2)) return {action::outlast};
  return {.what = action::sleep, .span = among<duration>({2ms, 60ms, 400ms, 1100ms})};
}

step choices::call(std::uint8_t client) {
  std::vector<action> all{action::take,      action::probe,        action::wait,
                          action::visit,     action::release,      action::release,
                          action::reacquire, action::release_again};
  if (about_.can_renew()) all.insert(all.end(), {action::renew, action::keep, action::renew_again});
  if (about_.has(feature::reentrant)) all.push_back(action::nest);
  if (about_.client.can_cancel) all.push_back(action::cancel);
  step made{among(all), client};
  if (made.what == action::wait) made.span = among<duration>({0ms, 100ms, 700ms, 2500ms});
  return made;
}

fault choices::fault_for(pace timing, std::size_t requests) {
  using enum fault_kind;
  std::vector<fault_kind> all{outage, pause};
  if (timing == pace::expiring) all.insert(all.end(), {kill, latency});
  if (requests > 0) {
    all.insert(all.end(),
               {lost_request, lost_reply, late_reply, delayed_reply, reset, close, early_close,
                cancel, cancel, cache_miss, error_reply, error_reply, error_reply});
    if (timing == pace::expiring) all.push_back(slow_reply);
  }
  std::erase_if(all, [this](fault_kind what) { return !reason_against(about_, what).empty(); });
  fault made{.what = all.empty() ? latency : among(all)};
  if (requests > 0 && made.what != latency) {
    made.at = request_point{"", static_cast<std::uint32_t>(1 + below(requests))};
  }
  made.is_brief = outlasts_lease(made.what) && (timing != pace::expiring || one_in(2));
  if (can_repeat(made.what)) made.strikes = among<std::uint8_t>({1, 2, 3});
  if (made.what == error_reply) {
    made.error =
        static_cast<std::uint8_t>(below(std::max<std::size_t>(errors_of(about_).size(), 1)));
  }
  return made;
}

}  // namespace lockmark::audit
