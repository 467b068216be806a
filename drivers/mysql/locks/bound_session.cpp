#include "drivers/mysql/locks/bound_session.hpp"

#include <algorithm>

#include "drivers/mysql/connection/errors.hpp"

namespace lockmark::mysql {

task<outcome<grant>> bound_session::acquire(request r) {
  if (r.joins) co_return co_await join(r);
  if (hold* const held = find(r)) {
    const outcome<grant> again = co_await take(*held->link, r, held->depth);
    if (again.done()) ++held->depth;
    co_return again;
  }
  const outcome<connection*> lent = co_await pool_.borrow(r.client, r);
  if (!lent.done()) co_return lent.without_value<grant>();
  connection& c = *lent.value();
  const outcome<grant> end = co_await take(c, r, 0);
  if (end.done()) {
    members_[r.client].holds[r.key] = hold{&c, 1};
    members_[r.client].latest = &c;
    members_[r.client].lost = false;
  } else {
    pool_.give_back(r.client, c);
  }
  co_return end;
}

// A transaction that fails is rolled back with all its keys, so its refusal must not invite a
// retry.
task<outcome<grant>> bound_session::join(request r) {
  member& m = members_[r.client];
  if (m.holds.empty() || !is_intact(r, *m.latest)) co_return refusal::unavailable;
  connection& c = *m.latest;
  const outcome<grant> end = co_await take(c, r, 0);
  if (end.done()) m.holds[r.key] = hold{&c, 1};
  if (end.done() || !rows_.uses().locks) co_return end;
  drop_holds_on(r, c);
  if (end.refused(refusal::busy)) co_return refusal::deadline;
  co_return end;
}

task<outcome<nothing>> bound_session::release(request r) {
  hold* const held = find(r);
  if (held == nullptr) co_return refusal::not_owner;
  connection& c = *held->link;
  auto& holds = members_[r.client].holds;
  if (--held->depth == 0) holds.erase(r.key);
  const bool is_last =
      std::ranges::none_of(holds, [&](const auto& h) { return h.second.link == &c; });
  const outcome<nothing> end = co_await give(c, r, is_last);
  if (is_last) pool_.give_back(r.client, c);
  if (!end.done()) members_[r.client].lost = true;
  co_return end;
}

bool bound_session::alive() const {
  for (const member& m : members_) {
    if (m.lost) return false;
    for (const auto& [key, h] : m.holds) {
      if (h.link->broken()) return false;
    }
  }
  return true;
}

task<void> bound_session::close() {
  killer_.quit();
  return table_session::close();
}

// The hold of the request's client on its key, if any.
bound_session::hold* bound_session::find(request r) {
  member& m = members_[r.client];
  const auto held = m.holds.find(r.key);
  return held != m.holds.end() && is_intact(r, *held->second.link) ? &held->second : nullptr;
}

// The holds on a broken connection are lost. They are noted, and the connection is given back.
bool bound_session::is_intact(request r, connection& c) {
  if (!c.broken()) return true;
  members_[r.client].lost = true;
  pool_.report(
      "the connection was closed while it held a lock (possible causes: a restart, KILL, or an "
      "idle timeout on the server or a proxy)");
  drop_holds_on(r, c);
  return false;
}

void bound_session::drop_holds_on(request r, connection& c) {
  std::erase_if(members_[r.client].holds, [&](const auto& h) { return h.second.link == &c; });
  pool_.give_back(r.client, c);
}

}  // namespace lockmark::mysql
