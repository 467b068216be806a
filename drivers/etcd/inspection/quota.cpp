#include "drivers/etcd/inspection/quota.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "harness/base/lists.hpp"
#include "harness/base/quota_baseline.hpp"

namespace lockmark::etcd {
namespace {

constexpr double mib = 1 << 20;
constexpr double default_quota = 2048 * mib;
constexpr double largest_recommended_quota = 8192 * mib;
// Assumed to be free in a database of unknown size.
constexpr double blind_room = 1280 * mib;
// A run stops this far before the end of its budget, because it takes a moment to stop.
constexpr double stopping_share = 1.0 / 3;
constexpr double most_for_stopping = 16 * mib;
// About 100,000 grants per second, which is more than a cluster can commit.
constexpr double fastest_growth_per_s = 20 * mib;
constexpr duration shortest_recheck = std::chrono::milliseconds{20};
constexpr revision batch_limit = 10'000;  // the default of --backend-batch-limit
constexpr double lease_bytes = 64;
// Assumed for a job that only the server's speed limits.
constexpr double typical_grants = 250'000;
// Room for fewer grants than this gets a warning for any job, because a few runs will use it up.
constexpr double few_grants = 100'000;
constexpr std::string_view more_space =
    "compact and defragment etcd, or raise --quota-backend-bytes";
constexpr std::string_view more_budget =
    "raise the command's share with ?quota-percent=N in the URL, or raise --quota-backend-bytes";

struct storage {
  const member_report* member;
  double quota;
  double reserve;  // for requests in flight, clean-up and the cluster's other clients
  double used;

  double budget() const { return member->budget.value_or(quota); }
  double for_stopping() const { return std::min(budget() * stopping_share, most_for_stopping); }
  double room_in_quota() const { return quota - reserve - used; }
  double room_in_budget() const { return member->used_at_start + budget() - for_stopping() - used; }
  bool is_limited_by_budget() const {
    return member->budget && room_in_quota() > 0 && room_in_budget() < room_in_quota();
  }
  double room() const { return is_limited_by_budget() ? room_in_budget() : room_in_quota(); }
};

storage storage_of(const member_report& m, double grant_bytes) {
  const auto file = static_cast<double>(m.status.size);
  const double assumed = file < default_quota ? default_quota : largest_recommended_quota;
  const double quota = m.status.quota > 0 ? static_cast<double>(m.status.quota) : assumed;
  const double reserve = std::max(quota / 5, std::clamp(quota / 2, mib / 2, 16 * mib));
  // The quota applies to the file, but writes reuse the pages that a compaction has freed.
  const bool can_reuse = m.status.in_use > 0 && file < quota - reserve / 2;
  const double pending =
      static_cast<double>(std::min(m.uncommitted, batch_limit)) * grant_bytes / 2;
  return {&m, quota, reserve, (can_reuse ? static_cast<double>(m.status.in_use) : file) + pending};
}

std::optional<storage> fullest(const std::vector<member_report>& members, double grant_bytes) {
  std::optional<storage> worst;
  for (const member_report& m : members) {
    if (!m.has_status() || m.status.quota < 0) continue;
    const storage s = storage_of(m, grant_bytes);
    if (!worst || s.room() < worst->room()) worst = s;
  }
  return worst;
}

std::string usage_of(const storage& s) {
  return fmt::format("the etcd database on {} uses {:.1f} MiB of its {}{:.1f} MiB quota",
                     s.member->address, s.used / mib, s.member->status.quota > 0 ? "" : "assumed ",
                     s.quota / mib);
}

std::string no_room(const storage& s) {
  if (s.is_limited_by_budget()) {
    return fmt::format(
        "{}. One command may add {:.2f} MiB, and leaves the rest free for other clients: {}",
        usage_of(s), s.budget() / mib, more_budget);
  }
  return fmt::format("{}, and lockmark leaves {:.1f} MiB free for other clients: {}", usage_of(s),
                     s.reserve / mib, more_space);
}

std::optional<finding> judge_room(const storage& s, const demand& load, double grant_bytes) {
  if (s.room() <= 0) return finding{true, no_room(s)};
  // Each client can finish an attempt after the run was told to stop.
  const double in_flight = static_cast<double>(load.clients_in_all()) * (grant_bytes + lease_bytes);
  const std::string_view remedy = s.is_limited_by_budget() ? more_budget : more_space;
  if (in_flight > (s.is_limited_by_budget() ? s.for_stopping() : s.reserve / 2)) {
    return finding{true, fmt::format("{}, and {} clients can write {:.1f} MiB at once: use fewer "
                                     "clients, or {}",
                                     usage_of(s), load.clients_in_all(), in_flight / mib, remedy)};
  }
  const double grants = load.max_grants > 0 ? static_cast<double>(load.max_grants) : typical_grants;
  // The margin is for attempts that time out, which leave as much history as grants.
  if (std::max(2 * grants, few_grants) * grant_bytes < s.room()) return std::nullopt;
  return finding{false,
                 fmt::format("{}. Each attempt adds about {:.0f} bytes of history, so the run will "
                             "stop early if it reaches about {:.0f} attempts. For a longer run, {}",
                             usage_of(s), grant_bytes, s.room() / grant_bytes, remedy)};
}

std::optional<finding> judge_visibility(const std::vector<member_report>& members) {
  std::vector<std::string> hidden;
  for (const member_report& m : members) {
    if (m.failure.empty() && m.status.quota == 0) hidden.push_back(m.address);
  }
  if (hidden.empty()) return std::nullopt;
  std::string fallback = "relies on the other members";
  if (std::ranges::none_of(members, &member_report::has_status)) {
    fallback = fmt::format("assumes that {:.0f} MiB are free", blind_room / mib);
  } else if (std::ranges::all_of(members, [](const auto& m) { return m.status.quota == 0; })) {
    fallback = "assumes the default of 2 GiB (8 GiB for a larger database)";
  }
  return finding{
      .sentence = fmt::format("could not read the storage quota (--quota-backend-bytes) of {}, so "
                              "lockmark {}: allow access to /metrics on the client port",
                              joined(hidden), fallback),
      .unchecked = true};
}

}  // namespace

double bytes_per_grant(std::string_view run_prefix) {
  // Both revisions store the key, in pages that are 90 % full.
  return 155 + 2.25 * static_cast<double>(run_prefix.size());
}

std::vector<member_report> with_budgets(std::vector<member_report> members, double share) {
  for (member_report& m : members) {
    if (!m.has_status() || m.status.quota < 0) continue;
    const storage now = storage_of(m, 0);
    const std::int64_t first = quota_baseline(m.address, static_cast<std::int64_t>(now.used));
    if (first == temporary_server) continue;
    m.used_at_start = static_cast<double>(first);
    m.budget = share * (now.quota - m.used_at_start);
  }
  return members;
}

quota_status quota_of(const std::vector<member_report>& members, double grant_bytes) {
  const auto worst = fullest(members, grant_bytes);
  if (!worst) return {};
  if (worst->room() <= 0) return {.stop_reason = no_room(*worst)};
  const std::chrono::duration<double> safe{std::min(worst->room() / fastest_growth_per_s, 1.0)};
  return {.recheck_after = std::max(shortest_recheck, std::chrono::duration_cast<duration>(safe))};
}

quota_status quota_of_revisions(revision added, double grant_bytes, double share) {
  const double blind_budget = share * blind_room;
  if (static_cast<double>(added) * grant_bytes / 2 < blind_budget) return {};
  return {.stop_reason =
              fmt::format("etcd's history has grown by about {:.0f} MiB, which is the most that "
                          "lockmark writes when it cannot read the database size and quota. Allow "
                          "the Status call or /metrics, or raise ?quota-percent=N in the URL",
                          blind_budget / mib)};
}

std::vector<finding> judge_quota(const std::vector<member_report>& members, const demand& load,
                                 double grant_bytes) {
  std::vector<finding> all;
  if (const auto worst = fullest(members, grant_bytes)) {
    if (auto room = judge_room(*worst, load, grant_bytes)) all.push_back(std::move(*room));
  }
  if (auto hidden = judge_visibility(members)) all.push_back(std::move(*hidden));
  return all;
}

}  // namespace lockmark::etcd
