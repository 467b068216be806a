#include "studies/audit/stage/subject.hpp"

#include <algorithm>
#include <utility>

#include "harness/base/whole_number.hpp"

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

duration lease_at(const subject& s, pace p) {
  using std::chrono::seconds;
  if (s.own_lease > duration{}) return s.own_lease;
  // Such a waiter looks at the lock only once per lease.
  if (p == pace::lasting && !s.takes_over_by_waiting) return long_lease;
  if (p == pace::roomy) return std::max<duration>(4 * s.lease, seconds{8});
  if (p == pace::fractional)
    return std::chrono::ceil<seconds>(s.lease) + std::chrono::milliseconds{495};
  return s.renews_itself ? std::max<duration>(s.lease, seconds{2}) : s.lease;
}

duration session_timeout_for(const subject& s, duration lease) {
  constexpr int long_session_factor = 5;
  if (s.own_session_timeout > duration{}) return s.own_session_timeout;
  return s.session_timeout * (lease <= lease_at(s, pace::expiring) ? 1 : long_session_factor);
}

lock_contract contract_of(const subject& s, pace p) {
  const duration lease = lease_at(s, p);
  const bool has_sessions = s.has(feature::session_timeout);
  return {.lease = s.has(feature::lease) ? lease : duration{},
          .has_watchdog = s.renews_itself,
          .is_session_bound = s.has(feature::session_bound),
          .session_timeout = has_sessions ? session_timeout_for(s, lease) : duration{},
          .session_grace = s.session_grace,
          .cleanup = has_sessions ? s.session_timeout + s.session_grace : s.tolerance,
          .permits = s.has_reader() || s.has(feature::optimistic) ? 0 : most_holders(s),
          .is_reentrant = s.has(feature::reentrant),
          .is_fair = s.has(feature::fair),
          .has_tokens = s.has(feature::fencing_token) && !s.has(feature::optimistic),
          .waits = s.has(feature::server_wait),
          .should_wait = s.should_wait,
          .has_timeout = !s.client.has_no_timeout,
          .reports_validity = s.client.reports_validity || !s.is_external,
          .is_replicated = s.quorum,
          .keeps_data = s.keeps_data,
          .takes_over_by_waiting = s.takes_over_by_waiting,
          .crashes_without_fault = s.has_crashed,
          .early_expiry = s.early_expiry,
          .follows_conventions = !s.is_external,
          .tolerance = s.tolerance,
          .arrival_gap = s.lease / 8};
}

std::vector<std::string_view> errors_of(const subject& s) {
  return s.framing ? s.framing()->errors() : std::vector<std::string_view>{};
}

std::string features_text(const subject& s) {
  const bool has_shared_mode = s.has_reader() || s.has_writer();
  std::string text = to_string(has_shared_mode ? s.kind.has | feature::shared : s.kind.has);
  for (const auto& [is_set, name] : {std::pair{s.renews_itself, "watchdog"},
                                     {s.client.can_cancel, "cancel"},
                                     {s.client.reports_validity, "validity"},
                                     {s.client.has_no_timeout, "no timeout"}}) {
    if (is_set) text = text == "none" ? name : text + ", " + name;
  }
  return text;
}

void adopt_own_lease(subject& s, duration lease) {
  s.own_lease = lease;
  s.kind.has = s.kind.has | feature::lease;
  s.cannot_take_over = s.expires_late();
  if (lease <= longest_case_lease) s.lease = lease;
}

void adopt_own_session_timeout(subject& s, duration timeout) {
  s.own_session_timeout = timeout;
  s.cannot_take_over = s.expires_late();
  if (timeout <= longest_case_lease) s.session_timeout = timeout;
}

const char* reason_against_takeover(const subject& s) {
  return s.expires_late() ? "the library's fixed lease or session timeout is too long to wait for"
                          : "no client takes over from a dead holder (see holder.killed)";
}

void adopt_handshake(subject& s, const description& about) {
  s.client = declared_in(about);
  s.renews_itself = s.renews_itself || s.client.has_watchdog;
  if (s.kind.takes_any_option) s.kind.has = s.client.lists_features ? features{} : s.assumed;
  s.kind.has = s.kind.has | s.client.has.without(feature::shared);
  for (const auto& [name, value] : about) {
    const auto ms =
        name == "client.fixed_lease_ms" ? whole_number<std::uint32_t>(value) : std::nullopt;
    if (ms) adopt_own_lease(s, std::chrono::milliseconds{*ms});
  }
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
