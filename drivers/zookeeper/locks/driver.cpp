#include "drivers/zookeeper/locks/driver.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "drivers/zookeeper/connection/handle.hpp"
#include "drivers/zookeeper/connection/paths.hpp"
#include "drivers/zookeeper/connection/servers.hpp"
#include "drivers/zookeeper/connection/tree.hpp"
#include "drivers/zookeeper/inspection/control_session.hpp"
#include "drivers/zookeeper/inspection/inspect.hpp"
#include "drivers/zookeeper/inspection/preflight.hpp"
#include "drivers/zookeeper/zookeeper.hpp"
#include "harness/base/async/tls.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/process.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr duration preset_session_timeout = std::chrono::seconds(10);
constexpr duration short_session_timeout = std::chrono::seconds(1);
constexpr duration describe_within = std::chrono::seconds(4);
constexpr std::uint64_t max_lock_node_bytes = 40;  // a protection prefix or an IP address

// 0: not a number.
std::uint32_t count_in(std::string_view text) {
  return whole_number<std::uint32_t>(text).value_or(0);
}

duration timeout_or_preset(duration asked) {
  return asked > duration{} ? asked : preset_session_timeout;
}

void add_finding(std::vector<finding>& found, std::optional<finding> f) {
  if (f) found.push_back(std::move(*f));
}

// zkCli.sh splits its input at spaces, and has quotes but no escapes.
std::string cli_argument(const std::string& text) {
  if (text.find(' ') == std::string::npos) return text;
  return fmt::format("{0}{1}{0}", text.find('"') == std::string::npos ? '"' : '\'', text);
}

constexpr std::size_t min_relay_samples = 5;
constexpr std::size_t max_relay_samples = 200;
constexpr duration relay_sampling_time = std::chrono::milliseconds(250);

std::string security_of(const servers& where) {
  std::vector<std::string> parts;
  if (where.uses_tls())
    parts.emplace_back(where.hosts.front().tls->settings().cert.empty() ? "TLS" : "mutual TLS");
  if (where.uses_sasl()) parts.push_back(fmt::format("SASL {}", name_of(where.sasl)));
  return joined(parts, {}, " and ");
}

// The security in use, and the relay's cost under the name "relay", which reports show. Empty if
// the target needs no relay. Sends reads for about a quarter of a second. REQUIRES: nobody else
// uses `zk`.
// A sample is the time of a request minus the time that the relay waited for the server. It leaves
// out encryption, which every TLS client pays for, and includes the C client's own work.
task<description> describe_relay(loop& l, servers where, std::shared_ptr<handle> zk,
                                 time_point deadline) {
  description is;
  if (!where.needs_relay()) co_return is;
  is.emplace_back("zookeeper.security", security_of(where));
  std::vector<duration> added;
  const time_point enough = l.now() + relay_sampling_time;
  while (added.size() < min_relay_samples ||
         (added.size() < max_relay_samples && l.now() < enough)) {
    const time_point began = l.now();
    const reply r = co_await zk->exists(zk->root(), nullptr, deadline);
    const std::optional<duration> at_server = zk->last_server_time();
    if (!at_server || (!r.ok() && r.ended != status::no_node && r.ended != status::no_rights))
      break;
    added.push_back(l.now() - began - *at_server);
  }
  if (added.empty()) co_return is;
  std::ranges::sort(added);
  const std::chrono::duration<double, std::micro> median = added[added.size() / 2];
  is.emplace_back("relay", fmt::format("{:.0f} us per request for {} (median of {} requests before "
                                       "the load), included in all latencies",
                                       median.count(), security_of(where), added.size()));
  co_return is;
}

class zookeeper_driver final : public driver {
 public:
  zookeeper_driver(const driver_setup& setup, const recipe& lock)
      : where_(servers_at(setup.target)),
        lock_(lock),
        options_(setup.options),
        session_timeout_(timeout_or_preset(setup.session_timeout)),
        root_(root_path(where_.chroot, setup.run_names.prefix)),
        run_(root_ + '/' + setup.run_names.run),
        keys_(setup.run_names.keys) {
    if (lock.below_key != nullptr) parts_ = lock.below_key(options_);
  }

  task<description> prepare(loop& l, time_point deadline) override {
    if (nodes_ == run_nodes::unknown) nodes_ = run_nodes::none;

    duration granted{};
    const time_point created_by = deadline + creating_within;
    control_session control(l, where_, root_, preset_session_timeout);
    co_await control.check_reachable(deadline);
    const description security =
        co_await control.run_once(create_and_measure(l, control, created_by, granted), deadline);
    description is = co_await describe(l, granted, created_by);
    is.insert(is.end(), security.begin(), security.end());
    co_return is;
  }

  task<std::vector<finding>> preflight(loop& l, demand load, time_point deadline) override {
    load.session_timeout = timeout_or_preset(load.session_timeout);
    control_session control(l, where_, root_, load.session_timeout);
    co_return co_await control.run_once(check_load(l, control, load, deadline), deadline);
  }

  // A dedicated root needs no change to an existing ACL, which setAcl would replace. Below it the
  // user owns every node. `auth` stands for the users that the zkCli.sh session has logged in as.
  std::vector<std::string> permissions() const override {
    const std::string user = where_.user.empty() ? "lockmark" : where_.user;
    std::vector<std::string> lines;
    std::string acl = "auth::cdr";
    if (where_.uses_sasl())
      acl = fmt::format("sasl:{}:cdr", where_.user.empty() ? "PRINCIPAL" : user);
    else
      lines.push_back("addauth digest " + cli_argument(user + ":PASSWORD"));
    for (const std::string& path : with_ancestors(root_))
      lines.push_back("create " + cli_argument(path));
    lines.back() += R"( "" )" + cli_argument(acl);
    return lines;
  }

  task<void> wipe(loop& l, time_point deadline) override {
    if (nodes_ == run_nodes::none) co_return;
    control_session control(l, where_, root_, preset_session_timeout);
    co_await control.run_once(control.delete_run(run_, deadline), deadline);
  }

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point deadline) override {
    nodes_ = run_nodes::possible;
    session_setup setup{{.where = where_,
                         .session_timeout = timeout_or_preset(who.session_timeout),
                         .root = root_,
                         .on_session_lost = who.on_error},
                        run_,
                        keys_,
                        container_limit(who.instances),
                        options_,
                        who.on_error};
    auto opened = lock_.open(l, who, std::move(setup));
    const time_point by = std::min(deadline, l.now() + who.login_within);  // one session, one login
    const bool connected = co_await opened->connect(by);
    if (connected) co_return opened;
    const std::string why = no_session(where_, opened->current_session()).what();
    co_await opened->close();
    throw no_server(why);
  }

  std::uint64_t connections(const demand& d) const override { return d.instances; }

  task<description> identify(loop& l, time_point deadline) override {
    return describe_servers(l, where_, {}, deadline);
  }

  task<server_counters> counters(loop& l, time_point deadline) override {
    server_counters all = co_await read_counters(l, where_, counted_, deadline);
    // There are counters for each top-level node. The names of other applications are left out.
    const std::string top = root_.substr(1, root_.find('/', 1) - 1);
    std::erase_if(all, [&top](const auto& counter) {
      const std::string& name = counter.first;
      return name.ends_with("_per_namespace") &&
             !name.ends_with(fmt::format("_{}_read_per_namespace", top)) &&
             !name.ends_with(fmt::format("_{}_write_per_namespace", top));
    });
    co_return all;
  }

 private:
  // Whether the run has nodes on the server. Before prepare(), another process may have made some.
  enum class run_nodes : std::uint8_t { unknown, none, possible };

  // The keys that prepare() creates. Sessions create all others when they first use them.
  std::uint32_t prepared_keys() const {
    const bool fits =
        !keys_.is_large() && keys_.size() * (1 + parts_.size()) <= max_idle_containers;
    return fits ? static_cast<std::uint32_t>(keys_.size()) : 0;
  }

  std::size_t container_limit(std::uint32_t instances) const {
    const std::size_t nodes_each = parts_.empty() ? 1 : 2;  // a part may keep its key's node alive
    return std::max<std::size_t>(16, max_idle_containers / nodes_each / instances);
  }

  std::vector<std::string> key_paths() const {
    std::vector<std::string> paths;
    for (std::uint32_t k = 0; k < prepared_keys(); ++k) paths.push_back(run_ + '/' + keys_.path(k));
    return paths;
  }

  task<description> create_and_measure(loop& l, control_session& control, time_point deadline,
                                       duration& granted) {
    granted = control.zk()->session_timeout();
    co_await create_or_undo(l, control, deadline);
    co_return co_await describe_relay(l, where_, control.zk(), deadline);
  }

  task<void> create_or_undo(loop& l, control_session& control, time_point deadline) {
    // The other half of a read-write lock may have created the keys already.
    const reply existing = co_await read_node(control.zk(), run_, deadline);
    control.check_read(existing, run_);
    const auto missing =
        std::max<std::int64_t>(std::int64_t{prepared_keys()} - existing.stat.children, 0);
    co_await control.require_room(static_cast<std::uint64_t>(missing) * (1 + parts_.size()),
                                  deadline);

    nodes_ = run_nodes::possible;
    // A new container can disappear again: the root through the wipe of another run, and any empty
    // one through the server, which lists them once a minute and then removes them by name.
    reply created = co_await create_levels(l, control.zk(), deadline);
    while (created.ended == status::no_node && l.now() < deadline)
      created = co_await create_levels(l, control.zk(), deadline);
    if (created.ended == status::no_rights || created.ended == status::rejected) {
      const reply run = co_await delete_tree(l, control.zk(), run_, deadline);
      const reply parents = co_await delete_own_parents(control.zk(), deadline);
      if (run.ok() && parents.ok()) nodes_ = run_nodes::none;
    }
    control.check(created, fmt::format("create {}", created.text));
  }

  // Ok, or the failed reply, whose `text` names the nodes that could not be created.
  task<reply> create_levels(loop& l, std::shared_ptr<handle> zk, time_point deadline) {
    reply created = co_await create_path(zk, run_, deadline);
    if (!created.ok()) co_return created;
    const std::vector<std::string> keys = key_paths();
    std::vector<std::string> below_keys;
    for (const std::string& key : keys) {
      for (const std::string& part : parts_) below_keys.push_back(fmt::format("{}/{}", key, part));
    }
    created = co_await create_all(l, zk, keys, node_kind::container, deadline);
    if (created.ok())
      created = co_await create_all(l, zk, below_keys, node_kind::container, deadline);
    created.text = fmt::format("the keys of {}", run_);
    co_return created;
  }

  // `control` has requested the same session timeout as the run's sessions will.
  task<std::vector<finding>> check_load(loop& l, control_session& control, demand load,
                                        time_point deadline) {
    std::vector<finding> found;
    const auto zk = control.zk();
    const std::uint64_t sessions = std::uint64_t{load.instances} + 1;  // one for the run's marker
    // A socket and its duplicate (handle.cpp), and the relay's two sockets.
    const std::uint64_t each = where_.needs_relay() ? 4 : 2;
    add_finding(found, judge_descriptors(descriptor_limit(), descriptors_in_use(), sessions, each));
    add_finding(found, judge_session_timeout(load.session_timeout, zk->session_timeout()));

    const std::vector<std::string> trial{run_ + "/preflight"};
    const reply created = co_await create_all(l, zk, trial, node_kind::ephemeral, deadline);
    if (!created.ok()) {
      found.push_back({true, control.explain(created, fmt::format("create nodes in {}", run_))});
      co_return found;
    }
    co_await zk->remove(trial.front(), deadline);

    const quota limit = co_await control.read_quota(deadline);
    const std::uint64_t lock_nodes =
        load.clients_in_all() * std::max<std::size_t>(parts_.size(), 1);
    std::uint64_t containers = 0;
    if (prepared_keys() == 0) {
      const std::uint64_t used =
          load.max_grants > 0 ? std::min(keys_.size(), load.max_grants) : keys_.size();
      containers = std::min<std::uint64_t>(used * (1 + parts_.size()), max_idle_containers);
    }
    add_finding(found,
                judge_quota(limit, containers + lock_nodes, lock_nodes * max_lock_node_bytes));

    if (!where_.chroot.empty()) {
      const reply chroot = co_await read_node(zk, where_.chroot, deadline);
      if (chroot.text == parent_tag) {
        found.push_back({false, fmt::format("the chroot {} did not exist, so lockmark created it "
                                            "temporarily: check its spelling in the URL",
                                            where_.chroot)});
      }
    }
    const time_point soon = deadline - (deadline - l.now()) / 4;
    const auto more = co_await check_servers(l, where_, sessions, zk->local_address(), soon);
    found.append_range(more);
    co_return found;
  }

  // 0 if no session could be opened.
  task<duration> timeout_granted_for(loop& l, duration asked, time_point deadline) {
    control_session probe(l, where_, root_, asked);
    const bool connected =
        co_await probe.try_connect(std::min(deadline, l.now() + describe_within));
    const duration granted = connected ? probe.zk()->session_timeout() : duration{};
    co_await probe.close(deadline);
    co_return granted;
  }

  // The limits of the session timeout determine how long a dead holder blocks a key. Servers do not
  // allow `conf` by default, but the timeouts that they grant reveal the limits too.
  task<description> describe(loop& l, duration granted, time_point deadline) {
    duration of_run = granted;
    if (session_timeout_ != preset_session_timeout)
      of_run = co_await timeout_granted_for(l, session_timeout_, deadline);
    description is =
        co_await describe_servers(l, where_, of_run, std::min(deadline, l.now() + describe_within));
    constexpr std::string_view minimum = "server.session_timeout_min";
    if (std::ranges::any_of(is, [&](const auto& fact) { return fact.first == minimum; }))
      co_return is;
    const auto add = [&](std::string_view name, duration d) {
      is.emplace_back(name, fmt::format("{}ms", d / std::chrono::milliseconds(1)));
    };
    const duration shortest = co_await timeout_granted_for(l, short_session_timeout, deadline);
    if (shortest > short_session_timeout) add(minimum, shortest);
    if (granted < preset_session_timeout) add("server.session_timeout_max", granted);
    co_return is;
  }

  const servers where_;
  const recipe lock_;
  const option_values options_;
  const duration session_timeout_;  // that the run's sessions ask for
  const std::string root_;          // <chroot>/<prefix>lockmark
  const std::string run_;           // <root>/<run>
  const key_space keys_;
  std::vector<std::string> parts_;  // the nodes below each key
  std::atomic<run_nodes> nodes_ = run_nodes::unknown;
  counter_history counted_;
};

}  // namespace

std::unique_ptr<driver> make_driver(const driver_setup& setup, const recipe& lock) {
  return std::make_unique<zookeeper_driver>(setup, lock);
}

lock_option count_option(std::string_view name, std::string_view preset, std::string_view help) {
  constexpr auto accepts = [](std::string_view v) {
    return count_in(v) >= 1 && count_in(v) <= 1000;
  };
  return {name, "a whole number from 1 to 1000", preset, help, accepts};
}

std::uint32_t count_of(const option_values& options, std::string_view name) {
  const auto found = options.find(name);
  return found == options.end() ? 1 : count_in(found->second);
}

std::vector<lock_kind> kinds() {
  constexpr std::string_view one_session =
      "an instance has one ZooKeeper session, which all of its clients share; for one connection "
      "per "
      "client, set load.clients=1 and raise load.instances";
  return with_connections({.per_client = one_session, .pool = one_session, .shared = {}},
                          {persistent(), ephemeral(), sequential(), semaphore_mutex(), semaphore(),
                           read(), write(), multi()});
}

}  // namespace lockmark::zookeeper
