#include "harness/engine/housekeeping/survey.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/base/strings.hpp"

namespace lockmark::housekeeping {
namespace {

// Listing can mean scanning a large key space.
constexpr duration list_timeout = std::chrono::minutes{10};
constexpr duration poll_interval = observation_time / 2;

bool shows_activity(const stored_run& before, const stored_run& now) {
  if (now.marker == run_marker::held) return true;
  // An expiring marker changes the activity value too, without being a sign of life.
  if (now.marker != before.marker) return now.marker == run_marker::unexpired;
  return now.activity != before.activity;
}

std::string clean_arguments(const names& run) {
  const std::string prefix = run.prefix.empty() ? "" : "--prefix " + shell_quoted(run.prefix) + " ";
  return prefix + "--run " + run.run;
}

}  // namespace

task<void> refresh(loop& l, server_admin& admin, std::vector<surveyed_run>& runs) {
  const std::vector<stored_run> listed = co_await admin.list_runs(l.now() + list_timeout);
  std::vector<surveyed_run> remaining;
  for (const surveyed_run& run : runs) {
    const auto now = std::ranges::find(listed, run.stored.id, &stored_run::id);
    if (now == listed.end()) continue;
    remaining.push_back({*now, run.in_progress || shows_activity(run.stored, *now)});
  }
  runs = std::move(remaining);
}

task<std::vector<surveyed_run>> survey(loop& l, server_admin& admin, std::vector<std::string> ids) {
  std::vector<stored_run> listed = co_await admin.list_runs(l.now() + list_timeout);
  std::ranges::sort(listed, {}, &stored_run::id);
  std::vector<surveyed_run> runs;
  for (const stored_run& run : listed) {
    if (!ids.empty() && std::ranges::find(ids, run.id) == ids.end()) continue;
    runs.push_back({run, run.marker == run_marker::held});
  }
  const time_point start = l.now();
  const auto is_undecided = [&](const surveyed_run& run) {
    const bool marked = run.stored.marker != run_marker::absent;
    return !run.in_progress && l.now() - start < (marked ? 2 * marker_lifetime : observation_time);
  };
  while (std::ranges::any_of(runs, is_undecided)) {
    co_await l.sleep_for(poll_interval);
    co_await refresh(l, admin, runs);
  }
  for (surveyed_run& run : runs) run.in_progress |= run.stored.marker != run_marker::absent;
  co_return runs;
}

std::string leftovers_warning(const std::string& cause, const std::string& target,
                              const names& run) {
  if (target.starts_with("tcp://")) {
    return fmt::format("clean-up is incomplete ({}); delete the keys that contain lockmark-{}-",
                       cause, run.run);
  }
  return fmt::format("clean-up is incomplete ({}); to finish it, run: lockmark clean {} {}", cause,
                     shell_quoted(target), clean_arguments(run));
}

std::string split_leftovers_warning(const names& run) {
  return fmt::format(
      "clean-up is incomplete (the target led to several servers); to finish it, run this with the "
      "URL of each server: lockmark clean URL {}",
      clean_arguments(run));
}

void rethrow_with(const std::exception_ptr& why, const std::string& more) {
  if (more.empty()) std::rethrow_exception(why);
  const auto extended = [&](const std::exception& e) {
    return fmt::format("{}; {}", e.what(), more);
  };
  try {
    std::rethrow_exception(why);
  } catch (const no_server& e) {
    throw no_server(extended(e));
  } catch (const other_code_error& e) {
    throw other_code_error(extended(e));
  } catch (const usage_error& e) {
    throw usage_error(extended(e));
  } catch (const std::exception& e) {
    throw std::runtime_error(extended(e));
  }
}

}  // namespace lockmark::housekeeping
