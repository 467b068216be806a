#include "drivers/mysql/inspection/sampler.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/tables.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/group.hpp"
#include "drivers/mysql/inspection/quotas.hpp"

namespace lockmark::mysql {
namespace {

// Fills in the id and name if the server tells them, and whether it is read-only. Returns true
// behind a proxy that speaks the protocol, which announces a connection id of its own.
task<bool> identify_server(loop& l, connection& c, server_sample& found, time_point deadline) {
  answer reply = co_await ask_read_only(c, deadline);
  if (!reply.done()) {
    found.failure = sentence(c.where(), "check whether the server is writable", reply);
    co_return false;
  }
  found.read_only = read_only_reason(reply);
  const time_point limit = optional_deadline(l, deadline);
  reply = co_await select_on_writer(
      c, "SELECT @@hostname, @@port, @@server_id, @@datadir, CONNECTION_ID()", limit);
  if (reply.unknown) {
    found.unproven = sentence(c.where(), "identify the server", reply);
    found.may_retry = false;
  }
  if (!reply.done() || reply.empty()) co_return false;
  const row r = reply.at(0, 5);
  const auto cell = [&](std::size_t column) { return r.cell(column).value_or(""); };
  found.name = quotable(fmt::format("{}:{}", cell(0), cell(1)));
  found.id = fmt::format("{} {} {}", found.name, cell(2), cell(3));
  co_return whole_number(cell(4)) != c.id();
}

// The transaction keeps all statements of a sample on one server, the one that gets the writes.
task<reached> connect_and_begin(connection& c, const endpoint& where, time_point deadline) {
  const session_settings settings;
  reached there = co_await start_session(c, where, settings, deadline);
  if (there.failed()) co_return there;
  const answer begun = co_await c.query(start_transaction, deadline);
  if (begun.unknown) there.why = sentence(where, "begin a transaction", begun);
  co_return there;
}

}  // namespace

task<server_sample> sample_connection(loop& l, connection& c, time_point deadline) {
  server_sample found;
  if (c.connected()) co_await identify_server(l, c, found, deadline);
  co_return found;
}

sampler::sampler(loop& l, std::vector<endpoint> hosts, std::string prefix)
    : basic_sampler(l, std::move(hosts)),
      prefix_(std::move(prefix)),
      claim_name_(random_lock_name(prefix_)) {}

void sampler::change_claim() {
  claim_name_ = random_lock_name(prefix_);
}

task<sampler::keep> sampler::examine(server_visit& here, server_sample& found,
                                     sample_request request) {
  connection& c = here.link();
  const reached there = co_await connect_and_begin(c, here.way.at(), request.deadline);
  found.failure = there.why;
  found.may_retry = !there.for_good;
  if (there.failed()) co_return keep::no;
  const bool is_proxied = co_await identify_server(loop_, c, found, request.deadline);
  if (!found.is_writable() || !c.connected()) co_return keep::no;
  if (!std::exchange(quotas_read_, true)) {
    const std::optional<hourly_quotas> quotas = co_await read_quotas(here.server, request.deadline);
    metered_ = quotas && !quotas->empty();
  }
  const bool holds_claim = co_await find_cluster(c, found, request);
  if (is_proxied && request.in_survey) co_return keep::for_transaction;
  if (holds_claim) co_return keep::for_claim;
  if (is_proxied && c.connected()) co_await c.query("ROLLBACK", request.deadline);
  co_return keep::no;
}

// Fills in the cluster and its leader. True if the connection now holds the survey's claim.
task<bool> sampler::find_cluster(connection& c, server_sample& found, sample_request request) {
  if (!ungrouped_.contains(found.id)) co_await find_group(c, found, request.deadline);
  if (!ungrouped_.contains(found.id)) co_return false;
  if (!front_ends_.contains(found.id)) found.cluster = found.id;
  bool holds = false;
  // A stall has closed the connections that held the earlier claims.
  if (request.in_survey && !has_stalled()) holds = co_await claim(c, found, request.deadline);
  if (front_ends_.empty()) found.leader = found.id;
  co_return holds;
}

// Adds a server that is in no group of writers to ungrouped_.
task<void> sampler::find_group(connection& c, server_sample& found, time_point deadline) {
  std::optional<group_view> group;
  if (c.connected()) group = co_await read_group(c, optional_deadline(loop_, deadline));
  if (!group && c.connected()) {
    ungrouped_.insert(found.id);
    co_return;
  }
  if (!group) {
    found.unproven = "a server did not say whether it belongs to a replication group";
    co_return;
  }
  found.cluster = group->name;
  found.members = group->members;
  found.read_only = group->read_only;
  grouped_.insert(found.id);
  const bool may_be_one_of_several = grouped_.size() > 1 || found.id.empty() || group->name.empty();
  if (!group->missing_right.empty() && may_be_one_of_several) {
    found.unproven =
        fmt::format("the members of a server's group are unknown: {}", group->missing_right);
  }
}

// True if the connection now holds the lock, so that it must stay open until the survey ends.
task<bool> sampler::claim(connection& c, server_sample& found, time_point deadline) {
  answer reply;
  if (c.connected()) {
    reply =
        co_await select_on_writer(c, fmt::format("SELECT GET_LOCK({}, 0)", claim_name_), deadline);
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

}  // namespace lockmark::mysql
