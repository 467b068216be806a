// Housekeeping on Redis: run markers, the maxmemory quota, the cluster inspection, and the keys of
// earlier runs.
//
// A run's marker is a key with an expiry, which needs only SET. If pub/sub is allowed, the run also
// subscribes to a channel of the same name, which protects it while its process is paused.
//
// Before the keys of a run are removed, an empty script with the run's id is put into the script
// cache. A run that was only suspended finds it there, and no key has to stay behind for that.
#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <optional>
#include <set>

#include "drivers/redis/backend.hpp"
#include "drivers/redis/inspection/delete_keys.hpp"
#include "drivers/redis/inspection/deployment_check.hpp"
#include "drivers/redis/inspection/inspector.hpp"
#include "drivers/redis/locks/lock_session.hpp"
#include "harness/api/server_admin.hpp"

namespace lockmark::redis {
namespace {

constexpr int scan_count = 1000;
// The number of a run's keys whose contents are compared between listings.
constexpr std::size_t watched_keys = 16;
// The longest wait for one of several deployments, since a minority of them may be down.
constexpr duration patience_for_one_of_several = std::chrono::seconds{1};
// The same for a thorough inspection, which opens many connections in turn.
constexpr duration patience_for_a_thorough_inspection = std::chrono::seconds{3};

using keys_by_run = std::map<std::string, std::set<std::string>>;

script removal_note(std::string_view run) {
  return script(fmt::format("return 1 -- lockmark clean removed the run {}", run));
}

// The housekeeping connections to one deployment.
struct deployment {
  deployment(loop& l, target t, const std::string& test_key)
      : where(std::move(t)),
        commands(l, where, uncounted),
        subscriber(l, where, uncounted),
        check(l, where, test_key) {}

  // Makes the next call look for the masters again.
  void disconnect() {
    commands.close();
    subscriber.close();
    masters.clear();
  }

  const target where;
  traffic uncounted;
  connection commands;
  connection subscriber;
  deployment_check check;
  std::optional<cluster_status> inspected;       // empty if the last inspection failed
  std::map<std::string, std::string> primaries;  // the last that were known
  command_support known;
  std::list<inspector> masters;  // empty: to be looked up
  bool marked = false;
  bool may_subscribe = true;
  bool can_be_cleaned = false;  // checked before the first listing
};

// The states in which a run's keys have been seen. Their number grows while the run is active, and
// does not change when the keys of an abandoned run expire.
struct run_history {
  std::set<std::string> watched;
  std::set<std::size_t> states;

  void add(std::string_view state) { states.insert(std::hash<std::string_view>{}(state)); }
};

class redis_admin final : public server_admin {
 public:
  redis_admin(loop& l, const driver_setup& setup)
      : loop_(l),
        prefix_(setup.run_names.prefix),
        own_removal_(removal_note(setup.run_names.run)),
        marker_(marker_name(prefix_, setup.run_names.run)),
        test_key_(inspection_key(prefix_, setup.run_names.run)) {
    // Deployments are inspected at once, and may turn out to be the same server.
    for (target& where : parse_targets(setup.target)) {
      deployments_.emplace_back(l, std::move(where),
                                fmt::format("{}:{}", test_key_, deployments_.size()));
    }
  }

  task<void> heartbeat(time_point deadline) override {
    ++beats_;
    const auto failure = co_await on_each(&redis_admin::mark, deadline);
    if (failure) std::rethrow_exception(failure);
  }

  task<quota_status> check_quota(time_point deadline) override {
    quota_ = judge_memory("", {});
    const auto failure = co_await on_each(&redis_admin::check_memory, deadline);
    if (failure && !quota_.stop_reason) std::rethrow_exception(failure);
    co_return quota_;
  }

  task<cluster_status> inspect_cluster(inspection depth, time_point deadline) override {
    depth_ = depth;
    duration patience = patience_for_one_of_several;
    if (depth == inspection::thorough) {
      patience = std::min(patience_for_a_thorough_inspection, (deadline - loop_.now()) * 2 / 3);
    }
    const auto failure = co_await on_each(&redis_admin::inspect, deadline, patience);
    if (failure) std::rethrow_exception(failure);
    if (deployments_.size() == 1)
      co_return deployments_.front().inspected.value_or(cluster_status{});
    cluster_status all = combine_inspections();
    if (depth == inspection::quick || all.is != cluster_status::defect::none) co_return all;
    std::vector<connection*> reached;
    for (deployment& d : deployments_) {
      if (d.inspected) reached.push_back(&d.commands);
    }
    const cluster_status apart = co_await check_independence(loop_, reached, test_key_, deadline);
    merge_into(all, apart);
    co_return all;
  }

  task<std::vector<stored_run>> list_runs(time_point deadline) override {
    std::map<std::string, stored_run> runs;
    std::map<std::string, std::size_t> counts;
    for (deployment& d : deployments_) {
      co_await find_masters(d, deadline);
      co_await require_one_primary(d, deadline);
      for (inspector& master : d.masters) {
        const std::string info = co_await master.info(deadline);
        co_await master.check_mode(d.where, info, marker_, deadline);
        const keys_by_run found = co_await scan(master, deadline);
        for (const auto& run : found) {
          counts[run.first] += run.second.size();
          runs[run.first].id = run.first;
          co_await observe(master, runs[run.first], run.second, deadline);
        }
      }
    }
    std::vector<stored_run> all;
    for (auto& entry : runs) {
      stored_run& run = entry.second;
      const bool held = co_await has_subscriber(marker_name(prefix_, run.id), deadline);
      if (held) run.marker = run_marker::held;
      const std::size_t count = counts[run.id];
      run.contents = fmt::format("{} key{} under {}lockmark:{}", count, count == 1 ? "" : "s",
                                 prefix_, run.id);
      run.activity = std::to_string(history_[run.id].states.size());
      all.push_back(std::move(run));
    }
    co_return all;
  }

  task<removal> check_removal(time_point deadline) override {
    removal_ = removal::none;
    const auto failure = co_await on_each(&redis_admin::find_removal_note, deadline);
    if (failure) std::rethrow_exception(failure);
    co_return removal_;
  }

  task<void> remove_run(std::string id, time_point deadline) override {
    const script note = removal_note(id);
    const std::string marker = marker_name(prefix_, id);
    for (deployment& d : deployments_) {
      co_await find_masters(d, deadline);
      co_await d.commands.probe(deadline, housekeeping_timeout, "EVAL", note.text, 1, marker);
      for (inspector& master : d.masters) {
        keys_by_run found = co_await scan(master, deadline);
        const std::vector<std::string> keys(found[id].begin(), found[id].end());
        co_await delete_keys(d.commands, d.where, keys, deadline);
      }
    }
  }

  // A marker that cannot be deleted expires.
  task<void> close(time_point deadline) override {
    co_await on_each(&redis_admin::unmark, deadline);
    deployments_.clear();
  }

 private:
  using operation = task<void> (redis_admin::*)(deployment&, time_point);

  // Runs `what` on all deployments at once. Returns an error if it failed on every one.
  task<std::exception_ptr> on_each(operation what, time_point deadline,
                                   duration patience = patience_for_one_of_several) {
    if (deployments_.size() > 1) deadline = std::min(deadline, loop_.now() + patience);
    std::vector<std::exception_ptr> failures;
    scope running{loop_};
    for (deployment& d : deployments_) running.spawn(on_one(what, d, deadline, failures));
    co_await running.join();
    if (failures.size() < deployments_.size()) co_return nullptr;
    co_return failures.front();
  }

  task<void> on_one(operation what, deployment& d, time_point deadline,
                    std::vector<std::exception_ptr>& failures) {
    try {
      co_await (this->*what)(d, deadline);
    } catch (const no_server&) {
      failures.push_back(std::current_exception());
      d.disconnect();  // there may have been a failover
    }
  }

  task<void> inspect(deployment& d, time_point deadline) {
    d.inspected.reset();
    const cluster_status status = co_await d.check.inspect(depth_, deadline);
    d.inspected = status;
    if (status.primaries.empty()) co_return;
    // The marker must follow a failover, even if the old primary is still running.
    if (!d.primaries.empty() && d.primaries != status.primaries) d.disconnect();
    d.primaries = status.primaries;
  }

  cluster_status combine_inspections() const {
    cluster_status all;
    std::map<std::string, std::string> name_by_run_id;
    for (const deployment& d : deployments_) {
      const std::string name = d.where.name();
      if (!d.inspected) {
        merge_into(all,
                   {.unproven = fmt::format("{} is unavailable, so it could not be inspected: {}",
                                            name, d.check.failure())});
        continue;
      }
      merge_into(all, *d.inspected);
      for (const auto& [part, primary] : d.inspected->primaries) {
        all.primaries[part.empty() ? name : fmt::format("{} of {}", part, name)] = primary;
      }
      if (d.check.run_id().empty()) continue;
      const auto [first, is_new] = name_by_run_id.emplace(d.check.run_id(), name);
      if (!is_new) merge_into(all, not_independent(first->second, name));
    }
    return all;
  }

  // A listing would miss the keys on other servers, and a replica's keys cannot be removed.
  task<void> require_one_primary(deployment& d, time_point deadline) {
    if (d.can_be_cleaned) co_return;
    deadline = std::min(deadline, loop_.now() + housekeeping_timeout);
    const std::string obstacle = co_await d.check.obstacle_to_cleaning(deadline);
    if (!obstacle.empty()) throw usage_error(obstacle);
    d.can_be_cleaned = true;
  }

  task<void> find_masters(deployment& d, time_point deadline) {
    deadline = std::min(deadline, loop_.now() + housekeeping_timeout);
    const std::vector<target> masters = co_await d.commands.masters(deadline);
    d.masters.clear();
    for (const target& master : masters) d.masters.emplace_back(loop_, master, d.known);
  }

  task<void> mark(deployment& d, time_point deadline) {
    if (!d.marked) co_await d.commands.open(deadline);
    d.marked = true;
    const std::int64_t lifetime_ms = milliseconds(marker_lifetime);
    const reply set =
        co_await d.commands.demand(deadline, "SET", marker_, beats_, "PX", lifetime_ms);
    if (set.is(reply::kind::error))
      throw no_server(answered_with_error(d.where.name(), "SET", set));
    if (!d.may_subscribe) co_return;
    const bool was_closed = co_await d.subscriber.replace_if_stale(deadline);
    if (!was_closed) co_return;
    const duration patience = (deadline - loop_.now()) / 3;
    const reply subscribed = co_await d.subscriber.probe(deadline, patience, "SUBSCRIBE", marker_);
    d.may_subscribe = subscribed.is(reply::kind::array);
    if (!d.may_subscribe) d.subscriber.close();
  }

  task<void> find_removal_note(deployment& d, time_point deadline) {
    const reply r = co_await d.commands.demand(deadline, "EVALSHA", own_removal_.sha1, 1, marker_);
    if (!r.is(reply::kind::error)) {
      removal_ = removal::certain;
    } else if (is_denied(r) && !d.may_subscribe) {
      removal_ = std::max(removal_, removal::possible);
    }
  }

  task<void> unmark(deployment& d, time_point deadline) {
    if (d.marked) co_await d.commands.demand(deadline, "DEL", marker_);
  }

  task<void> check_memory(deployment& d, time_point deadline) {
    if (d.masters.empty()) co_await find_masters(d, deadline);
    bool has_limit = false;
    for (inspector& master : d.masters) {
      const std::string info = co_await master.info(deadline, "memory");
      const memory_usage memory = memory_usage::from_info(info);
      has_limit = has_limit || memory.limit > 0;
      const quota_status status = judge_memory(master.name(), memory);
      if (status.stop_reason) quota_.stop_reason = status.stop_reason;
      quota_.recheck_after = std::min(quota_.recheck_after, status.recheck_after);
    }
    if (!has_limit) d.masters.clear();  // checks are then too rare to keep connections for them
  }

  task<keys_by_run> scan(inspector& master, time_point deadline) {
    const std::string pattern = fmt::format("*{}lockmark:*", escape_glob(prefix_));
    keys_by_run found;
    for (std::string cursor = "0";;) {
      const reply r =
          co_await master.ask(deadline, "SCAN", cursor, "MATCH", pattern, "COUNT", scan_count);
      if (is_denied(r)) {
        throw usage_error(
            "{} does not allow SCAN, which is needed to find the keys of earlier runs: {}; grant "
            "+scan or, behind a proxy, clean each server directly",
            master.name(), excerpt(r.text));
      }
      if (r.parts.size() != 2) throw no_server(answered_wrongly(master.name(), "SCAN", r));
      for (const reply& key : r.parts[1].parts) {
        if (const auto id = run_of_key(key.text, prefix_)) found[std::string{*id}].insert(key.text);
      }
      cursor = r.parts[0].text;
      if (cursor == "0") co_return found;
    }
  }

  task<void> observe(inspector& master, stored_run& run, const std::set<std::string>& keys,
                     time_point deadline) {
    run_history& history = history_[run.id];
    const std::string marker = marker_name(prefix_, run.id);
    for (const std::string& key : keys) {
      history.add(key);
      if (key == marker) {
        const reply beat = co_await master.ask(deadline, "GET", key);
        if (beat.is(reply::kind::nil)) continue;
        run.marker = run_marker::unexpired;
        // A marker that cannot be read counts as refreshed until it expires.
        history.add(beat.is(reply::kind::text) ? beat.text : fmt::format("unread {}", ++beats_));
        continue;
      }
      if (history.watched.size() < watched_keys) history.watched.insert(key);
      if (!history.watched.contains(key)) continue;
      const reply value = co_await master.ask(deadline, "DUMP", key);
      if (value.is(reply::kind::text)) history.add(key + value.text);
      const reply expiry = co_await master.ask(deadline, "PEXPIRETIME", key);
      if (expiry.number > 0) history.add(fmt::format("{} {}", key, expiry.number));
    }
  }

  task<bool> has_subscriber(std::string channel, time_point deadline) {
    for (deployment& d : deployments_) {
      for (inspector& master : d.masters) {
        const reply r = co_await master.ask(deadline, "PUBSUB", "NUMSUB", channel);
        if (r.parts.size() == 2 && r.parts[1].number > 0) co_return true;
      }
    }
    co_return false;
  }

  loop& loop_;
  const std::string prefix_;
  const script own_removal_;
  const std::string marker_;
  const std::string test_key_;
  std::list<deployment> deployments_;
  std::map<std::string, run_history> history_;  // by run
  quota_status quota_;                          // of the check in progress
  inspection depth_ = inspection::quick;        // the same
  removal removal_ = removal::none;             // the same
  std::uint64_t beats_ = 0;
};

}  // namespace

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup) {
  return std::make_unique<redis_admin>(l, setup);
}

}  // namespace lockmark::redis
