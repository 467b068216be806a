#include "studies/audit/model/patterns.hpp"

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>

namespace lockmark::audit {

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
