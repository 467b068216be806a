#include "studies/audit/case_list.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "studies/audit/generated/sequence_id.hpp"
#include "studies/audit/stage/calibration.hpp"

namespace lockmark::audit {
namespace {

// It runs whatever --case selects if the calibration has seen a waiter fail.
constexpr std::string_view basic_waiter_case = "waiter.woken";

// PHASE.FAULT.N stands for every number.
bool is_selected(const std::string& glob, const std::string& id) {
  if (matches_glob(glob, id)) return true;
  if (glob.ends_with(".N") && matches_glob(glob.substr(0, glob.size() - 1) + "[0-9]*", id))
    return true;
  for (int n = 1; id.ends_with(".N") && n <= 99; ++n) {
    if (matches_glob(glob, fmt::format("{}{}", id.substr(0, id.size() - 1), n))) return true;
  }
  return false;
}

}  // namespace

bool selects_case(const std::vector<std::string>& globs, const std::string& id) {
  const auto selects = [&id](const std::string& glob) { return is_selected(glob, id); };
  return globs.empty() || std::ranges::any_of(globs, selects);
}

bool case_list::is_wanted(const std::string& id) const {
  return selects_case(plan_.only, id);
}

bool case_list::includes_search() const {
  return plan_.budget > duration{} && is_wanted("generated.999999");
}

std::optional<case_entry> case_list::sequence_case(const std::string& id) const {
  const bool is_replay = id.starts_with(sequence_prefix);
  const std::optional<sequence> found =
      is_replay ? sequence_with_id(id)
                : generated_sequence({bench_.about(), plan_.seed, requests_}, id);
  if (found) return generated_case(bench_.about(), id, *found);
  if (!is_replay) return std::nullopt;
  throw usage_error("--case: {} is not the id of a sequence; copy the whole id from a report", id);
}

// Any word of --case may be the id of a sequence.
std::vector<std::string> case_list::sequence_ids() const {
  std::vector<std::string> ids = default_sequence_ids();
  std::erase_if(ids, [this](const std::string& id) { return !is_wanted(id); });
  ids.insert(ids.end(), plan_.only.begin(), plan_.only.end());
  return distinct(ids);
}

void case_list::count_requests(phase in, const std::vector<recorded_point>& points) {
  const auto later =
      static_cast<std::size_t>(std::ranges::count(points, true, &recorded_point::follows_release));
  const std::size_t count = std::max<std::size_t>(points.size() - later, 1);
  switch (in) {
    case phase::acquire: requests_.acquire = count; break;
    case phase::timeout: requests_.timeout = count; break;
    case phase::renew: requests_.renew = count; break;
    case phase::release: requests_.release = count; break;
    case phase::free_try:
    case phase::refused_try: break;
    case phase::wait: requests_.wait = count; requests_.wake_up = later;
  }
}

task<void> case_list::record_phase(phase in, std::vector<audit_case>& cases) {
  const auto wanted = [this](const audit_case& c) { return is_wanted(c.id); };
  const bool sizes_sequences =
      in < phase::free_try &&
      (includes_search() || std::ranges::any_of(sequence_ids(), needs_request_counts));
  const bool is_needed = std::ranges::any_of(cases, wanted) || sizes_sequences;
  if (!is_needed || !reason_to_skip(bench_.about(), in).empty()) co_return;
  attempt recorded;
  std::vector<recorded_point> points;
  // The first recording may include requests that happen only once, such as loading a script.
  for (int tries = 0; tries < 2 || (tries < 3 && recorded.is == verdict::inconclusive); ++tries) {
    stage on(bench_);
    points.clear();
    stage::script play = [in, &points](stage& s) { return record(s, in, points); };
    recorded = co_await on.play_in_lane(std::move(play));
  }
  if (bench_.is_stopping()) recorded = {verdict::not_run, "the audit was stopped"};
  if (recorded.is == verdict::inconclusive || bench_.is_stopping()) points.clear();
  count_requests(in, points);
  points_[in] = points;
  if (in == phase::renew && points.size() > 1) co_await calibrate_mixed_leases(bench_);
  cases = exploration_cases(bench_.about(), in, points, recorded);
}

// Most libraries send the same requests with and without a wait. Only their error handling can
// then differ.
bool case_list::repeats_other_phase(phase in) {
  const auto requests_in = [this](phase p) {
    std::set<std::string> names;
    for (const recorded_point& point : points_[p]) names.insert(point.request.name);
    return names;
  };
  const std::set<std::string> own = requests_in(in);
  if (own.empty()) return false;
  if (in == phase::free_try) return own == requests_in(phase::acquire);
  return in == phase::refused_try && std::ranges::includes(requests_in(phase::timeout), own);
}

task<std::vector<case_entry>> case_list::find(bool may_record) {
  const subject& about = bench_.about();
  std::vector<std::vector<audit_case>> groups(1 + all_phases.size());
  groups.front() = scripted_cases(about);
  scope recordings{bench_.l()};
  for (std::size_t n = 0; n < all_phases.size(); ++n) {
    const phase in = all_phases.at(n);
    groups[n + 1] = exploration_cases(about, in, {}, {verdict::skip, reason_to_skip(about, in)});
    if (may_record) recordings.spawn(record_phase(in, groups[n + 1]));
  }
  co_await recordings.join();
  for (std::size_t n = 0; n < all_phases.size(); ++n) {
    const phase in = all_phases.at(n);
    if (!plan_.only.empty() || !repeats_other_phase(in)) continue;
    groups[n + 1] = exploration_cases(about, in, points_[in], {}, /*errors_only=*/true);
  }
  std::vector<case_entry> all;
  for (const auto& group : groups) {
    for (const audit_case& c : group) {
      if (is_wanted(c.id) || (about.has_broken_waiter && c.id == basic_waiter_case))
        all.push_back({c});
    }
  }
  for (const std::string& id : sequence_ids()) {
    if (auto found = sequence_case(id); found) all.push_back(std::move(*found));
  }
  for (const std::string& glob : plan_.only) {
    const auto selects = [&glob](const case_entry& e) { return is_selected(glob, e.which.id); };
    if (std::ranges::any_of(all, selects)) continue;
    if (all.empty()) {
      throw usage_error("--case: no case matches {}; --list shows the cases for this lock", glob);
    }
    // Another release of the library may send fewer requests, and so have fewer cases.
    bench_.remark(
        fmt::format("no case matches --case {}; --list shows the cases for this lock", glob));
    all.push_back({{.id = glob,
                    .title = "a value of --case",
                    .skip_reason = "this lock has no such case",
                    .unmet_premise = std::string(premise::exists)}});
  }
  co_return all;
}

}  // namespace lockmark::audit
