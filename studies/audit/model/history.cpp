#include "studies/audit/model/history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

namespace lockmark::audit {

std::string_view name_of(operation what) {
  constexpr std::array<std::string_view, 3> names{"acquire", "renew", "release"};
  return names.at(static_cast<std::size_t>(what));
}

const fault_record* fault_between(const history& h, std::uint32_t process, time_point from,
                                  time_point until) {
  const fault_record* last = nullptr;
  for (const fault_record& f : h.faults) {
    if (!f.hits(process) || f.began > until || f.ended < from) continue;
    if (last == nullptr || f.ended >= last->ended) last = &f;
  }
  return last;
}

const fault_record* fault_during(const history& h, const call_record& c) {
  return fault_between(h, c.process, c.began, c.ended);
}

const fault_record* fault_before_end(const history& h, const call_record& c) {
  return fault_between(h, c.process, time_point::min(), c.ended);
}

bool is_within_outage(const history& h, const call_record& c) {
  return std::ranges::any_of(h.faults, [&c](const fault_record& f) {
    return f.what == disruption::outage && f.hits(c.process) && f.began < c.began &&
           c.ended < f.ended;
  });
}

std::vector<const request_record*> requests_of(const history& h, const call_record& c) {
  std::vector<const request_record*> found;
  for (const request_record& r : h.requests) {
    if (r.process == c.process && r.key == c.key && r.at > c.began && r.at < c.ended) {
      found.push_back(&r);
    }
  }
  const auto interferes = [&c](const call_record& other) {
    return other.process == c.process && other.client != c.client && other.key == c.key &&
           other.began < c.ended && other.ended > c.began;
  };
  if (!found.empty() && std::ranges::any_of(h.calls, interferes)) found.clear();
  return found;
}

std::set<std::size_t> patterns_in(const history& h) {
  std::map<std::uint32_t, std::pair<std::string, std::string>> last_links;  // by client
  std::set<std::size_t> patterns;
  const auto add_link = [&](std::uint32_t client, std::string link) {
    auto& [first, second] = last_links[client];
    patterns.insert(std::hash<std::string>{}(first + second + link));
    first = std::exchange(second, std::move(link));
  };
  for (const call_record& c : h.calls) {
    if (!c.reached_library) continue;
    for (const request_record& r : h.requests) {
      if (r.at < c.began || r.at > c.ended || r.process != c.process) continue;
      if (r.key.value_or(c.key) != c.key) continue;
      add_link(c.client,
               fmt::format("{} {};", r.name, r.answered == never ? "unanswered" : r.reply_kind));
    }
    add_link(c.client, fmt::format("{} {};", name_of(c.what), static_cast<int>(c.got)));
  }
  return patterns;
}

}  // namespace lockmark::audit
