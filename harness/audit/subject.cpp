#include "harness/audit/subject.hpp"

namespace lockmark::audit {

option_values options_of(const lock_kind& kind, const option_values& given) {
  option_values all = kind.takes_any_option ? given : option_values{};
  for (const lock_option& o : kind.options) {
    const auto chosen = given.find(o.name);
    all.emplace(o.name, chosen == given.end() ? std::string{o.preset} : chosen->second);
  }
  return all;
}

std::uint32_t most_holders(const subject& s) {
  if (s.kind.holders == nullptr) return 1;
  return s.kind.holders(options_of(s.kind, s.options));
}

void adopt_handshake(subject& s, const description& about) {
  s.client = declared_in(about);
  s.renews_itself = s.renews_itself || s.client.has_watchdog;
  if (s.kind.takes_any_option) s.kind.has = s.client.lists_features ? features{} : s.assumed;
  s.kind.has = s.kind.has | s.client.has.without(feature::shared);
  if (s.renews_itself) s.kind.has = s.kind.has | feature::lease;
  if (s.has(feature::session_timeout)) s.kind.has = s.kind.has | feature::session_bound;
  // On a server with sessions, a session always ends by a timeout.
  if (s.has(feature::session_bound) && s.assumed.has(feature::session_timeout)) {
    s.kind.has = s.kind.has | feature::session_timeout;
  }
  if (most_holders(s) != 1) {
    s.kind.has = s.kind.has | feature::shared;
  } else if (s.client.has.has(feature::shared) && !s.has_reader()) {
    s.reader = s.kind;
  }
}

}  // namespace lockmark::audit
