#include "harness/measure/waits/coupling_meter.hpp"

#include <algorithm>
#include <utility>

namespace lockmark::waits {
namespace {

constexpr std::int64_t widest_ns = coupling::width_ns(coupling::widths - 1);
constexpr std::int64_t longest_control_ns = 2 * widest_ns;
// Limits the work to 2,000 waits a second.
constexpr std::size_t most_pending = 64;

// A wait that is shorter than this is examined with a probability in proportion to its length, and
// then counts as this long. The work therefore grows only with the logarithm of the run's length.
double sampled_length_ns(const coupling& so_far) {
  constexpr double examined_in_full = 400;
  return so_far.long_wait_ns / examined_in_full;
}

}  // namespace

void coupling_meter::note_release(std::uint32_t client, std::int64_t at_ns) {
  while (!pending_.empty() && pending_.front().granted_ns + widest_ns < at_ns) {
    examine(pending_.front(), sums_);
    pending_.pop_front();
  }
  const std::size_t process = client / clients_;
  if (process >= releases_.size()) releases_.resize(process + 1);
  std::deque<std::int64_t>& times = releases_[process];
  times.push_back(at_ns);
  while (times.front() < at_ns - widest_ns - longest_control_ns) times.pop_front();
}

void coupling_meter::note_wait(const long_wait& wait, double weight) {
  sums_.long_wait_ns += static_cast<double>(wait.length_ns) * weight;
  const bool was_listening = std::exchange(is_listening_, true);
  if (!was_listening || weight == 0 || pending_.size() == most_pending) return;
  if (chance_.uniform01() * sampled_length_ns(sums_) < static_cast<double>(wait.length_ns)) {
    pending_.push_back(wait);
  }
}

void coupling_meter::examine(const long_wait& wait, coupling& into) const {
  static const std::deque<std::int64_t> none;
  const auto process = wait.client / clients_;
  const std::deque<std::int64_t>& times = process < releases_.size() ? releases_[process] : none;
  const auto releases_until = [&times](std::int64_t at_ns) {
    return std::ranges::upper_bound(times, at_ns) - times.begin();
  };
  const auto until_grant = releases_until(wait.granted_ns);
  const std::int64_t control_ns = std::min(wait.length_ns, longest_control_ns);
  const auto during = until_grant - releases_until(wait.granted_ns - control_ns);
  const double weight = std::max(static_cast<double>(wait.length_ns), sampled_length_ns(into));
  for (std::size_t i = 0; i < coupling::widths; ++i) {
    const std::int64_t width_ns = coupling::width_ns(i);
    if (2 * width_ns > wait.length_ns) break;
    const auto before = until_grant - releases_until(wait.granted_ns - width_ns);
    const auto after = releases_until(wait.granted_ns + width_ns) - until_grant;
    const double earlier = static_cast<double>((during - before) * width_ns) /
                           static_cast<double>(control_ns - width_ns);
    coupling::window& sum = into.windows[i];
    sum.weight += weight;
    sum.with_release += before > 0 ? weight : 0;
    sum.over_after.add(weight * static_cast<double>(before - after));
    sum.over_earlier.add(weight * (static_cast<double>(before) - earlier));
  }
}

coupling coupling_meter::result() const {
  coupling sums = sums_;
  for (const long_wait& wait : pending_) examine(wait, sums);
  return sums;
}

}  // namespace lockmark::waits
