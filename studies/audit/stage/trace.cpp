#include "studies/audit/stage/trace.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::audit {
namespace {

constexpr std::size_t max_trace_events = 20'000;
// A client that spins must leave room for the events after it.
constexpr std::size_t max_equal_requests = 1000;
constexpr std::size_t longest_polling_round = 12;
// A reply that takes longer was waiting for something, and gets a line of its own.
constexpr duration prompt_reply = std::chrono::milliseconds{100};
constexpr duration same_moment = std::chrono::microseconds{200};

constexpr const char* hexadecimal = "0123456789abcdef-";
// An id of at least `long_id` characters is shown as its first `short_id`.
constexpr std::size_t long_id = 24;
constexpr std::size_t short_id = 6;

// Replaces each hexadecimal number of at least `least` characters with its first `kept` and "..".
std::string with_ids_cut(std::string text, std::size_t least, std::size_t kept) {
  for (auto at = text.find_first_of(hexadecimal); at != std::string::npos;) {
    const std::size_t size = std::min(text.find_first_not_of(hexadecimal, at), text.size()) - at;
    if (size >= least) text.replace(at + kept, size - kept, "..");
    at = text.find_first_of(hexadecimal, at + (size >= least ? kept : size));
  }
  return text;
}

// What the rounds of a polling loop have in common: the number of words, and those that start with
// a key's name, up to their first id or sequence number. All other words may vary.
std::string shape_of(std::string_view request) {
  std::string shape;
  for (const std::string& word : words_in(request, " ")) {
    shape += ' ';
    if (word.size() < 2 || word[0] != 'k' || word[1] < '0' || word[1] > '9') continue;
    const std::string name = with_ids_cut(word, short_id, 0);
    shape += name.substr(0, name.find(".."));
  }
  return shape;
}

bool is_same_step(const trace_event& a, const trace_event& b) {
  if (a.who != b.who || a.kind != b.kind) return false;
  if (a.kind != event_kind::request) return a.text == b.text;
  // Replies that differ only in a number, such as the remaining lease, count as equal.
  const auto without_numbers = [](std::string text) {
    if (text.size() > 2) std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
    return text;
  };
  return a.request_name == b.request_name && without_numbers(a.reply) == without_numbers(b.reply);
}

// Merges the last round of `events` into the one before it, if the two are the same.
void merge_last_round(std::vector<trace_event>& events) {
  for (std::size_t size = 1; size <= longest_polling_round && 2 * size <= events.size(); ++size) {
    const auto before = std::span(events).last(2 * size).first(size);
    if (!std::ranges::equal(before, std::span(events).last(size), is_same_step)) continue;
    for (std::size_t n = 0; n < size; ++n) {
      ++before[n].repeats;
      before[n].is_proof = before[n].is_proof || events[events.size() - size + n].is_proof;
    }
    events.resize(events.size() - size);
    return;
  }
}

// Clients that poll side by side have no common round. Once nothing new has happened for a while,
// each further step is counted at its last occurrence. Returns false for a step that is news.
bool count_as_repeat(std::vector<trace_event>& events, std::size_t news, const trace_event& next) {
  if (events.size() < news + longest_polling_round) return false;
  for (std::size_t n = events.size(); n-- > news;) {
    if (!is_same_step(events[n], next)) continue;
    events[n].repeats += next.repeats;
    events[n].is_proof = events[n].is_proof || next.is_proof;
    return true;
  }
  return false;
}

std::vector<trace_event> without_parallel_polling(const std::vector<trace_event>& events) {
  std::vector<trace_event> merged;
  std::size_t news = 0;  // the events before this place are final
  for (const trace_event& e : events) {
    const bool is_news =
        e.kind == event_kind::intervention || (e.kind == event_kind::call && !e.is_refusal);
    if (is_news || !count_as_repeat(merged, news, e)) merged.push_back(e);
    if (is_news) news = merged.size();
  }
  return merged;
}

}  // namespace

trace::trace(loop& l, std::vector<std::string> noise, std::vector<std::string> secrets)
    : loop_(l), noise_(std::move(noise)), secrets_(std::move(secrets)) {}

std::string trace::cleaned(std::string text) const {
  for (const std::string& part : noise_) {
    for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at)) {
      text.erase(at, part.size());
    }
  }
  return with_ids_cut(without_logins(without_secrets(text, secrets_)), long_id, short_id);
}

void trace::add(const std::string& who, event_kind kind, const std::string& text, bool is_refusal) {
  if (events_.size() >= max_trace_events) return;
  events_.push_back({loop_.now().time_since_epoch(), who, kind, cleaned(text)});
  events_.back().is_refusal = is_refusal;
}

void trace::add(const std::string& who, std::uint64_t connection, const wire_message& message,
                std::uint32_t key) {
  if (events_.size() >= max_trace_events) return;
  if (message.role == wire_role::background) return;
  if (message.role == wire_role::push) return add(who, event_kind::from_server, message.text);
  if (message.role == wire_role::request) {
    if (++counts_[who + message.name] > max_equal_requests) return;
    unanswered_[{who, connection, message.exchange}] = events_.size();
    add(who, event_kind::request, message.text);
    // Only their sizes tell a polling loop of bursts from a series of different requests.
    trace_event& added = events_.back();
    added.request_name = message.is_burst ? message.text : message.name + shape_of(added.text);
    added.request_name += std::to_string(key);
    return;
  }
  const auto asked = unanswered_.extract({who, connection, message.exchange});
  if (asked.empty()) return;
  trace_event& request = events_[asked.mapped()];
  const bool is_last = &request == &events_.back();
  if (is_last || loop_.now().time_since_epoch() - request.at < prompt_reply) {
    request.reply = cleaned(message.text);
  } else {
    add(who, event_kind::from_server, message.text);
  }
}

void trace::add_proof(const std::string& who, event_kind kind, const std::string& text,
                      time_point at) {
  constexpr std::ptrdiff_t context = 4;
  // The event that reports a call's result comes a moment after the result.
  const duration time = at.time_since_epoch();
  const auto is_later = [time](const trace_event& e) { return e.at > time + same_moment; };
  const auto added =
      events_.insert(std::ranges::find_if(events_, is_later), {time, who, kind, cleaned(text)});
  const auto first = added - std::min(context, added - events_.begin());
  std::for_each(first, added + 1, [](trace_event& e) { e.is_proof = true; });
  if (added != events_.begin()) added->at = std::max(added->at, std::prev(added)->at);
  unanswered_.clear();
}

void trace::mark_proof(const std::string& who, time_point from, time_point until) {
  for (trace_event& e : events_) {
    const bool is_inside =
        e.at >= from.time_since_epoch() && e.at - same_moment <= until.time_since_epoch();
    e.is_proof = e.is_proof || (is_inside && e.who == who);
  }
}

void trace::clear() {
  events_.clear();
  counts_.clear();
  unanswered_.clear();
}

std::vector<trace_event> trace::events() const {
  std::vector<trace_event> merged;
  for (trace_event event : events_) {
    event.at -= events_.front().at;
    merged.push_back(std::move(event));
    merge_last_round(merged);
  }
  return without_parallel_polling(merged);
}

}  // namespace lockmark::audit
