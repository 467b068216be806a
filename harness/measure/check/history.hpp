// The lock events of a run, as a stream of small records in order of time.
//
// Each worker thread notes events as it stamps them; one history_checker reads them, merged. All
// findings on exclusion, tokens, hand-off and fairness come from this one stream.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>
#include <vector>

namespace lockmark::check {

enum class event_kind : std::uint8_t {
  began,      // a client wants the key: its attempt is sent; token = ns since it was due
  wrote,      // a commit of the key's row was acknowledged; token = the value that it stored
  released,   // the holder starts to release
  died,       // the holder's process has died, so its hold is over
  ended,      // an attempt ended without a grant; token = its answer
  granted,    // the client learnt that it holds the key; token
  committed,  // optimistic: the commit was confirmed; token = the version it replaced
  doubtful,   // optimistic: a commit in doubt; token = the version it would replace
  answered,   // a release ended; token = the answer; see actor::next_event_marks
  refused,    // a try was answered without a grant; token = the refusal
  promised,   // the holder will leave the resource alone from a time on; token = that time, in ns
  narrowed,   // its source leaves out more keys from now on; token = the limit (key_sample.hpp)
  pooled,     // token = 1: the attempt starts to wait for a pooled connection; 0: it stops
  settled,    // an attempt with steps has all it needs, or has failed; token = the answer
};

// How a call ended; the token of some events.
enum class answer : std::uint8_t { done, refused, in_doubt };

struct event {
  std::int64_t at_ns = 0;
  std::uint64_t token = 0;
  std::uint32_t key = 0;
  std::uint32_t client = 0;  // counts over all instances of the run
  event_kind kind = event_kind::began;
  // Of a release: the client's loop turned since the grant, so that the answers of others could be
  // read during the hold.
  bool lasted : 1 = false;
  // Of a reader's attempt: beside its hold, other readers may hold the key.
  bool shared : 1 = false;
  bool cut : 1 = false;      // of an end: the client's process died before it
  bool guarded : 1 = false;  // of a grant or a release: the holder accessed the guarded register
  // Of `ended` or `settled`: refused before the timeout. Of a release: the row's commit follows.
  // Of `wrote`: the lease or the session ended before the hold did. Of a grant: it was late, and
  // newer tokens may exist. Of `promised`: the time is the earliest expiry of a late grant.
  bool early : 1 = false;
  // 0 if the attempt has no steps. Otherwise the position of the key among the attempt's, from 1,
  // and `granted` and `ended` concern only that key. Of `settled`: the number of keys asked for.
  std::uint8_t step = 0;
  std::uint8_t operation = 0;
  std::uint32_t excluded_ticks = 0;  // use exclude() and excluded_ns()

  // The time before this event that is not part of the attempt's latency: the IPC overhead of a
  // grant or `settled`, and the work and the commit of `committed`.
  std::int64_t excluded_ns() const { return std::int64_t{excluded_ticks} * tick_ns(); }
  void exclude(std::int64_t ns) {
    excluded_ticks = static_cast<std::uint32_t>(std::min<std::int64_t>(ns / tick_ns(), UINT32_MAX));
  }
  // Work can take longer than the 4 s that 32 bits of nanoseconds hold.
  std::int64_t tick_ns() const { return kind == event_kind::committed ? 1'000 : 1; }

  bool begins_attempt() const { return kind == event_kind::began && step <= 1; }
  bool decides_attempt() const {
    if (step != 0) return kind == event_kind::settled;
    return kind == event_kind::granted || kind == event_kind::committed ||
           kind == event_kind::ended;
  }
  // REQUIRES: decides_attempt().
  bool grants_attempt() const {
    return step != 0 ? static_cast<answer>(token) == answer::done : kind != event_kind::ended;
  }
  // Whether the client neither waits nor holds from here on.
  bool ends_attempt() const {
    return step <= 1 && (kind == event_kind::released || kind == event_kind::died ||
                         kind == event_kind::ended || kind == event_kind::committed);
  }
};

// Numbers the keys that the clients of a run can use at the same time: first the first key of each
// client, then the second ones, and so on.
inline std::size_t seat_of(const event& e, std::size_t clients) {
  return e.client + (clients * (e.step > 0 ? e.step - 1U : 0U));
}

class event_writer;  // event_ring.hpp

// One thread's events. note() is for the writer only and costs a few nanoseconds; publish() hands
// over the noted events with the promise that none earlier than `complete_until_ns` will follow;
// take() or collect() is for the reader.
//
// With an outlet, the reader is another process, which sees each event as soon as it is noted.
class journal {
 public:
  explicit journal(event_writer* outlet = nullptr) : outlet_(outlet) {}

  // REQUIRES: at_ns never decreases.
  void note(const event& e) {
    if (outlet_ != nullptr) [[unlikely]] {
      return pass_on(e);
    }
    noted_.push_back(e);
  }

  std::size_t pending() const { return noted_.size(); }

  void publish(std::int64_t complete_until_ns);

  // For the writer: the number of its events that still take up memory.
  std::size_t unread() const;

  // Appends everything published since the last call to `to`, in batches that are not empty, and
  // returns the promise. They count as unread until they are given back.
  std::int64_t take(std::deque<std::vector<event>>& to);
  void give_back(std::vector<event> batch);

  // The same for a reader that wants a copy.
  std::int64_t collect(std::vector<event>& to);

 private:
  void pass_on(const event& e);

  event_writer* const outlet_;
  std::vector<event> noted_;
  std::atomic<std::size_t> unread_{0};
  std::mutex mutex_;
  std::vector<std::vector<event>> published_;
  std::vector<std::vector<event>> spare_;  // empty batches, whose memory is used again
  std::int64_t complete_until_ns_ = 0;
};

// Whether `a` is read before `b`. At the same instant a release (or a death) precedes a grant,
// because holds are half-open intervals: [granted, release sent).
inline bool before(const event& a, const event& b) {
  return a.at_ns != b.at_ns ? a.at_ns < b.at_ns : a.kind < b.kind;
}

}  // namespace lockmark::check
