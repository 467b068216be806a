#include "drivers/postgres/inspection/sampler.hpp"

#include <fmt/core.h>

#include <utility>

#include "drivers/postgres/connection/control_connection.hpp"
#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/tables.hpp"

namespace lockmark::postgres {
namespace {

// The nodes of these databases are all writable and share their tables.
bool is_distributed(std::string_view version) {
  return version.find("CockroachDB") != version.npos || version.find("-YB-") != version.npos;
}

// Leaves the id empty if the server denies one of the functions.
task<void> identify_server(connection& c, server_sample& found, time_point deadline) {
  const std::string sql =
      fmt::format("SELECT {}, host(inet_server_addr()) || ':' || inet_server_port(), version()",
                  identity_expression);
  const answer reply = co_await c.query(on_primary(sql), deadline);
  if (reply.unknown) {
    found.unproven = sentence(c.where(), "identify the server", reply);
    found.may_retry = false;
  }
  if (!reply.done()) co_return;
  const row r = reply.at(0, 3);
  found.id = r.cell(0).value_or("");
  found.name = quotable(r.cell(1).value_or(""));
  if (is_distributed(r.text(2))) {
    found.unproven = "the nodes of a distributed database cannot be compared";
  } else {
    found.cluster = found.leader = found.id;
  }
}

}  // namespace

task<server_sample> sample_connection(connection& c, time_point deadline) {
  server_sample found;
  if (!c.connected()) co_return found;
  const answer reply = co_await c.query(on_primary("SHOW transaction_read_only"), deadline);
  if (reply.done() && reply.at(0, 1).text(0) == "off") co_await identify_server(c, found, deadline);
  co_return found;
}

sampler::sampler(loop& l, std::vector<endpoint> hosts, const names& run)
    : basic_sampler(l, std::move(hosts)), claim_id_(advisory_id(run.run, " survey", run.prefix)) {}

void sampler::change_claim() {
  claim_id_ = advisory_id(std::to_string(claim_id_), " survey");
}

task<sampler::keep> sampler::examine(server_visit& here, server_sample& found,
                                     sample_request request) {
  connection& c = here.link();
  const reached there = co_await try_server(c, here.where, request.deadline);
  found.read_only = there.read_only_cause;
  found.may_retry = !there.for_good && !there.full;
  if (there.failed() && !there.read_only) found.failure = there.why;
  const time_point halfway = request.deadline - (request.deadline - loop_.now()) / 2;
  if (c.connected()) co_await identify_server(c, found, halfway);
  if (!c.connected()) co_return keep::no;
  const bool is_identified = !found.id.empty();
  if (!is_identified && hosts_.size() > 1) {
    found.id = found.leader = to_string(host_port{here.where.host, here.where.port});
  }
  if (!request.in_survey) co_return keep::no;
  if (!is_identified) {
    const bool holds = co_await claim(c, found, request.deadline);
    if (holds) co_return keep::for_claim;
  } else if (c.is_pooled()) {
    // In statement mode, PgBouncer closes the server connection instead, which has the same effect.
    const answer begun = co_await c.query("BEGIN", request.deadline);
    if (begun.done()) co_return keep::for_transaction;
  }
  co_return keep::no;
}

// For a server that does not tell its identity. Behind a pooler, the lock would leak.
task<bool> sampler::claim(connection& c, server_sample& found, time_point deadline) {
  found.unproven =
      "servers cannot be told apart: grant EXECUTE on pg_postmaster_start_time(), "
      "pg_is_in_recovery(), inet_server_addr(), inet_server_port() and version()";
  if (c.is_pooled()) co_return false;
  const answer reply = co_await c.query(
      on_primary(fmt::format("SELECT pg_try_advisory_lock({})", claim_id_)), deadline);
  if (!reply.done()) co_return false;
  const bool holds = reply.at(0, 1).truth(0);
  found.unproven.clear();
  found.cluster = claims_.cluster_of("unnamed", holds);
  co_return holds;
}

}  // namespace lockmark::postgres
