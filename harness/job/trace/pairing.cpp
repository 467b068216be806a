#include "harness/job/trace/pairing.hpp"

#include <fmt/format.h>

#include <deque>
#include <set>
#include <unordered_map>
#include <vector>

#include "harness/job/trace/display.hpp"
#include "harness/job/trace/key_census.hpp"

namespace lockmark::trace {
namespace {

constexpr std::string_view unmatched_release_reason = "a release without an acquire";

std::uint64_t combined_id(std::uint64_t key, std::uint32_t owner) {
  return key ^ (owner * 0x9e3779b97f4a7c15ULL);
}

// Requests wait here, in order of arrival, until their outcome is known.
class request_queue {
 public:
  enum class state : std::uint8_t { waiting, holding, done, gave_up, failed };

  struct entry {
    lock_event first;
    state now = state::holding;
    std::int64_t latest_ns = 0;  // of the last attempt
    std::optional<duration> hold{};
    // A single failed SET NX may instead be a retry of a request that draws a new token each time.
    bool is_distinct = false;
  };

  request_queue(reading& file, const request_sink& sink) : file_(&file), sink_(&sink) {}

  // Returns the number of the request.
  std::uint64_t add(const lock_event& e, state now) {
    entries_.push_back({.first = e, .now = now, .latest_ns = e.time_ns});
    return passed_ + entries_.size() - 1;
  }

  entry& operator[](std::uint64_t number) { return entries_[number - passed_]; }

  void release(std::uint64_t number, duration hold) {
    (*this)[number].now = state::done;
    if (hold <= std::chrono::hours{1}) (*this)[number].hold = hold;
  }

  // Passes on the finished requests. `settle` must finish a request that cannot wait any longer.
  template <class Settle>
  void pass_on(bool is_end, Settle settle) {
    constexpr std::size_t most_queued = 500'000;
    for (; !entries_.empty(); entries_.pop_front(), ++passed_) {
      const entry& next = entries_.front();
      if (next.now == state::waiting || next.now == state::holding) {
        if (!is_end && entries_.size() < most_queued) return;
        settle(passed_);
      }
      if (next.now == state::failed) {
        file_->skip("a failed attempt", next.first.line);
        ++failed_;
        continue;
      }
      // A request that gave up is part of the demand. It gets the latest hold time of its key.
      std::optional<duration>& latest = latest_holds_[next.first.key % latest_holds_.size()];
      if (next.hold) latest = next.hold;
      (*sink_)(next.first.time_ns, next.first.key, next.now == state::gave_up ? latest : next.hold);
    }
  }

  std::uint64_t failed() const { return failed_; }

 private:
  static constexpr std::size_t keys_with_a_latest_hold = 65'536;

  reading* file_;
  const request_sink* sink_;
  std::deque<entry> entries_;
  std::vector<std::optional<duration>> latest_holds_{keys_with_a_latest_hold};
  std::uint64_t passed_ = 0;
  std::uint64_t failed_ = 0;
};

using request_state = request_queue::state;

// An acquire of a held key means either that a client waits or that a release was lost. The number
// of releases that follow shows which.
class acquire_pairing {
 public:
  acquire_pairing(reading& file, const request_sink& sink) : file_(&file), queue_(file, sink) {}

  void add(const lock_event& e) {
    const std::uint64_t id = combined_id(e.key, e.owner);
    if (static_cast<row_kind>(e.kind) == row_kind::acquire) {
      periods_[id].acquires.push_back(queue_.add(e, request_state::holding));
    } else if (const auto found = periods_.find(id); found == periods_.end()) {
      file_->skip(unmatched_release_reason, e.line);
    } else {
      busy_period& period = found->second;
      period.releases.push_back({e.time_ns, period.acquires.size()});
      if (period.releases.size() == period.acquires.size()) {
        pair_in_order(period);
        periods_.erase(found);
      }
    }
    pass_on(false);
  }

  void finish() {
    pass_on(true);
    if (waited_ == 0) return;
    file_->read_as.warnings.push_back(
        fmt::format("{} came while the key was held; each such hold starts at the previous release",
                    counted(waited_, "acquire")));
  }

 private:
  struct release_event {
    std::int64_t time_ns = 0;
    std::size_t acquires_before = 0;
  };

  // The events of one key and owner since the key was last free.
  struct busy_period {
    std::vector<std::uint64_t> acquires;
    std::vector<release_event> releases;
  };

  void pair_in_order(const busy_period& period) {
    for (std::size_t i = 0; i < period.acquires.size(); ++i) {
      std::int64_t start_ns = queue_[period.acquires[i]].first.time_ns;
      if (i > 0 && period.releases[i - 1].time_ns > start_ns) {
        start_ns = period.releases[i - 1].time_ns;
        ++waited_;
      }
      queue_.release(period.acquires[i], duration{period.releases[i].time_ns - start_ns});
    }
  }

  // Pairing in order would shift every hold after a lost release.
  void pair_with_latest(const busy_period& period) {
    std::vector<std::uint64_t> open;
    std::size_t seen = 0;
    for (const release_event& release : period.releases) {
      while (seen < release.acquires_before) open.push_back(period.acquires[seen++]);
      queue_.release(open.back(), duration{release.time_ns - queue_[open.back()].first.time_ns});
      open.pop_back();
    }
    for (const std::uint64_t number : period.acquires) queue_[number].now = request_state::done;
  }

  void pass_on(bool is_end) {
    queue_.pass_on(is_end, [this](std::uint64_t number) {
      const lock_event& e = queue_[number].first;
      pair_with_latest(periods_.extract(combined_id(e.key, e.owner)).mapped());
    });
  }

  reading* file_;
  request_queue queue_;
  std::unordered_map<std::uint64_t, busy_period> periods_;
  std::uint64_t waited_ = 0;
};

// Follows the state of each key to tell which attempts succeeded. Repeated attempts with one token
// are one request, which arrives with the first of them.
class attempt_pairing {
 public:
  attempt_pairing(reading& file, const request_sink& sink) : file_(&file), queue_(file, sink) {}

  void add(const lock_event& e) {
    if (file_->ignored_groups.contains(e.group))
      return file_->skip("a command on keys that are never released like locks", e.line);
    const auto kind = static_cast<row_kind>(e.kind);
    if (kind == row_kind::renewal || kind == row_kind::release) {
      change_hold(e);
    } else {
      end_if_expired(holders_, e.key, e);
      end_if_expired(sharers_, combined_id(e.key, e.owner), e);
      attempt(e);
    }
    pass_on(false);
  }

  void finish() {
    pass_on(true);
    if (queue_.failed() == 0) return;
    file_->read_as.warnings.push_back(fmt::format(
        "the replay leaves out {}, because the log does not show whether they were retries or "
        "separate requests; the application's success rate may have been lower",
        counted(queue_.failed(), "failed attempt")));
  }

 private:
  struct holder {
    std::uint64_t request = 0;
    std::uint32_t owner = 0;
    std::int64_t since_ns = 0;
    std::int64_t expires_ns = 0;
    // Another owner released the key, so it may have held the key since before the recording.
    bool is_doubtful = false;
    // The ids in waiters_ of those that a script refused. They may sleep until the release.
    std::set<std::uint64_t> refused{};
  };
  using holder_map = std::unordered_map<std::uint64_t, holder>;

  static std::int64_t expiry_of(const lock_event& e) {
    return e.lease_ms == 0 ? INT64_MAX : e.time_ns + (std::int64_t{e.lease_ms} * 1'000'000);
  }

  static holder* find_holder(holder_map& in, std::uint64_t id) {
    const auto found = in.find(id);
    return found == in.end() ? nullptr : &found->second;
  }

  void end_if_expired(holder_map& in, std::uint64_t id, const lock_event& e) {
    const holder* const held = find_holder(in, id);
    if (held == nullptr || e.time_ns <= held->expires_ns) return;
    queue_[held->request].now = request_state::done;
    in.erase(id);
  }

  void change_hold(const lock_event& e) {
    const bool is_release = static_cast<row_kind>(e.kind) == row_kind::release;
    const bool is_sharer = sharers_.contains(combined_id(e.key, e.owner));
    holder_map& in = is_sharer ? sharers_ : holders_;
    const std::uint64_t id = is_sharer ? combined_id(e.key, e.owner) : e.key;
    holder* const current = find_holder(in, id);
    if (current == nullptr) {
      file_->skip("a command on a key that is not locked", e.line);
    } else if (e.owner != 0 && e.owner != current->owner) {
      if (is_release) current->is_doubtful = true;
      file_->skip("a command with another owner's token", e.line);
    } else if (is_release) {
      queue_.release(current->request, duration{e.time_ns - current->since_ns});
      for (const std::uint64_t refused : current->refused) {
        const auto waiter = waiters_.find(refused);
        if (waiter != waiters_.end()) queue_[waiter->second].latest_ns = e.time_ns;
      }
      in.erase(id);
    } else {
      current->expires_ns = expiry_of(e);
      file_->skip("a renewal", e.line);
    }
  }

  // The request that this attempt repeats. A client that was silent for long has given up.
  std::optional<std::uint64_t> take_waiter(const lock_event& e) {
    constexpr duration longest_pause = std::chrono::seconds{2};
    for (const std::uint32_t who : {e.owner, e.client}) {
      const auto waiter = waiters_.extract(combined_id(e.key, who));
      if (waiter.empty()) continue;
      request_queue::entry& request = queue_[waiter.mapped()];
      if (duration{e.time_ns - request.latest_ns} <= longest_pause) return waiter.mapped();
      request.now = request_state::failed;
    }
    return std::nullopt;
  }

  // The hold that this attempt enters again, if any. An attempt without a client comes from a
  // script that lets the owner in.
  holder* reentered_by(const lock_event& e, holder* current) {
    const auto kind = static_cast<row_kind>(e.kind);
    if (kind != row_kind::grant && (kind != row_kind::attempt || e.client != 0)) return nullptr;
    if (current != nullptr && current->owner == e.owner) return current;
    return find_holder(sharers_, combined_id(e.key, e.owner));
  }

  void attempt(const lock_event& e) {
    const auto kind = static_cast<row_kind>(e.kind);
    holder* const current = find_holder(holders_, e.key);
    if (holder* const outer = reentered_by(e, current)) {
      outer->expires_ns = expiry_of(e);
      return file_->skip("a reentrant acquire", e.line);
    }
    std::optional<std::uint64_t> number = take_waiter(e);
    const bool is_retry_of_holder = kind == row_kind::attempt && current != nullptr &&
                                    current->is_doubtful && current->owner == e.owner;
    if (is_retry_of_holder) {
      if (number) queue_[*number].now = request_state::failed;
      number = current->request;
    }
    if (number) file_->skip("a retry of a failed attempt", e.line);
    const std::uint64_t request = number ? *number : queue_.add(e, request_state::waiting);
    queue_[request].latest_ns = e.time_ns;
    queue_[request].is_distinct = number.has_value() || kind == row_kind::refusal;
    if (kind == row_kind::refusal ||
        (kind == row_kind::attempt && current != nullptr && !is_retry_of_holder)) {
      // Some applications store the same value in every lock. Only the client tells them apart.
      const bool has_own_token = e.owner != 0 && (current == nullptr || e.owner != current->owner);
      const std::uint32_t who = has_own_token ? e.owner : e.client;
      queue_[request].first.owner = who;
      waiters_[combined_id(e.key, who)] = request;
      if (kind == row_kind::refusal && current != nullptr)
        current->refused.insert(combined_id(e.key, who));
      return;
    }
    if (kind == row_kind::grant && current != nullptr)
      sharers_[combined_id(e.key, current->owner)] = std::move(*current);
    queue_[request].now = request_state::holding;
    queue_[request].first.owner = e.owner;
    holders_[e.key] = {
        .request = request, .owner = e.owner, .since_ns = e.time_ns, .expires_ns = expiry_of(e)};
  }

  void pass_on(bool is_end) {
    queue_.pass_on(is_end, [this](std::uint64_t number) {
      request_queue::entry& request = queue_[number];
      const std::uint64_t id = combined_id(request.first.key, request.first.owner);
      if (request.now == request_state::holding) {
        for (const auto& [in, at] : {std::pair{&holders_, request.first.key}, {&sharers_, id}}) {
          const holder* const held = find_holder(*in, at);
          if (held != nullptr && held->request == number) in->erase(at);
        }
        request.now = request_state::done;
      } else {
        waiters_.erase(id);
        request.now = request.is_distinct ? request_state::gave_up : request_state::failed;
      }
    });
  }

  reading* file_;
  request_queue queue_;
  holder_map holders_;  // the latest holder, by key
  holder_map sharers_;  // earlier ones that still hold it, as readers do, by key and token
  std::unordered_map<std::uint64_t, std::uint64_t> waiters_;  // by key and token
};

template <class Pairing>
void pair_events(const record_file<lock_event>& events, reading& file, const request_sink& sink) {
  Pairing pairing(file, sink);
  events.for_each([&pairing](const lock_event& e) { pairing.add(e); });
  pairing.finish();
}

}  // namespace

lock_event lock_event::of(const row& r) {
  const auto short_hash = [](std::string_view text) {
    return text.empty() ? 0 : static_cast<std::uint32_t>(key_census::hash_of(text)) | 1U;
  };
  const std::int64_t lease_ms = r.hold.value_or(duration{}) / std::chrono::milliseconds{1};
  return {.time_ns = r.time_ns,
          .key = key_census::hash_of(r.key),
          .line = r.line,
          .owner = short_hash(r.owner),
          .client = short_hash(r.client),
          .lease_ms = static_cast<std::uint32_t>(std::min<std::int64_t>(lease_ms, UINT32_MAX)),
          .kind = static_cast<std::uint16_t>(r.kind),
          .group = r.group};
}

void pair_acquires(const record_file<lock_event>& events, reading& file, const request_sink& sink) {
  pair_events<acquire_pairing>(events, file, sink);
}

void pair_attempts(const record_file<lock_event>& events, reading& file, const request_sink& sink) {
  pair_events<attempt_pairing>(events, file, sink);
}

}  // namespace lockmark::trace
