// Three locks that are a plain string, the mark of their owner. Best effort: a lease that ran out,
// or a failover that lost the key, lets a second holder in, and there is no fencing token.
//
// redis/set_nx_px: the lock of Redis's own documentation on one server. SET NX PX takes it, without
// a script; a script compares and deletes, or one command does where the server has it: `command`
// is DELIFEQ of Valkey 9.0, or DELEX of Redis 8.4. Two other ways to release that are often seen
// are wrong, and an option: `del` deletes whatever is there, and `compare_then_del` leaves time
// between looking and deleting, in which the lease may end and another owner come. Only
// `script` renews with a script: `command` uses SET IFEQ, and the other two use GET and PEXPIRE.
//
// redis/lua: the lock of most small libraries. SETNX and PEXPIRE in one script take it. With the
// option `watchdog`, holds are renewed every third of their lease in the background. With
// `script=loaded`, each step is three commands, as in a class that is often copied: SCRIPT LOAD,
// SCRIPT EXISTS, and EVAL with the whole text.
//
// redis/sharded: redis/set_nx_px in several deployments, servers or Clusters, that know nothing of
// each other. The key's hash says in which one it lives. More deployments carry more keys, but
// never one key better: if a deployment is down, so are its keys.
#include "drivers/redis/locks/owner_lock.hpp"

#include <memory>
#include <optional>

#include "drivers/redis/locks/lock_driver.hpp"
#include "drivers/redis/locks/watchdog.hpp"
#include "drivers/redis/protocol/slot.hpp"
#include "drivers/redis/redis.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::redis {
namespace {

// KEYS: lock. ARGV: owner, lease in ms. 1: taken.
constexpr std::string_view take_lua = R"(
if redis.call('SETNX', KEYS[1], ARGV[1]) == 0 then return 0 end
redis.call('PEXPIRE', KEYS[1], ARGV[2])
return 1
)";

enum class release_by : std::uint8_t { script, command, del, compare_then_del };

release_by release_in(const option_values& options) {
  const std::string value = found_in(options, "release");
  if (value == "command") return release_by::command;
  if (value == "del") return release_by::del;
  return value == "compare_then_del" ? release_by::compare_then_del : release_by::script;
}

bool releases_by_script(const option_values& options) {
  return release_in(options) == release_by::script;
}

std::optional<std::int64_t> replicas_in(std::string_view text) {
  constexpr std::int64_t most = 100;
  const auto count = whole_number<std::int64_t>(text);
  return count && *count >= 0 && *count <= most ? count : std::nullopt;
}

class owner_session final : public lock_session {
 public:
  owner_session(loop& l, run_data& run, const instance& who)
      : lock_session(l, run, who),
        way_(release_in(run.options)),
        replicas_(replicas_wanted(run.options)),
        has_take_script_(run.scripts.size() > first_other_script),
        loads_(found_in(run.options, "script") == "loaded") {
    if (loads_ && run.places[0].how == target::form::cluster) {
      throw usage_error(
          "options.script: 'loaded' does not work on a Redis Cluster, because SCRIPT LOAD and "
          "SCRIPT EXISTS cannot be routed by key; use script=cached");
    }
    if (!watched(run.options)) return;
    watchdog_ =
        std::make_unique<watchdog>(l, servers_of(0), sent_, who.clients, 1,
                                   [this](connection& c, const std::vector<watchdog::hold>& one,
                                          duration lease, time_point deadline) {
                                     return extend(c,
                                                   {.key = static_cast<std::uint32_t>(one[0].key),
                                                    .client = one[0].client,
                                                    .lease = lease},
                                                   deadline);
                                   });
  }

  task<void> connect(time_point deadline) override {
    co_await lock_session::connect(deadline);
    if (way_ != release_by::command) co_return;
    const std::string first = run_.name_of_lock(0);
    for (std::size_t place = 0; place < places(); ++place) {
      const bool valkey = co_await has(place, deadline, "DELIFEQ", first, "");
      const bool redis = !valkey && co_await has(place, deadline, "DELEX", first, "IFEQ", "");
      if (!valkey && !redis) {
        throw usage_error(
            "options.release: {} has no compare-and-delete command (DELIFEQ needs Valkey 9.0, and "
            "DELEX needs Redis 8.4); use release=script, or compare_then_del if EVAL is disabled",
            run_.places[place].name());
      }
      deletes_by_delifeq_.push_back(valkey);
    }
  }

  task<outcome<grant>> acquire(request r) override { return watchdog_ ? take_watched(r) : take(r); }

  task<outcome<grant>> renew(request r) override {
    const grant g{.valid_until = end_of(r.lease)};
    const auto said = co_await ask_to_extend(r);
    if (!said.done()) co_return said.without_value<grant>();
    if (!is_yes(said.value())) co_return refusal::not_owner;
    co_return g;
  }

  task<outcome<nothing>> release(request r) override {
    if (watchdog_) watchdog_->remove({r.key, r.client});
    if (way_ == release_by::command) return delete_by_command(r);
    return way_ == release_by::script ? delete_mine(r) : delete_key(r);
  }

  task<void> close() override {
    if (watchdog_) co_await watchdog_->close();
    co_await lock_session::close();
    if (watchdog_) watchdog_->throw_failure();
  }

 private:
  std::size_t place_of(const request& r) const {
    return places() == 1 ? 0 : shard_of(key(r), places());
  }
  connection& home(const request& r) { return client(r, place_of(r)); }

  // Whether the server knows the command, which must change nothing.
  template <class... Arguments>
  task<bool> has(std::size_t place, time_point deadline, const Arguments&... arguments) {
    const request first{};
    const reply said =
        co_await client(first, place).probe(deadline, (deadline - loop_.now()) / 3, arguments...);
    co_return !said.is(reply::kind::error);
  }

  task<outcome<grant>> take(request r) {
    if (loads_) return take_loaded(r);
    return replicas_ > 0 ? take_confirmed(r) : take_alone(r);
  }

  task<outcome<grant>> take_loaded(request r) {
    const auto ready = co_await load(home(r), r, first_other_script);
    if (ready.in_doubt()) co_return refusal::unavailable;  // what was asked takes nothing
    if (!ready.done()) co_return ready.without_value<grant>();
    auto taking = replicas_ > 0 ? take_confirmed(r.follow_up()) : take_alone(r.follow_up());
    co_return co_await std::move(taking);
  }

  task<outcome<grant>> take_watched(request r) {
    const outcome<grant> ending = co_await take(r);
    if (ending.done()) watchdog_->add({r.key, r.client}, r.lease, ending.value().valid_until);
    co_return ending;
  }

  task<outcome<grant>> take_alone(request r) {
    const grant g{.valid_until = end_of(r.lease)};
    const auto said = co_await ask(r);
    if (!said.done()) co_return said.without_value<grant>();
    if (!is_yes(said.value())) co_return refusal::busy;
    co_return g;
  }

  task<outcome<grant>> take_confirmed(request r) {
    const grant g{.valid_until = end_of(r.lease)};
    const auto said = co_await ask_confirmed(r);
    if (!said.done()) co_return said.without_value<grant>();
    if (!is_yes(said.value().said)) co_return refusal::busy;
    if (said.value().confirmed >= replicas_) co_return g;
    report_error("too few replicas confirmed the lock (WAIT)");
    const auto undone = co_await release(r.follow_up());
    co_return ending_of_undone(undone);
  }

  task<outcome<reply>> ask(const request& r) {
    const std::int64_t lease = milliseconds(r.lease);
    if (!has_take_script_) return home(r).command(r, "SET", key(r), owner(r), "NX", "PX", lease);
    return evaluate(home(r), r, first_other_script, key(r), owner(r), lease);
  }

  task<outcome<replicated_reply>> ask_confirmed(const request& r) {
    const std::int64_t lease = milliseconds(r.lease);
    if (!has_take_script_) {
      return home(r).command_confirmed(r, replicas_, "SET", key(r), owner(r), "NX", "PX", lease);
    }
    return home(r).command_confirmed(r, replicas_, "EVAL", run_.scripts[first_other_script].text, 1,
                                     key(r), owner(r), lease);
  }

  task<outcome<reply>> ask_to_extend(const request& r) {
    if (way_ == release_by::script) return extend(home(r), r, r);
    if (way_ != release_by::command) return compare_then_extend(r);
    return home(r).command(r, "SET", key(r), owner(r), "IFEQ", owner(r), "PX",
                           milliseconds(r.lease));
  }

  task<outcome<reply>> compare_then_extend(request r) {
    const auto holder = co_await home(r).command(r, "GET", key(r));
    if (!holder.done()) co_return holder;
    if (holder.value().text != owner(r)) co_return refusal::not_owner;
    co_return co_await home(r).command(r, "PEXPIRE", key(r), milliseconds(r.lease));
  }

  task<outcome<reply>> extend(connection& c, const request& r, time_limit until) {
    if (loads_) return extend_loaded(c, r, until);
    return evaluate(c, until, extend_if_owner, key(r), owner(r), milliseconds(r.lease));
  }

  task<outcome<reply>> extend_loaded(connection& c, request r, time_limit until) {
    const auto ready = co_await load(c, until, extend_if_owner);
    if (!ready.done()) co_return ready.without_value<reply>();
    const std::int64_t lease = milliseconds(r.lease);
    co_return co_await evaluate(c, until, extend_if_owner, key(r), owner(r), lease);
  }

  // Runs a script with one key: by its name, or with its whole text.
  template <class... Arguments>
  task<outcome<reply>> evaluate(connection& c, time_limit until, std::size_t which,
                                const Arguments&... arguments) {
    const script& s = run_.scripts[which];
    if (loads_) return c.command(until, "EVAL", s.text, 1, arguments...);
    return c.evaluate(until, s, 1, arguments...);
  }

  // The first two commands of a step.
  task<outcome<nothing>> load(connection& c, time_limit until, std::size_t which) {
    const script& s = run_.scripts[which];
    const auto loaded = co_await c.command(until, "SCRIPT", "LOAD", s.text);
    if (!loaded.done()) co_return loaded.without_value<nothing>();
    const auto known = co_await c.command(until.follow_up(), "SCRIPT", "EXISTS", s.sha1);
    if (!known.done()) co_return known.without_value<nothing>();
    const std::vector<reply>& there = known.value().parts;
    if (there.size() != 1 || there[0].number != 1) {
      report_error("SCRIPT EXISTS did not find the script that was just loaded");
      co_return refusal::unavailable;
    }
    co_return nothing{};
  }

  task<outcome<nothing>> delete_mine(request r) {
    if (loads_) {
      const auto ready = co_await load(home(r), r, delete_if_owner);
      if (!ready.done()) co_return ready;
    }
    const auto said =
        co_await evaluate(home(r), release_limit(r), delete_if_owner, key(r), owner(r));
    co_return done_if(said, 1, nothing{}, refusal::not_owner);
  }

  task<outcome<nothing>> delete_by_command(request r) {
    const auto said = co_await ask_to_delete(r);
    co_return done_if(said, 1, nothing{}, refusal::not_owner);
  }

  task<outcome<reply>> ask_to_delete(const request& r) {
    if (deletes_by_delifeq_[place_of(r)])
      return home(r).command(release_limit(r), "DELIFEQ", key(r), owner(r));
    return home(r).command(release_limit(r), "DELEX", key(r), "IFEQ", owner(r));
  }

  task<outcome<nothing>> delete_key(request r) {
    if (way_ == release_by::compare_then_del) {
      const auto said = co_await home(r).command(r, "GET", key(r));
      if (!said.done()) co_return said.without_value<nothing>();
      if (said.value().text != owner(r)) co_return refusal::not_owner;
    }
    const auto said = co_await home(r).command(release_limit(r), "DEL", key(r));
    co_return done_if(said, 1, nothing{}, refusal::not_owner);
  }

  const release_by way_;
  const std::int64_t replicas_;           // that have to confirm a lock; 0: none
  const bool has_take_script_;            // false: SET NX PX
  const bool loads_;                      // each script before it is run
  std::vector<bool> deletes_by_delifeq_;  // by place, if the release is one command
  std::unique_ptr<watchdog> watchdog_;    // null: without
};

constexpr recipe by_set{.make_session = make_session<owner_session>,
                        .scripts = {delete_if_owner_lua, extend_if_owner_lua},
                        .commands = "set",
                        .uses_scripts = releases_by_script};
constexpr recipe by_script{.make_session = make_session<owner_session>,
                           .scripts = {delete_if_owner_lua, extend_if_owner_lua, take_lua}};
constexpr recipe in_shards{.make_session = make_session<owner_session>,
                           .scripts = {delete_if_owner_lua, extend_if_owner_lua},
                           .over = spread::all_places,
                           .commands = "set"};

}  // namespace

lock_option wait_replicas_option() {
  return {
      .name = "wait_replicas",
      .values = "0 to 100",
      .preset = "0",
      .help =
          "the number of replicas that must confirm an acquisition (WAIT). If too few confirm "
          "within 1 s, the client releases the lock and the attempt fails. 0 disables the check",
      .accepts = [](std::string_view v) { return replicas_in(v).has_value(); }};
}

std::int64_t replicas_wanted(const option_values& options) {
  return replicas_in(found_in(options, "wait_replicas")).value_or(0);
}

outcome<grant> ending_of_undone(const outcome<nothing>& undone) {
  if (undone.done() || undone.refused(refusal::not_owner)) return refusal::unavailable;
  return undone.in_doubt() ? undone.why_in_doubt() : doubt::deadline;
}

lock_kind set_nx_px() {
  return {
      .name = "redis/set_nx_px",
      .summary = "acquires with SET NX PX and releases with a compare-and-delete script",
      .has = feature::lease | feature::renewable,
      .promises = safety::best_effort,
      .topologies = one_deployment,
      .algorithm = "the single-server lock from the Redis documentation",
      .cost = {2, 2},
      .options =
          {{.name = "release",
            .values = "script, command, del, compare_then_del",
            .preset = "script",
            .help =
                "how the lock is released. 'script' checks the owner and deletes the key "
                "atomically in Lua. 'command' does the same with a native command (Valkey 9.0, "
                "Redis 8.4). 'del' does not check the owner. 'compare_then_del' uses two commands, "
                "so it can delete another client's lock if the lease expires between them. Only "
                "'script' needs Lua, also for renewals"},
           wait_replicas_option()},
      .make = make_driver_of<by_set>,
  };
}

lock_kind lua() {
  return {
      .name = "redis/lua",
      .summary =
          "acquires with SETNX and PEXPIRE in a Lua script, and releases with a compare-and-delete "
          "script",
      .has = feature::lease | feature::renewable,
      .promises = safety::best_effort,
      .topologies = one_deployment,
      .algorithm = "two Lua scripts, as in most small Redis lock libraries",
      .cost = {2, 2},
      .options =
          {{.name = "script",
            .values = "cached, loaded",
            .preset = "cached",
            .help = "how Lua scripts are run. 'cached' sends one EVALSHA. 'loaded' sends SCRIPT "
                    "LOAD, SCRIPT EXISTS and EVAL each time, and does not work on a Redis Cluster"},
           watchdog_option(),
           wait_replicas_option()},
      .make = make_driver_of<by_script>,
  };
}

lock_kind sharded() {
  return {
      .name = "redis/sharded",
      .summary = "a SET NX PX lock on one of several Redis deployments, chosen by the key's hash",
      .has = feature::lease | feature::renewable,
      .promises = safety::best_effort,
      .topologies = "redis-independent redis-clusters",
      .algorithm = "redis/set_nx_px, sharded by the FNV-1a hash of the key",
      .cost = {2, 2},
      .options = {},
      .make = make_driver_of<in_shards>,
  };
}

}  // namespace lockmark::redis
