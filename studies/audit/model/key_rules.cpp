// Traces a violation on one key back to a call on another key.
//
// The case first shows that a step works, then uses another key, and then repeats the step. If only
// the repetition fails, the other key is the cause.
#include <fmt/format.h>

#include <algorithm>

#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

template <class Predicate>
const call_record* last_call_before(const history& h, time_point t, Predicate is_wanted) {
  const call_record* last = nullptr;
  for (const call_record& c : h.calls) {
    if (c.began < t && is_wanted(c)) last = &c;
  }
  return last;
}

// The last call which showed that the key worked in the way in which it has now failed.
const call_record* control_for(const evidence& e, const violation& v, const call_record& failed) {
  const auto is_control = [&](const call_record& c) {
    const bool was_right = v.is_proof ? c.was_kept_out() : c.succeeded();
    return c.what == failed.what && c.key == failed.key && c.client == failed.client && was_right;
  };
  return last_call_before(e.h, failed.began, is_control);
}

}  // namespace

void blame_other_key(const evidence& e, judgement& found) {
  for (violation& v : found.violations) {
    const bool is_blocked = v.broken == rule::leftover && !v.is_transient;
    if (!is_blocked && !v.is_proof && v.broken != rule::release) continue;
    const call_record* const failed =
        last_call_before(e.h, v.at, [&v](const call_record& c) { return c.client == v.client; });
    const call_record* const control = failed == nullptr ? nullptr : control_for(e, v, *failed);
    if (control == nullptr) continue;
    const call_record* const crossing = last_call_before(e.h, v.at, [&](const call_record& c) {
      return c.key != failed->key && c.began > control->ended &&
             (!is_blocked || c.what == operation::acquire);
    });
    if (crossing == nullptr) continue;
    v.culprit = crossing;
    v.crosses_keys = true;
    v.finding = fmt::format("{}: {}", crossed_keys,
                            is_blocked ? "a free lock is refused" : "a held lock is lost");
  }
}

}  // namespace lockmark::audit
