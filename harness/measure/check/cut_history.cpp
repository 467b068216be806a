#include "harness/measure/check/cut_history.hpp"

namespace lockmark::check {

cut_history::client_state& cut_history::state_of(std::uint32_t client) {
  const std::size_t instance = client / clients_ / processes_;
  const std::size_t place = instance * clients_ + client % clients_;
  if (place >= states_.size()) states_.resize(place + 1);
  return states_[place];
}

void cut_history::see(const event& e) {
  last_ns_ = e.at_ns;
  client_state& c = state_of(e.client);
  const bool is_earlier = e.step > 0 && e.step <= c.earlier.size();
  state& s = is_earlier ? c.earlier[e.step - 1U] : c.latest;
  switch (e.kind) {
    case event_kind::began:
      e.step > 1 ? c.earlier.push_back(c.latest) : c.earlier.clear();
      c.latest = {0, e.client, e.key, doing::attempt, e.step};
      c.is_unsettled = e.step > 0;
      c.asked_ns = e.at_ns;
      return;
    case event_kind::settled: c.is_unsettled = false; return;
    case event_kind::granted: s = {e.token, e.client, e.key, doing::hold, e.step}; return;
    case event_kind::doubtful: s.what = doing::doubted_commit; return;
    case event_kind::released: s.what = notes_answers_ ? doing::release : doing::nothing; return;
    case event_kind::ended:
    case event_kind::committed:
    case event_kind::answered:
    case event_kind::died: s.what = doing::nothing; return;
    case event_kind::wrote:
    case event_kind::refused:
    case event_kind::narrowed:
    case event_kind::pooled:
    case event_kind::promised: return;
  }
}

std::vector<event> cut_history::ends_at(std::int64_t at_ns) const {
  std::vector<event> ends;
  for (const client_state& c : states_) {
    end(c.latest, at_ns, ends);
    if (c.is_unsettled) {
      event& settled = ends.emplace_back(event_of(c.latest, event_kind::settled, at_ns));
      settled.cut = true;
    }
    for (const state& s : c.earlier) {
      // The server may have aborted the attempt while it waited; see actor::end_holds().
      if (c.latest.what == doing::attempt) {
        ends.push_back(event_of(s, event_kind::promised, at_ns));
        ends.back().token = static_cast<std::uint64_t>(c.asked_ns);
      }
      end(s, at_ns, ends);
    }
  }
  return ends;
}

event cut_history::event_of(const state& s, event_kind kind, std::int64_t at_ns) {
  const auto token = kind == event_kind::died       ? s.token
                     : kind == event_kind::doubtful ? 0
                                                    : static_cast<std::uint64_t>(answer::in_doubt);
  return {.at_ns = at_ns,
          .token = token,
          .key = s.key,
          .client = s.client,
          .kind = kind,
          .step = s.step};
}

void cut_history::end(const state& s, std::int64_t at_ns, std::vector<event>& ends) const {
  if (s.what == doing::nothing) return;
  if (s.what == doing::hold) return ends.push_back(event_of(s, event_kind::died, at_ns));
  if (s.what == doing::release) return ends.push_back(event_of(s, event_kind::answered, at_ns));
  if (s.what == doing::attempt && optimistic_) {
    ends.push_back(event_of(s, event_kind::doubtful, at_ns));
  }
  ends.push_back(event_of(s, event_kind::ended, at_ns));
  ends.back().cut = true;
}

}  // namespace lockmark::check
