#include "drivers/zookeeper/inspection/control_session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/zookeeper/connection/four_letter.hpp"
#include "drivers/zookeeper/connection/paths.hpp"
#include "drivers/zookeeper/connection/tree.hpp"
#include "drivers/zookeeper/inspection/preflight.hpp"

namespace lockmark::zookeeper {
namespace {

// Older releases and external clients can leave a list of keys that exceeds jute.maxbuffer. The
// server sends it anyway, because only clients apply that limit to replies.
constexpr std::size_t max_listing_bytes = 16 * frame_limit;

constexpr duration srvr_within = std::chrono::seconds(1);

constexpr duration stall_check_interval = std::chrono::milliseconds(500);

// An ensemble of ZooKeeper 3.6 to 3.8.0 can leave a write unanswered until its server gets another
// request (ZOOKEEPER-4537), and the client library sends no pings while it waits for a reply. So
// this sends one read whenever the session has only waited for a whole interval.
task<void> wake_stalled_server(std::shared_ptr<handle> zk) {
  std::uint64_t before = 0;
  while (!zk->over()) {
    co_await zk->pause(stall_check_interval);
    const std::uint64_t awaited = zk->last_awaited_request();
    const bool is_stalled = std::exchange(before, awaited) == awaited && awaited != 0;
    if (!is_stalled || zk->over() || !zk->connected()) continue;
    try {
      co_await zk->exists(zk->root(), nullptr, time_point::max());
    } catch (const no_server&) {
      co_return;  // the stalled request reports the same error
    }
  }
}

// Why a server that replied to `srvr` in this way would refuse a session; empty if unknown.
std::string diagnose(const word_answer& srvr) {
  constexpr char tls_alert = 21;
  if (srvr.text.find("Mode: read-only") != std::string::npos)
    return "the server is in read-only mode because it has lost its quorum, and locks need writes";
  if (srvr.text.find("not currently serving requests") != std::string::npos)
    return "the server is not serving requests because it is starting or has no quorum";
  if (srvr.text.starts_with(tls_alert)) return "the port requires TLS; add tls=yes to the URL";
  return "";
}

}  // namespace

no_server no_session(const servers& where, const handle& zk, std::string_view diagnosis) {
  if (zk.was_refused()) return no_server(fmt::format("{}: {}", where.name(), zk.last_failure()));
  std::string why = diagnosis.empty() ? zk.last_failure() : std::string(diagnosis);
  if (why.empty()) why = silent_server;
  std::string text = fmt::format("{}: timed out opening a session: {}", where.name(), why);
  if (why == closed_by_server) {
    text += ". Check that it has a quorum and has not reached maxClientCnxns";
    text += where.uses_tls() ? ", that the port is its secureClientPort, and that it accepts the "
                               "client certificate (the cert and key parameters)"
                             : ". If the port requires TLS, add tls=yes to the URL";
  }
  return no_server(text);
}

control_session::control_session(loop& l, servers where, std::string root, duration session_timeout)
    : loop_(l),
      where_(std::move(where)),
      settings_{where_, session_timeout, std::move(root), max_listing_bytes},
      tasks_(l) {}

task<void> control_session::check_reachable(time_point deadline) {
  const time_point soon = loop_.now() + std::min(srvr_within, (deadline - loop_.now()) / 4);
  const auto answers = co_await ask_all(loop_, where_.hosts, "srvr", soon);
  if (std::ranges::none_of(answers, [](const word_answer& a) { return a.accepted || a.timed_out; }))
    throw no_server(fmt::format("{}: {}", where_.name(), answers.back().failure));
  for (const word_answer& answer : answers) {
    if (diagnosis_.empty()) diagnosis_ = diagnose(answer);
  }
}

task<bool> control_session::try_connect(time_point deadline) {
  // A session learns that it has expired only when it reconnects.
  if (zk_) co_await zk_->connected_by(deadline);
  if (!zk_ || zk_->over()) {
    zk_ = handle::open(loop_, tasks_, settings_);
    tasks_.spawn(wake_stalled_server(zk_));
  }
  co_return co_await zk_->connected_by(deadline);
}

task<void> control_session::connect(time_point deadline) {
  if (!login_error_.empty()) throw no_server(login_error_);
  const bool connected = co_await try_connect(deadline);
  const std::string diagnosis = std::exchange(diagnosis_, "");
  if (!connected) throw no_session(where_, *zk_, diagnosis);
}

task<void> control_session::close(time_point deadline) {
  if (zk_) zk_->close(deadline);
  co_await tasks_.join();
}

std::string control_session::explain(const reply& r, std::string_view action) const {
  if (requires_authentication(r)) {
    return fmt::format(
        "{}: the server requires {} (sessionRequireClientSASLAuth or enforce.auth.schemes). {}",
        where_.name(), where_.uses_sasl() ? "another login than SASL" : "SASL or another login",
        where_.uses_sasl() ? "For x509, add a client certificate to the URL"
                           : "Add a user, a password and sasl=digest-md5 to the URL, or "
                             "sasl=gssapi for Kerberos");
  }
  if (r.ended == status::no_rights && where_.uses_sasl()) {
    return fmt::format(
        "{}: the SASL user has no permission to {}. Change the ACL, or choose a writable chroot "
        "or prefix",
        where_.name(), action);
  }
  if (r.ended == status::no_rights) {
    return fmt::format(
        "{}: no permission to {}. Add an authorized user to the URL "
        "(zookeeper://user:password@...), or choose a writable chroot or prefix",
        where_.name(), action);
  }
  return fmt::format("{}: cannot {}: {}", where_.name(), action, describe_failure(r));
}

void control_session::check(const reply& r, std::string_view action) const {
  if (r.ok() || r.ended == status::node_exists) return;
  if (r.ended == status::no_rights || r.ended == status::rejected)
    throw no_server(explain(r, action));
  throw unanswered_change(explain(r, action));
}

void control_session::check_read(const reply& r, std::string_view path) {
  if (r.ok() || r.ended == status::no_node || r.ended == status::no_rights) return;
  const std::string message = explain(r, fmt::format("read {}", path));
  if (requires_authentication(r)) {
    login_error_ = message;
    zk_->close();
  }
  throw no_server(message);
}

// The server applies only the quota of the deepest ancestor that has one.
task<quota> control_session::read_quota(time_point deadline) {
  quota found;
  for (auto paths = with_ancestors(settings_.root); !paths.empty(); paths.pop_back()) {
    const std::string limits_path =
        fmt::format("/zookeeper/quota{}/zookeeper_limits", paths.back());
    const reply limits = co_await read_node(zk_, limits_path, deadline);
    check_read(limits, limits_path);
    if (limits.ended == status::no_node) continue;
    const std::string stats_path = fmt::format("/zookeeper/quota{}/zookeeper_stats", paths.back());
    const reply stats = co_await read_node(zk_, stats_path, deadline);
    check_read(stats, stats_path);
    found = parse_quota(paths.back(), limits.text, stats.text);
    found.readable = limits.ok() && stats.ended != status::no_rights;
    break;
  }
  co_return found;
}

task<void> control_session::require_room(std::uint64_t nodes, time_point deadline) {
  const quota limit = co_await read_quota(deadline);
  const std::uint64_t parents = with_ancestors(settings_.root).size();
  const auto problem = judge_quota(limit, nodes + parents, parents * parent_tag.size());
  if (problem && problem->fatal) throw usage_error("{}: {}", where_.name(), problem->sentence);
}

task<void> control_session::delete_run(std::string path, time_point deadline) {
  const reply run = co_await delete_tree(loop_, zk_, path, deadline);
  check(run, fmt::format("remove {}", path));
  const reply parents = co_await delete_own_parents(zk_, deadline);
  check(parents,
        fmt::format("remove {} (the server removes an empty container later)", parents.text));
}

}  // namespace lockmark::zookeeper
