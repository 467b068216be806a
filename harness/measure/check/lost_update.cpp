#include "harness/measure/check/lost_update.hpp"

#include <algorithm>

namespace lockmark::check {
namespace {

// Commits arrive in order of their answers, which differs from the server's order by at most one
// commit per client in flight.
constexpr std::size_t remembered_versions = 512;

}  // namespace

void lost_updates::committed(const event& e) {
  key_state& state = keys_[e.key];
  ++state.confirmed;
  std::vector<std::uint64_t>& recent = state.recent;
  const auto place = std::ranges::lower_bound(recent, e.token);
  if (place != recent.end() && *place == e.token) ++state.replaced_twice;
  recent.insert(place, e.token);
  if (recent.size() < 2 * remembered_versions) return;
  recent.erase(recent.begin(), recent.begin() + remembered_versions);
}

void lost_updates::compare(key_state& state, std::uint64_t commits) {
  const std::uint64_t most = state.confirmed + state.doubtful;
  if (commits < state.confirmed) state.miscounted = state.confirmed - commits;
  if (commits > most) state.miscounted = commits - most;
}

void lost_updates::server_counted(std::uint32_t key, std::uint64_t commits) {
  compare(keys_[key], commits);
}

void lost_updates::forget(std::uint32_t key) {
  const key_state* const state = keys_.find(key);
  if (state == nullptr || state->confirmed + state->doubtful == 0) return;
  forgotten_.confirmed += state->confirmed;
  forgotten_.doubtful += state->doubtful;
  forgotten_.replaced_twice += state->replaced_twice;
  keys_.erase(key);
}

void lost_updates::server_counted_in_total(std::uint64_t commits) {
  keys_.for_each([this](std::uint32_t key, const key_state&) { forget(key); });
  compare(forgotten_, commits);
}

std::uint64_t lost_updates::found() const {
  std::uint64_t found = std::max(forgotten_.replaced_twice, forgotten_.miscounted);
  keys_.for_each([&](std::uint32_t, const key_state& k) {
    found += std::max(k.replaced_twice, k.miscounted);
  });
  return found;
}

}  // namespace lockmark::check
