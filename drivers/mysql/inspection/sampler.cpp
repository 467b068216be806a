#include "drivers/mysql/inspection/sampler.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/tables.hpp"
#include "drivers/mysql/inspection/quotas.hpp"

namespace lockmark::mysql {
namespace {

// Fills in the id and name if the server tells them, and whether it is read-only.
task<void> identify_server(loop& l, connection& c, server_sample& found, time_point deadline) {
  answer reply = co_await ask_read_only(c, deadline);
  if (!reply.done()) {
    found.failure = sentence(c.where(), "check whether the server is writable", reply);
    co_return;
  }
  found.read_only = read_only_reason(reply);
  const time_point limit = optional_deadline(l, deadline);
  reply = co_await c.query("SELECT @@hostname, @@port, @@server_id, @@datadir", limit);
  if (reply.unknown) {
    found.unproven = sentence(c.where(), "identify the server", reply);
    found.may_retry = false;
  }
  if (!reply.done() || reply.empty()) co_return;
  const row r = reply.at(0, 4);
  const auto cell = [&](std::size_t column) { return r.cell(column).value_or(""); };
  found.name = quotable(fmt::format("{}:{}", cell(0), cell(1)));
  found.id = fmt::format("{} {} {}", found.name, cell(2), cell(3));
}

}  // namespace

task<server_sample> sample_connection(loop& l, connection& c, time_point deadline) {
  server_sample found;
  if (c.connected()) co_await identify_server(l, c, found, deadline);
  co_return found;
}

sampler::sampler(loop& l, std::vector<endpoint> hosts, std::string prefix)
    : loop_(l),
      hosts_(std::move(hosts)),
      prefix_(std::move(prefix)),
      claim_name_(random_lock_name(prefix_)) {}

std::vector<config::host_port> sampler::addresses() const {
  std::vector<config::host_port> all;
  all.reserve(hosts_.size());
  for (const endpoint& where : hosts_) all.push_back({where.host, where.port});
  return all;
}

task<server_sample> sampler::sample(sample_request request) {
  endpoint where = hosts_[request.host];
  where.address = request.address;
  std::list<visit> own;
  visit& here = own.emplace_back(loop_, where);
  connection& c = here.server.link();
  const session_settings settings;
  const reached there = co_await start_session(c, here.way.at(0), settings, request.deadline);
  server_sample found;
  found.failure = there.why;
  found.may_retry = !there.for_good;
  if (!there.failed()) co_await identify_server(loop_, c, found, request.deadline);
  if (!found.is_writable() || !c.connected()) co_return found;
  if (!std::exchange(quotas_read_, true)) {
    const std::optional<hourly_quotas> quotas = co_await read_quotas(here.server, request.deadline);
    metered_ = quotas && !quotas->empty();
  }
  if (!ungrouped_.contains(found.id)) co_await find_group(here.server, found, request.deadline);
  if (!ungrouped_.contains(found.id)) co_return found;
  if (!front_ends_.contains(found.id)) found.cluster = found.id;
  if (request.in_survey) {
    const bool holds = co_await claim(c, found, request.deadline);
    if (holds) holders_.splice(holders_.end(), own);
  }
  if (front_ends_.empty()) found.leader = found.id;
  co_return found;
}

// Galera and multi-primary Group Replication have several writers. Adds any other server to
// ungrouped_.
task<void> sampler::find_group(inspector& server, server_sample& found, time_point deadline) {
  connection& c = server.link();
  const auto ask = [&](const char* sql) -> task<answer> { return c.query(sql, deadline); };
  answer reply;
  if (c.connected()) reply = co_await ask("SELECT @@global.wsrep_on");
  if (reply.scalar() == "1" || reply.scalar() == "ON") {
    const variables status = co_await server.show(
        "SHOW GLOBAL STATUS WHERE Variable_name IN "
        "('wsrep_ready','wsrep_cluster_state_uuid','wsrep_incoming_addresses')",
        deadline);
    if (status.empty()) {
      found.unproven = "the Galera cluster of a node is unknown: allow SHOW GLOBAL STATUS";
    } else if (value_of(status, "wsrep_ready") != "ON") {
      found.read_only = "wsrep_ready is not ON";
    } else {
      // Two clusters that were bootstrapped from the same data have the same UUID.
      found.cluster = value_of(status, "wsrep_cluster_state_uuid") +
                      value_of(status, "wsrep_incoming_addresses");
    }
    co_return;
  }
  if (c.connected()) {
    reply = co_await ask(
        "SELECT IF(@@group_replication_single_primary_mode, '', @@group_replication_group_name)");
  }
  found.cluster = reply.scalar();
  if (!c.connected()) {
    found.unproven = "a server did not say whether it belongs to a replication group";
  } else if (found.cluster.empty()) {
    ungrouped_.insert(found.id);
  }
}

// True if the connection now holds the lock, so that it must stay open until the survey ends.
task<bool> sampler::claim(connection& c, server_sample& found, time_point deadline) {
  answer reply;
  if (c.connected()) {
    reply = co_await c.query(fmt::format("SELECT GET_LOCK({}, 0)", claim_name_), deadline);
  }
  const bool holds = reply.scalar() == "1";
  if (!holds && reply.scalar() != "0") {
    found.unproven = "servers with the same name cannot be told apart: allow GET_LOCK";
    co_return false;
  }
  found.cluster = claims_.cluster_of(found.id.empty() ? "unnamed" : found.id, holds);
  if (found.cluster.empty()) {
    front_ends_.insert(found.id);
  } else {
    front_ends_.erase(found.id);
  }
  co_return holds;
}

// The server releases the old claim only when it notices the closed connection.
void sampler::end_survey() {
  holders_.clear();
  claims_.clear();
  claim_name_ = random_lock_name(prefix_);
}

}  // namespace lockmark::mysql
