#include "harness/measure/check/overwrites.hpp"

#include <algorithm>

namespace lockmark::check {

void overwrites::see(const event& e) {
  if (e.kind == event_kind::granted) return granted(rows_[e.key], e);
  const bool ends_hold = e.kind == event_kind::released || e.kind == event_kind::died;
  if (!ends_hold && e.kind != event_kind::wrote) return;
  row* const r = rows_.find(e.key);
  if (r == nullptr) return;
  const auto w = std::ranges::find(r->open, e.client, &writer::client);
  if (w == r->open.end()) return;
  w->until_ns = std::min(w->until_ns, e.at_ns);
  if (e.kind == event_kind::released && e.early) return;
  if (e.kind == event_kind::wrote) {
    w->lost_lease = e.early;
    committed(*r, *w, e.token);
  }
  r->open.erase(w);
}

void overwrites::granted(row& r, const event& e) {
  // The client's previous commit may have failed after its release.
  std::erase_if(r.open, [&e](const writer& w) { return w.client == e.client; });
  for (writer& other : r.open) {
    other.has_successor = true;
    if (other.until_ns > e.at_ns) ++counts_.overlaps;
  }
  r.open.push_back({.client = e.client, .value_at_grant = r.value, .granted_ns = e.at_ns});
}

void overwrites::committed(row& r, const writer& w, std::uint64_t value) {
  if (w.has_successor) ++counts_.exposed;
  if (value <= r.value) {
    if (w.granted_ns < r.last.until_ns && r.last.granted_ns < w.until_ns) {
      ++(w.lost_lease || r.last.lost_lease ? counts_.ended_lease : counts_.two_holders);
    } else if (value <= w.value_at_grant) {
      ++counts_.stale_read;
    } else if (value == r.value) {
      ++counts_.early_release;
    } else {
      return;  // only its acknowledgement was late
    }
  }
  r.value = value;
  r.last = w;
}

}  // namespace lockmark::check
