// The common base of all Redis locks' sessions: the clients' connections to each place, and the
// names of keys and owners.
//
// A place is one deployment: a server, a master with its replicas under Sentinel, or a Cluster.
// Most locks have one.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "drivers/redis/connection/connection.hpp"
#include "drivers/redis/connection/connection_pool.hpp"
#include "drivers/redis/connection/multiplexer.hpp"
#include "drivers/redis/connection/sentinel_watch.hpp"
#include "drivers/redis/protocol/key_names.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::redis {

// Keys beside the locks that a session may have left behind. Shared by all threads.
class leftovers {
 public:
  void add(std::string key) {
    const std::lock_guard guard{mutex_};
    keys_.insert(std::move(key));
  }
  std::vector<std::string> take() {
    const std::lock_guard guard{mutex_};
    std::vector<std::string> all(keys_.begin(), keys_.end());
    keys_.clear();
    return all;
  }

 private:
  std::mutex mutex_;
  std::set<std::string> keys_;
};

// The use that a lock makes of its target's places.
enum class spread : std::uint8_t {
  one_place,   // exactly one
  all_places,  // all must be reachable
  majority,    // a minority may be missing
};

// Returns the task's no_server error, or null if it succeeds.
inline task<std::exception_ptr> failure_of(task<void> work) {
  try {
    co_await std::move(work);
  } catch (const no_server&) {
    co_return std::current_exception();
  }
  co_return nullptr;
}

// Shared by all sessions of a run, and outlives them.
struct run_data {
  std::vector<target> places;  // at least one
  spread over = spread::one_place;
  std::string prefix;  // names::prefix
  std::string stem;    // "<prefix>lockmark:<run>:"
  key_space keys;
  std::vector<script> scripts;  // in the order of the recipe
  std::map<std::string, std::string, std::less<>> options;
  leftovers left;
  sentinel_watches watches;
  duration scan_interval = shortest_scan_interval;  // of the sentinels
  bool can_wait_for_replicas = true;  // false once the preflight check has found otherwise

  std::string name_of_lock(std::uint32_t key) const { return stem + keys.name(key); }

  // The number of places that may be missing.
  std::size_t expendable() const { return over == spread::majority ? (places.size() - 1) / 2 : 0; }

  // Runs `each` for all places at once. Throws the first place's no_server if more places fail than
  // are expendable.
  task<void> on_each_place(loop& l, std::function<task<void>(std::size_t)> each) const {
    const auto attempt = [&](std::size_t place) { return failure_of(each(place)); };
    std::vector<std::exception_ptr> failures = co_await gather(l, places.size(), attempt);
    std::erase(failures, nullptr);
    if (failures.size() > expendable()) std::rethrow_exception(failures.front());
  }
};

// A lease in Redis's unit: whole milliseconds, rounded up.
constexpr std::int64_t milliseconds(duration d) {
  return std::chrono::ceil<std::chrono::milliseconds>(d).count();
}

// The longest wait for one login to a place that may be missing.
inline constexpr duration patience_for_optional_places = std::chrono::seconds{1};

class lock_session : public session {
 public:
  lock_session(loop& l, run_data& run, const instance& who) : loop_(l), run_(run), who_(who) {
    for (const target& where : run.places) {
      topology_cache& at =
          *topology_.emplace_back(std::make_unique<topology_cache>(l, where, sent_));
      at.report_to(who);
      if (who.connections.is_shared()) shared_.emplace_back(l, where, sent_);
      if (who.connections.is_pool()) pools_.emplace_back(l, at, sent_, who);
      auto& here = clients_.emplace_back();
      for (std::uint32_t i = 0; i < who.clients; ++i) {
        connection& c = *here.emplace_back(std::make_unique<connection>(l, at, sent_));
        if (!shared_.empty()) c.share(shared_.back());
        if (!pools_.empty()) c.borrow_from(pools_.back(), i);
      }
    }
    if (who.work == work_pool::other) work_pool_.emplace(l, servers_of(0), sent_, who);
    for (std::uint32_t i = 0; work_pool_ && i < who.clients; ++i) {
      workers_.emplace_back(l, servers_of(0), sent_).borrow_from(*work_pool_, i);
    }
    for (std::uint32_t i = 0; i < who.clients; ++i) {
      owners_.push_back(fmt::format("{}:{}", who.id, i + 1));
      names_.push_back({run.stem});
    }
  }

  // Connects every client to every place. Throws no_server if more places than are expendable
  // cannot be reached.
  virtual task<void> connect(time_point deadline) {
    if (run_.expendable() > 0) {
      who_.login_within = std::min(who_.login_within, patience_for_optional_places);
    }
    const auto connect_place = [&](std::size_t place) { return connect_to(place, deadline); };
    co_await run_.on_each_place(loop_, connect_place);
    who_.on_login = nullptr;
    if (run_.places[0].how != target::form::sentinel) co_return;
    sentinels_ = run_.watches.on(loop_, run_.places[0], run_.scan_interval);
    sentinels_->add(servers_of(0), who_);
  }

  task<outcome<grant>> renew(request) override {
    throw std::logic_error("renew() was called on a lock without a lease");
    co_return refusal::not_owner;
  }
  task<outcome<nothing>> work(request r) override {
    connection& c = work_pool_ ? workers_[r.client] : client(r);
    const outcome<reply> said = co_await c.command(r, "PING");
    if (!said.done()) co_return said.without_value<nothing>();
    co_return nothing{};
  }
  bool alive() const override { return true; }  // no hold depends on a connection
  task<void> close() override {
    if (sentinels_) co_await sentinels_->remove(servers_of(0));
    sentinels_.reset();
    for (const auto& here : clients_) {
      for (const auto& c : here) c->close();
    }
    for (multiplexers& shared : shared_) co_await shared.close();
    for (connection_pool& pool : pools_) co_await pool.close();
    if (work_pool_) co_await work_pool_->close();
  }
  traffic sent() const override { return sent_; }

 protected:
  connection& client(const request& r, std::size_t place = 0) { return *clients_[place][r.client]; }
  std::size_t places() const { return clients_.size(); }
  // The name of the request's lock. It stays valid until its client asks for another key.
  const std::string& key(const request& r) const {
    named_key& last = names_[r.client];
    if (last.key != r.key) {
      last.key = r.key;
      last.name.erase(run_.stem.size());
      run_.keys.append_name(last.name, r.key);
    }
    return last.name;
  }
  // "<instance id>:<client, from 1>", the field of Redisson's hash.
  const std::string& owner(const request& r) const { return owners_[r.client]; }

  // The command that publishes a message in this deployment.
  std::string_view publish_command() const {
    return topology_[0]->shards_messages() ? "SPUBLISH" : "PUBLISH";
  }
  // Shared by all connections to a place.
  topology_cache& servers_of(std::size_t place) { return *topology_[place]; }

  // For a failure that no connection has reported.
  void report_error(std::string_view text) const { topology_[0]->report_error(text); }

  // The earliest end of a lease asked for now, by the client's clock. Call it before the request.
  time_point end_of(duration lease) const { return loop_.now() + lease; }

  loop& loop_;
  run_data& run_;
  traffic sent_;

 private:
  task<void> connect_to(std::size_t place, time_point deadline) {
    const std::size_t count =
        pools_.empty() ? who_.clients : who_.connections.connections_for(who_.clients);
    return in_lanes(loop_, count, who_.logins,
                    [=, this](std::size_t client) { return log_in(place, client, deadline); });
  }

  task<void> log_in(std::size_t place, std::size_t client, time_point deadline) {
    const time_point by = std::min(deadline, loop_.now() + who_.login_within);
    connection& c = pools_.empty() ? *clients_[place][client] : pools_[place].at(client);
    co_await c.open(by);
    if (place == 0 && who_.on_login) who_.on_login();
  }

  std::vector<std::unique_ptr<topology_cache>> topology_;          // by place
  std::vector<std::vector<std::unique_ptr<connection>>> clients_;  // by place, by client
  std::deque<multiplexers> shared_;                                // by place, or empty
  std::deque<connection_pool> pools_;                              // by place, or empty
  std::optional<connection_pool> work_pool_;                       // connects when it is used
  std::deque<connection> workers_;             // by client, if there is such a pool
  std::shared_ptr<sentinel_watch> sentinels_;  // under Sentinel, while connected
  struct named_key {
    std::string name;
    std::optional<std::uint32_t> key{};
  };
  mutable std::vector<named_key> names_;  // by client
  std::vector<std::string> owners_;
  instance who_;  // until it is connected
};

// The outcome of a call: done if the answer is `number`, refused as `otherwise` for any other.
template <class T>
outcome<T> done_if(const outcome<reply>& said, std::int64_t number, T done, refusal otherwise) {
  if (!said.done()) return said.without_value<T>();
  const reply& r = said.value();
  if (r.is(reply::kind::integer) && r.number == number) return done;
  return otherwise;
}

}  // namespace lockmark::redis
