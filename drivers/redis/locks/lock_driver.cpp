#include "drivers/redis/locks/lock_driver.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <stdexcept>

#include "drivers/redis/inspection/delete_keys.hpp"
#include "drivers/redis/inspection/inspector.hpp"
#include "drivers/redis/inspection/latency_causes.hpp"
#include "drivers/redis/inspection/preflight.hpp"
#include "drivers/redis/locks/permissions.hpp"
#include "drivers/redis/locks/watchdog.hpp"
#include "drivers/redis/protocol/replies.hpp"
#include "drivers/redis/redis.hpp"
#include "harness/base/async/cleanup.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark::redis {
namespace {

// The longest wait for the first reply of a place that may be missing.
constexpr duration patience_for_the_expendable = std::chrono::seconds{2};

void add_levels(std::string_view info, server_counters& to) {
  for (const auto& [level, field] : {std::pair{"now.connections", "connected_clients"},
                                     std::pair{"now.subscriptions", "pubsub_channels"},
                                     std::pair{"now.subscriptions", "pubsub_patterns"},
                                     std::pair{"now.subscriptions", "pubsubshard_channels"}}) {
    const auto value = info_field(info, field);
    if (!value.empty()) to[level] += number_in(value);
  }
}

class redis_driver final : public driver {
 public:
  redis_driver(const driver_setup& setup, const recipe& lock) : recipe_(lock) {
    run_.places = parse_targets(setup.target);
    run_.over = lock.over;
    if (run_.over == spread::one_place && run_.places.size() > 1) {
      throw usage_error(
          "this lock uses a single Redis deployment, but the URL lists several independent "
          "deployments");
    }
    run_.prefix = setup.run_names.prefix;
    if (lock.is_redisson && run_.places[0].how == target::form::cluster &&
        !keeps_slot(run_.prefix)) {
      throw usage_error(
          "prefix: the braces in '{}' would put the keys of one lock into different Cluster slots; "
          "use no braces, or a complete hash tag such as '{{app}}:'",
          run_.prefix);
    }
    known_.resize(run_.places.size());
    run_.stem = run_.prefix + lock_key(setup.run_names.run, "");
    run_.keys = setup.run_names.keys;
    const bool uses_scripts = lock.uses_scripts == nullptr || lock.uses_scripts(setup.options);
    for (const auto text : lock.scripts) {
      if (uses_scripts && !text.empty()) run_.scripts.emplace_back(text);
    }
    if (lock.is_redisson) run_.scan_interval = redisson_scan_interval;
    run_.options = setup.options;
  }

  task<description> prepare(loop& l, time_point deadline) override {
    const auto each = co_await ask_all<description>(l, deadline, &redis_driver::prepare_at);
    may_have_keys_ = true;
    for (std::size_t i = 0; i < each.size(); ++i) known_[i].was_down = each[i].empty();
    co_return combined(each);
  }

  task<description> identify(loop& l, time_point deadline) override {
    const auto each = co_await ask_all<description>(l, deadline, &redis_driver::identify_at);
    co_return combined(each);
  }

  // Numbers the facts of several deployments.
  static description combined(const std::vector<description>& each) {
    if (each.size() == 1) return each.front();
    description all;
    for (std::size_t i = 0; i < each.size(); ++i) {
      if (each[i].empty()) all.emplace_back(fmt::format("server.{}.reached", i + 1), "no");
      for (const auto& [name, value] : each[i]) {
        all.emplace_back(fmt::format("server.{}.{}", i + 1, name.substr(name.find('.') + 1)),
                         value);
      }
    }
    return all;
  }

  task<std::vector<finding>> preflight(loop& l, demand load, time_point deadline) override {
    load_ = load;
    const auto each =
        co_await ask_all<std::vector<finding>>(l, deadline, &redis_driver::preflight_at);
    std::vector<finding> all;
    for (const auto& here : each) all.insert(all.end(), here.begin(), here.end());
    note(all, judge_descriptors(connections(load), descriptor_limit()));
    may_have_keys_ = opened_ || std::ranges::none_of(all, &finding::fatal);
    co_return all;
  }

  std::vector<std::string> permissions() const override { return {acl_command(recipe_, run_)}; }

  std::uint64_t connections(const demand& load) const override {
    std::uint64_t each = load.client_connections();
    if (recipe_.channel != nullptr) ++each;  // for the subscriptions
    if (watched(run_.options)) {
      const std::size_t batch = recipe_.is_redisson ? batch_at(run_.places[0], redisson_batch) : 1;
      each += watchdog::connections_for(load.clients, batch);
    }
    return run_.places.size() * load.instances * each;
  }

  task<void> wipe(loop& l, time_point deadline) override {
    if (!may_have_keys_ && !opened_) co_return;
    doomed_ = run_.left.take();

    const auto each = co_await ask_all<std::optional<nothing>>(l, deadline, &redis_driver::wipe_at);
    for (std::size_t i = 0; i < each.size(); ++i) {
      if (each[i] || known_[i].was_down) continue;
      throw no_server(fmt::format("the keys on {} could not be deleted", run_.places[i].name()));
    }
  }

  task<void> tidy(loop& l, time_point deadline) override {
    doomed_ = run_.left.take();
    if (doomed_.empty()) co_return;
    co_await ask_all<std::optional<nothing>>(l, deadline, &redis_driver::tidy_at);
  }

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point deadline) override {
    opened_ = true;
    std::unique_ptr<lock_session> s = recipe_.make_session(l, run_, who);
    const auto close = [&] { return s->lock_session::close(); };
    co_await with_cleanup_on_error(s->connect(deadline), close);
    co_return s;
  }

  task<server_counters> counters(loop& l, time_point deadline) override {
    const auto each = co_await ask_all<server_counters>(l, deadline, &redis_driver::counters_at);
    server_counters sum;
    if (!has_counters_) co_return sum;
    for (const auto& here : each) {
      for (const auto& [name, count] : here) sum[name] += count;
    }
    co_return sum;
  }

 private:
  // Asks one place, over a connection of its own.
  template <class Result>
  using question = task<void> (redis_driver::*)(loop&, connection&, std::size_t place, time_point,
                                                Result&);

  // Asks every place at once. The result of a place that cannot be reached is empty; throws
  // no_server if there are more of them than are expendable.
  template <class Result>
  task<std::vector<Result>> ask_all(loop& l, time_point deadline, question<Result> what) {
    std::vector<Result> said(run_.places.size());
    const auto one = [&](std::size_t place) { return ask(l, place, deadline, what, said[place]); };
    co_await run_.on_each_place(l, one);
    co_return said;
  }

  template <class Result>
  task<void> ask(loop& l, std::size_t place, time_point deadline, question<Result> what,
                 Result& said) {
    traffic uncounted;
    connection c{l, run_.places[place], uncounted};
    if (run_.expendable() > 0) {
      co_await c.open(std::min(deadline, l.now() + patience_for_the_expendable));
    }
    co_await (this->*what)(l, c, place, deadline, said);
  }

  // Inspects the masters concurrently, so that a large or distant Cluster meets the deadline.
  template <class Result>
  task<std::vector<Result>> inspect_all(
      loop& l, const std::vector<target>& masters, std::size_t place, time_point deadline,
      task<Result> (redis_driver::*what)(inspector&, std::size_t place, time_point)) {
    std::deque<inspector> servers;
    for (const target& master : masters) servers.emplace_back(l, master, known_[place].commands);
    const auto inspect = [&](std::size_t i) { return (this->*what)(servers[i], place, deadline); };
    co_return co_await gather(l, masters.size(), inspect, logins_in_all);
  }

  task<description> prepare_master(inspector& server, std::size_t place, time_point deadline) {
    const std::string info = co_await server.info(deadline);
    co_await server.check_mode(run_.places[place], info, run_.name_of_lock(0), deadline);
    description about = co_await server.describe(info, deadline);
    // Without SCRIPT LOAD, the first call of each script falls back to EVAL.
    for (const script& s : run_.scripts) {
      const reply loaded = co_await server.ask(deadline, "SCRIPT", "LOAD", s.text);
      if (loaded.is(reply::kind::error)) known_[place].has_scripts = false;
    }
    const reply named = co_await server.ask(deadline, "CLIENT", "SETNAME", "lockmark");
    if (named.is(reply::kind::error)) known_[place].accepts_setname = false;
    co_return about;
  }

  // Describes the first master; loads the scripts into each.
  task<void> prepare_at(loop& l, connection& c, std::size_t place, time_point deadline,
                        description& about) {
    target& where = run_.places[place];
    const std::vector<target> masters = co_await c.masters(deadline);
    const auto each =
        co_await inspect_all(l, masters, place, deadline, &redis_driver::prepare_master);
    if (!each.empty()) about = each.front();
    where.accepts_setname = known_[place].accepts_setname;
    if (where.how != target::form::cluster) co_return;
    about.emplace_back("server.masters", fmt::format("{}", masters.size()));
  }

  task<void> identify_at(loop& l, connection& c, std::size_t place, time_point deadline,
                         description& about) {
    const std::vector<target> masters = co_await c.masters(deadline);
    if (masters.empty()) co_return;
    inspector server{l, masters.front(), known_[place].commands};
    const std::string info = co_await server.info(deadline);
    about = co_await server.describe(info, deadline);
  }

  struct master_limits {
    server_limits limits;
    std::optional<finding> cannot_wait;
  };

  task<master_limits> preflight_master(inspector& server, std::size_t, time_point deadline) {
    master_limits found;
    found.limits = co_await server.limits(deadline);
    if (!run_.can_wait_for_replicas) co_return found;
    auto unable = co_await check_replica_wait(server, recipe_, run_, deadline);
    if (unable && run_.can_wait_for_replicas) {
      run_.can_wait_for_replicas = false;
      found.cannot_wait = std::move(unable);
    }
    co_return found;
  }

  task<void> preflight_at(loop& l, connection& c, std::size_t place, time_point deadline,
                          std::vector<finding>& found) {
    const std::vector<target> masters = co_await c.masters(deadline);
    footprint run{.connections = connections(load_) / run_.places.size()};
    if (recipe_.keeps_counters) {
      const std::uint64_t keys = run_.keys.size();
      run.lasting_keys =
          (load_.max_grants > 0 ? std::min(keys, load_.max_grants) : keys) / masters.size();
    }
    run.longest_idle = std::max({load_.longest_think, load_.longest_hold,
                                 recipe_.channel != nullptr ? load_.wait : duration{}});
    const auto each =
        co_await inspect_all(l, masters, place, deadline, &redis_driver::preflight_master);
    for (std::size_t i = 0; i < each.size(); ++i) {
      found.append_range(judge_limits(masters[i].name(), each[i].limits, run));
      note(found, each[i].cannot_wait);
    }
    auto denied =
        co_await check_permissions(l, c, recipe_, run_, known_[place].has_scripts, deadline);
    note(found, std::move(denied));
  }

  static void note(std::vector<finding>& found, std::optional<finding> f) {
    if (f) found.push_back(std::move(*f));
  }

  task<void> wipe_at(loop&, connection& c, std::size_t place, time_point deadline,
                     std::optional<nothing>& done) {
    // Large enough that a Cluster, which deletes by slot, gets several keys per command.
    constexpr std::size_t clustered_batch = 100'000;
    const bool is_cluster = run_.places[place].how == target::form::cluster;
    std::vector<std::string> names = doomed_;
    for (std::uint64_t cursor = 0;; names.clear()) {
      for (const std::uint32_t key :
           run_.keys.next_to_clean(cursor, is_cluster ? clustered_batch : small_key_space)) {
        const std::string lock = run_.name_of_lock(key);
        names.push_back(lock);
        if (recipe_.beside == nullptr) continue;
        for (auto& name : recipe_.beside(lock, run_)) names.push_back(std::move(name));
      }
      if (names.empty()) break;
      co_await delete_keys(c, run_.places[place], names, deadline);
    }
    done.emplace();
  }

  task<void> tidy_at(loop&, connection& c, std::size_t place, time_point deadline,
                     std::optional<nothing>& done) {
    co_await delete_keys(c, run_.places[place], doomed_, deadline);
    done.emplace();
  }

  task<server_counters> count_master(inspector& server, std::size_t, time_point deadline) {
    const std::string commandstats = co_await server.info(deadline, "commandstats");
    const std::string stats = co_await server.info(deadline);
    if (info_field(stats, "total_commands_processed").empty()) has_counters_ = false;
    server_counters counted = parse_counters(commandstats, stats);
    add_levels(stats, counted);
    mark_source(counted, std::string{info_field(stats, "run_id")});
    if (const auto cpu_us = main_thread_busy_us(stats))
      counted["cpu_us." + to_string(server.address())] = *cpu_us;
    if (!has_counters_) co_return counted;
    const std::string address = to_string(server.address());
    report_process(stats, address, counted);
    report_info(stats, commandstats, commands_of(recipe_, run_), address, counted);
    std::uint64_t effort = 0;  // it matters only if a cycle has reached its limit
    if (number_in(info_field(stats, "expired_time_cap_reached_count")) > 0) {
      const reply setting = co_await server.ask(deadline, "CONFIG", "GET", "active-expire-effort");
      effort = number_in(setting_in(setting));
    }
    expiries_[address].add(stats, effort);
    expiries_[address].report(address, counted);
    const reply slow_log = co_await server.ask(deadline, "SLOWLOG", "GET", "64");
    slow_logs_[address].add(slow_log);
    slow_logs_[address].report(address, counted);
    co_return counted;
  }

  task<void> counters_at(loop& l, connection& c, std::size_t place, time_point deadline,
                         server_counters& counted) {
    if (!has_counters_) co_return;
    const std::vector<target> masters = co_await c.masters(deadline);
    const auto each =
        co_await inspect_all(l, masters, place, deadline, &redis_driver::count_master);
    for (const server_counters& here : each) {
      for (const auto& [name, count] : here) counted[name] += count;
    }
  }

  struct place_state {
    command_support commands;
    bool was_down = false;    // during prepare()
    bool has_scripts = true;  // prepare() has loaded them into every master
    bool accepts_setname = true;
  };

  run_data run_;
  const recipe recipe_;
  std::vector<place_state> known_;  // by place
  demand load_;
  std::map<std::string, slow_log_totals> slow_logs_;  // by address
  std::map<std::string, expiry_totals> expiries_;     // by address
  // Stays false once a server has withheld its counters: a partial sum would give wrong
  // differences.
  bool has_counters_ = true;
  bool may_have_keys_ = false;  // the run passed its checks, so other processes may open sessions
  std::atomic<bool> opened_ = false;
  std::vector<std::string> doomed_;  // helper keys that sessions left behind
};

}  // namespace

std::unique_ptr<driver> make_driver(const driver_setup& setup, const recipe& lock) {
  return std::make_unique<redis_driver>(setup, lock);
}

server_counters parse_counters(std::string_view commandstats, std::string_view stats) {
  constexpr std::string_view prefix = "cmdstat_";
  constexpr std::string_view calls = ":calls=";
  server_counters all;
  all["commands"] = number_in(info_field(stats, "total_commands_processed"));
  while (!commandstats.empty()) {
    const auto end = std::min(commandstats.find("\r\n"), commandstats.size());
    const std::string_view line = commandstats.substr(0, end);
    const auto at = line.find(calls);
    if (line.starts_with(prefix) && at != line.npos) {
      const auto name = line.substr(prefix.size(), at - prefix.size());
      all["cmd." + std::string{name}] = number_in(line.substr(at + calls.size()));
    }
    commandstats.remove_prefix(std::min(commandstats.size(), end + 2));
  }
  return all;
}

std::vector<lock_kind> kinds() {
  return with_connections(
      {}, {setnx(), setnx_expire(), getset(), set_nx_px(), lua(), lua_reentrant(), redisson(),
           redisson_spin(), redisson_fair(), redisson_read(), redisson_write(), redisson_fenced(),
           redisson_multi(), redisson_red(), redlock(), sharded()});
}

}  // namespace lockmark::redis
