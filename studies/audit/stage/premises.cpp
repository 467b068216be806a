#include "studies/audit/stage/premises.hpp"

#include <algorithm>

#include "studies/audit/model/holds.hpp"

namespace lockmark::audit {
namespace {

// The step that sets the case up: an acquire at its start that no fault may keep from succeeding.
const step* opening_acquire(const sequence& planned) {
  if (planned.steps.empty() || planned.steps.front().what != action::take) return nullptr;
  const bool may_fail = std::ranges::any_of(planned.faults, [](const fault& f) {
    return f.from == 0 && f.what != fault_kind::latency && f.what != fault_kind::minority_outage;
  });
  return may_fail ? nullptr : &planned.steps.front();
}

// Whether another client starts to wait for the key before its first holder does anything else.
bool plans_waiter(const sequence& planned, const step& opening) {
  for (std::size_t n = 1; n < planned.steps.size(); ++n) {
    const step& next = planned.steps[n];
    if (next.what == action::keep) continue;
    const bool are_readers = planned.cast.at(opening.client).uses == side::reader &&
                             planned.cast.at(next.client).uses == side::reader;
    const bool was_disturbed = !planned.faults.empty() && planned.faults.front().from <= n;
    return (next.what == action::wait || next.what == action::visit) && !are_readers &&
           !was_disturbed && next.client != opening.client && next.key == opening.key;
  }
  return false;
}

bool has_waited(const history& h, const call_record& c, const hold& held) {
  if (c.what != operation::acquire || c.client == held.grant->client) return false;
  if (c.key != held.grant->key || !held.is_believed_at(c.began)) return false;
  return c.was_kept_out() || c.failed() || c.ended >= held.certain_until ||
         fault_during(h, c) != nullptr;
}

}  // namespace

std::optional<unmet_premise> find_unmet_premise(const sequence& planned, const lock_contract& lock,
                                                const history& h,
                                                const std::vector<std::uint32_t>& client_numbers) {
  const std::vector<hold> holds = holds_in(lock, h);
  const step* const opening = opening_acquire(planned);
  const auto is_planned = [&](const hold& held) {
    return opening == nullptr || held.grant->client == client_numbers.at(opening->client);
  };
  if (std::ranges::none_of(holds, is_planned)) {
    return unmet_premise{premise::hold, "the lock was never granted, so nothing was held"};
  }
  if (opening == nullptr || !plans_waiter(planned, *opening)) return std::nullopt;
  const auto has_waiter = [&](const hold& held) {
    return is_planned(held) && std::ranges::any_of(h.calls, [&](const call_record& c) {
             return has_waited(h, c, held);
           });
  };
  if (std::ranges::any_of(holds, has_waiter)) return std::nullopt;
  return unmet_premise{premise::wait, "the hold had ended before a client waited for it"};
}

std::optional<unmet_premise> find_unshown_recovery(const history& h, std::uint32_t client) {
  const auto last = std::find_if(h.calls.rbegin(), h.calls.rend(), [client](const call_record& c) {
    return c.client == client && c.what == operation::acquire;
  });
  if (last == h.calls.rend() || !last->failed()) return std::nullopt;
  return unmet_premise{premise::hold, "the client did not get the lock again after the fault"};
}

}  // namespace lockmark::audit
