#include "harness/job/job_keys.hpp"

#include <algorithm>
#include <array>
#include <ranges>

#include "harness/job/connections.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/values/load_limits.hpp"

namespace lockmark::config {

namespace {

using namespace std::chrono_literals;
using enum key_comparison;
using enum key_replacement;
using enum key_saving;
using enum key_content;

constexpr key_replacement arrival_pattern = by_burst | by_trace | by_search;
constexpr key_replacement stop_condition = arrival_pattern | by_stages;

// The key is part of the plan that an external client receives, or does not concern the client.
constexpr key_planning planned{.needs_calls = nullptr, .rank = 0};

constexpr key_planning calls_if(int rank, bool (*needs_calls)(const job&)) {
  return {.needs_calls = needs_calls, .rank = rank};
}

// An adapter runs only the cycle of the mutex workload by itself.
bool has_other_workload(const job& j) {
  return j.workload != "auto" && j.workload != "mutex";
}

// The backlog is known only with a delay, so a small limit could not be enforced.
bool has_small_backlog(const job& j) {
  constexpr std::uint64_t smallest_planned_backlog = 1000;
  return j.arrives_by_rate() && j.backlog < smallest_planned_backlog;
}

// The adapter chooses the client for an arrival, so that client's key cannot be planned.
bool has_own_keys_at_a_rate(const job& j) {
  return j.arrives_by_rate() && std::ranges::any_of(operations_of(j), [](const operation& o) {
           return o.keys.kind == key_choice::shape::own;
         });
}

// Every run has a cooldown. The key is still read, so that existing jobs load.
option<job> cooldown_key() {
  return {.name = "cooldown",
          .fallback = "true",
          .allowed = std::string{text_form<bool>::what},
          .help = "has no effect; the load always continues until the measured attempts have ended",
          .read = [](job&, std::string_view, std::string_view text) -> std::optional<problem> {
            if (const auto value = parse_bool(text); !value) return value.error();
            return std::nullopt;
          },
          .write = [](const job&) { return std::vector<std::pair<std::string, std::string>>{}; }};
}

// clang-format off
std::vector<job_key> load_keys() {
  return {
    {declare("lock", &job::lock, "",
             "lock to test, written as backend/algorithm; if omitted, the target's default lock "
             "is used"),
     may_differ, never_replaced, planned, always_saved, ordinary},
    {declare("workload", &job::workload, "auto",
             "how clients use the lock; auto selects commit for optimistic locks, transaction for "
             "several keys or work, and otherwise mutex"),
     must_match, never_replaced, calls_if(3, has_other_workload), always_saved, ordinary},
    {declare_group("options", &job::options,
                   "options specific to the selected lock, as shown by lockmark list"),
     may_differ, never_replaced, planned, always_saved, lock_options},
    {declare("load.loop", &job::loop, "closed",
             "when attempts start: after the previous attempt ends (closed), at a constant rate "
             "(open), at random intervals (poisson), or in randomly arriving sessions "
             "(partly_open)"),
     must_match, arrival_pattern, planned, always_saved, ordinary},
    {declare("load.instances", &job::instances, "1", {1, 100'000},
             "number of simulated application processes"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("load.clients", &job::clients, "1", {1, max_clients},
             "number of clients (simulated application threads) per instance; if you do not set "
             "it, an open loop gets as many as its rate needs"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("load.threads", &job::threads, "0", {0, 1'024},
             "number of load generator threads; 0 means one per core"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("load.rate", &job::rate, "none",
             "total arrival rate of attempts, or of sessions in a partly_open loop"),
     must_match, by_trace_rows | by_search, planned, always_saved, ordinary},
    {declare("load.burst", &job::burst, "0", {0, 1'000'000},
             "number of attempts that arrive at once, or at load.rate if that is set; a burst "
             "replaces the warm-up and the stop conditions, and is measured until its last "
             "attempt ends"),
     must_match, never_replaced, planned, saved_if_changed, ordinary},
    {declare("load.cycles", &job::cycles, "0", {0, 1'000'000},
             "number of attempts per session in a partly_open loop"),
     must_match, arrival_pattern,
     calls_if(12, [](const job& j) { return j.loop == loop_kind::partly_open; }),
     always_saved, ordinary},
    {declare("load.think", &job::think, "0s",
             "time that a client pauses between attempts in a closed or partly_open loop"),
     must_match, arrival_pattern, planned, always_saved, ordinary},
    {declare("load.backlog", &job::backlog, "10000", {0, 100'000'000},
             "maximum number of scheduled attempts that can queue for an idle client; further "
             "attempts are dropped and counted"),
     must_match, by_burst, calls_if(13, has_small_backlog), always_saved, ordinary},
    {declare_group("load.stages", &job::stages,
                   "list of stages such as {duration: 30s, target: 500/s}; each ramps the rate "
                   "from the previous rate (initially load.rate, or 0) to its target, or in a "
                   "closed loop the number of clients, and together they replace the stop "
                   "conditions"),
     must_match, by_search, calls_if(8, [](const job& j) { return j.ramps_clients(); }),
     always_saved, ordinary},
    {declare("connections", &job::connections, "auto",
             "how the clients of an instance connect: one connection each (per_client), through a "
             "pool, or pipelined over one connection (shared); auto is shared for ZooKeeper "
             "and etcd, and per_client otherwise"),
     must_match, never_replaced, planned, saved_if_changed, ordinary},
    {declare("participants", &job::participants, "0", {0, 1'000},
             "number of child processes that run the instances, so that faults can kill or pause "
             "them; 0 runs all instances in the main process"),
     must_match, never_replaced, planned, always_saved, ordinary},
  };
}

std::vector<job_key> trace_keys() {
  return {
    {declare("trace.file", &job::trace_file, "",
             "file with the requests to replay, in CSV, in JSON or from Redis MONITOR; it "
             "replaces load.loop, load.rate and keys"),
     must_match, never_replaced, planned, always_saved, trace_path},
    {declare("trace.columns", &job::trace_columns, "",
             "which columns of the trace have the time, the key and the hold time, such as "
             "time=ts,key=order_id,hold=elapsed:ms; if omitted, their names decide"),
     must_match, never_replaced, planned, saved_if_changed, column_mapping},
    {declare("trace.speed", &job::trace_speed, "1", {0.001, 1'000'000.0},
             "how many times faster than recorded the requests arrive; hold times do not change"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("trace.from", &job::trace_from, "0s", {0s, longest_duration},
             "start of the part of the trace to replay, measured from its first request"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("trace.to", &job::trace_to, "0s", {0s, longest_duration},
             "end of the part of the trace to replay; 0s means the end of the trace"),
     must_match, never_replaced, planned, always_saved, ordinary},
  };
}

std::vector<job_key> workload_keys() {
  return {
    {declare("prefix", &job::prefix, "",
             "prefix for the name of every key, node, channel and table that the run creates, "
             "such as app:"),
     may_differ, never_replaced, planned, saved_if_changed, ordinary},
    {declare("keys", &job::keys, "one",
             "how each attempt chooses its key: a single shared key (one), a separate key per "
             "client (own), a new key every time (unique), or a random key from a distribution"),
     must_match, by_trace_rows, calls_if(14, has_own_keys_at_a_rate), always_saved, ordinary},
    {declare("keys_per_attempt", &job::keys_per_attempt, "1", {1, max_keys_per_attempt},
             "number of different keys that an attempt acquires, one after the other, and then "
             "holds together"),
     must_match, never_replaced,
     calls_if(2, [](const job& j) { return most_keys_per_attempt(j) > 1; }),
     saved_if_changed, ordinary},
    {declare("key_order", &job::key_order, "sorted",
             "order in which an attempt acquires its keys; random orders can deadlock"),
     must_match, never_replaced, planned, saved_if_changed, ordinary},
    {declare("hold", &job::hold, "0s", "time that a client holds the lock before releasing it"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("work", &job::work, "none",
             "whether a holder runs a query on a second connection, borrowed from the lock's pool "
             "(same_pool) or from another of the same size (other_pool)"),
     must_match, never_replaced,
     calls_if(1, [](const job& j) { return j.work != work_pool::none; }),
     saved_if_changed, ordinary},
    {declare_group("operations", &job::operations,
                   "named kinds of attempt, such as {checkout: {weight: 9, hold: 5ms}}; each "
                   "needs a weight, and can set keys, key_set, keys_per_attempt, key_order, hold "
                   "and wait; a job can have up to 16"),
     must_match, never_replaced, planned, always_saved, ordinary},
  };
}

std::vector<job_key> client_keys() {
  return {
    {declare("holder", &job::holder, "careless",
             "whether a holder stops working (careful) or continues (careless) once its lease may "
             "have expired or its session is lost"),
     must_match, never_replaced,
     calls_if(11, [](const job& j) { return j.holder != holder_kind::careless; }),
     always_saved, ordinary},
    {declare("wait", &job::wait, "1s", {1ns, 24h},
             "maximum time that a client waits to acquire the lock"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("lease", &job::lease, "30s", {1ms, 24h},
             "time after which the server expires a lock that has not been renewed"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("renew", &job::renew, "false",
             "whether a holder renews its lease each time a third of the lease has passed"),
     must_match, never_replaced, calls_if(6, [](const job& j) { return j.renew; }),
     always_saved, ordinary},
    {declare("retry", &job::retry, "jittered(1ms, 20ms)",
             "how long a client pauses before it retries a busy lock; applies only to locks that "
             "poll"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("max_retries", &job::max_retries, "none",
             "maximum number of retries after a busy lock or a conflict; with none, only the wait "
             "timeout ends them"),
     must_match, never_replaced,
     calls_if(7, [](const job& j) { return j.max_retries.has_value(); }),
     saved_if_changed, ordinary},
    {declare("reentrancy", &job::reentrancy, "1", {1, 100},
             "number of nested acquisitions by each holder; values above 1 need a reentrant lock"),
     must_match, never_replaced, calls_if(9, [](const job& j) { return j.reentrancy > 1; }),
     always_saved, ordinary},
    {declare("read_share", &job::read_share, "0", {0.0, 1.0},
             "fraction of attempts that take the read lock of a read-write lock"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("rtt", &job::rtt, "0s", {0s, 10s},
             "delay that a local proxy adds to each round trip between clients and servers"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("rtt_jitter", &job::rtt_jitter, "0s", {0s, 10s},
             "maximum random delay added to each round trip on top of rtt"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("session_timeout", &job::session_timeout, "10s", {1ms, 24h},
             "time without contact after which ZooKeeper or etcd expires a client's session"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("guard", &job::guard, "none",
             "simulated resource that the lock protects; with register, each holder reads a "
             "shared value and later writes it, which reveals lost updates"),
     must_match, never_replaced,
     calls_if(10, [](const job& j) { return j.guard != guard_kind::none; }),
     always_saved, ordinary},
  };
}

std::vector<job_key> resource_keys() {
  return {
    {declare("resource.write", &job::write, "none",
             "whether each holder reads a database row, holds, updates the row and commits: "
             "before the release (locked), after it (early_release), or with a row that rejects "
             "stale fencing tokens (fenced)"),
     must_match, never_replaced, calls_if(5, [](const job& j) { return j.writes(); }),
     always_saved, ordinary},
    {declare("resource.target", &job::resource_target, "",
             "SQL database that has the rows; if omitted, the lock's own database, or a local one "
             "for a lock on local servers"),
     must_match, never_replaced, planned, always_saved, target_url},
    {declare("resource.isolation", &job::row_isolation, "server",
             "isolation level of the transactions on the rows; server keeps the level that is set "
             "for the server, database or user"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("resource.stock", &job::stock, "0", {0, 1'000'000'000'000},
             "number of items in each row, of which every commit sells one; a finite stock "
             "replaces the warm-up, and 0 means unlimited"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("resource.control", &job::is_control, "false",
             "whether the run is a control, whose lost updates are expected and do not fail it"),
     must_match, never_replaced, planned, always_saved, ordinary},
  };
}

std::vector<job_key> run_control_keys() {
  return {
    {declare("probe", &job::probe, "true",
             "whether two clients check before the load that the lock refuses a second holder and "
             "is free after a release; turn it off for a lock with a minimum hold time"),
     may_differ, never_replaced, planned, saved_if_changed, ordinary},
    {declare("warmup", &job::warmup, "1s", {0s, 24h},
             "how long the load runs at least before the measurement starts"),
     may_differ, by_burst, planned, always_saved, ordinary},
    {cooldown_key(),
     may_differ, never_replaced, planned, always_saved, ordinary},
    {declare("stop.samples", &job::stop_samples, "0", {0, 1'000'000'000'000},
             "minimum number of attempts to measure; 0 means no minimum"),
     may_differ, stop_condition, planned, always_saved, ordinary},
    {declare("stop.owner_changes", &job::stop_owner_changes, "0", {0, 1'000'000'000'000},
             "minimum number of times a key must pass from one client to another before the "
             "measurement ends; 0 means no minimum"),
     may_differ, stop_condition, planned, always_saved, ordinary},
    {declare("stop.duration", &job::stop_duration, "0s", {0s, longest_duration},
             "minimum length of the measurement; 0s means no minimum"),
     may_differ, stop_condition, planned, always_saved, ordinary},
    {declare("stop.at_most", &job::stop_at_most, "10m", {1ms, longest_duration},
             "maximum length of the measurement, even if the other stop conditions have not been "
             "met"),
     may_differ, stop_condition, planned, always_saved, ordinary},
    {declare("command_timeout", &job::command_timeout, "1s", {1ms, 24h},
             "how long to wait for an overdue server reply before recording the attempt as in "
             "doubt (outcome unknown)"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("give_up_after", &job::give_up_after, "5s", {1ms, 24h},
             "end the run if no attempt has reached a server for this long; a client's login may "
             "take as long, but at least 5 s"),
     must_match, never_replaced, planned, always_saved, ordinary},
    {declare("floor", &job::floor, "500ms", {0s, 1h},
             "how long lockmark measures its own overhead with an in-memory lock before the run; "
             "0s skips this step"),
     may_differ, by_search, planned, always_saved, ordinary},
    {declare("seed", &job::seed, "1", {0, UINT64_MAX},
             "random seed; the same seed produces the same arrival times, keys and hold times"),
     may_differ, never_replaced, planned, always_saved, ordinary},
    {declare_group("faults", &job::faults,
                   "list of faults to inject during the run, such as {do: pause, who: holder, at: "
                   "2s, for: 5s}"),
     must_match, never_replaced, calls_if(4, [](const job& j) { return !j.faults.empty(); }),
     always_saved, fault_commands},
  };
}
// clang-format on

}  // namespace

const std::vector<job_key>& job_keys() {
  static const auto all = std::array{load_keys(),   trace_keys(),    workload_keys(),
                                     client_keys(), resource_keys(), run_control_keys()} |
                          std::views::join | std::ranges::to<std::vector>();
  return all;
}

const job_key* find_job_key(std::string_view key) {
  const auto found = std::ranges::find_if(
      job_keys(), [key](const job_key& row) { return names_key(row.name, key); });
  return found == job_keys().end() ? nullptr : &*found;
}

std::string keys_replaced(key_replacement by) {
  std::string globs;
  for (const job_key& key : job_keys()) {
    if (key.is_replaced(by)) globs += key.name + ' ';
  }
  return globs;
}

std::vector<std::pair<std::string, std::string>> settings_with(key_content content, const job& of) {
  std::vector<std::pair<std::string, std::string>> all;
  for (const job_key& key : job_keys()) {
    if (key.content == content) all.append_range(key.write(of));
  }
  return all;
}

std::string_view key_that_needs_calls(const job& run) {
  const job_key* first = nullptr;
  for (const job_key& key : job_keys()) {
    if (key.planning.needs_calls == nullptr || !key.planning.needs_calls(run)) continue;
    if (first == nullptr || key.planning.rank < first->planning.rank) first = &key;
  }
  if (first == nullptr) return {};
  return std::string_view(first->name).substr(0, first->name.find(".*"));
}

}  // namespace lockmark::config
