#include "studies/audit/stage/casting.hpp"

#include <algorithm>

namespace lockmark::audit {
namespace {

bool is_victim_process(const subject& s, const sequence& plan, std::uint8_t process) {
  const auto is_in = [&](std::uint8_t c) { return plan.cast.at(c).process == process; };
  const auto hits = [&](const fault& f) {
    return is_in(f.client) || f.what >= fault_kind::restart;
  };
  const auto disturbs = [&](const step& one) {
    return is_in(one.client) &&
           (one.what == action::count || (one.what == action::close && s.is_external));
  };
  return std::ranges::any_of(plan.faults, hits) || std::ranges::any_of(plan.steps, disturbs);
}

}  // namespace

role role_in(const subject& s, const sequence& plan, side uses) {
  return {.lease = lease_at(s, plan.timing), .uses = uses};
}

task<std::vector<client*>> join_cast(stage& s, const sequence& plan, clients& all) {
  std::vector<client*> cast;
  std::map<std::uint8_t, std::vector<client*>> by_process;
  for (const cast_member& member : plan.cast) {
    std::vector<client*>& neighbors = by_process[member.process];
    if (neighbors.empty()) {
      role as = role_in(s.about(), plan, member.uses);
      if (member.has_long_lease) as.lease = long_lease;
      as.is_victim = is_victim_process(s.about(), plan, member.process);
      as.clients = static_cast<std::uint32_t>(
          std::ranges::count(plan.cast, member.process, &cast_member::process));
      const party first = co_await s.join(as);
      neighbors.push_back(&all.add(first));
    } else {
      const auto number = static_cast<std::uint32_t>(neighbors.size());
      neighbors.push_back(&all.add(neighbors.front()->who.other_client(number)));
      if (s.about().can_mix_modes()) neighbors.back()->who.set_reader(member.uses == side::reader);
    }
    cast.push_back(neighbors.back());
  }
  co_return cast;
}

task<crowd_by_key> join_crowd(stage& s, const sequence& plan, clients& all) {
  crowd_by_key crowd;
  if (!plan.fills_semaphore || s.about().has_writer() || s.holders() < 2) co_return crowd;
  role as = role_in(s.about(), plan, side::own);
  as.clients = clients_per_session;
  std::optional<party> first;
  std::uint32_t number = 0;
  for (const step& one : plan.steps) {
    if (!is_acquiring(one.what)) continue;
    while (crowd[one.key].size() + 1 < s.holders()) {
      if (!first || number == clients_per_session) {
        first = co_await s.join(as);
        number = 0;
      }
      crowd[one.key].push_back(&all.add(first->other_client(number++)));
    }
  }
  co_return crowd;
}

}  // namespace lockmark::audit
