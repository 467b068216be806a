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
    : loop_(l),
      hosts_(std::move(hosts)),
      claim_id_(advisory_id(run.run, " survey", run.prefix)),
      pool_(l, [this](sample_request request) { return sample_once(std::move(request)); }) {}

std::vector<host_port> sampler::addresses() const {
  std::vector<host_port> all;
  all.reserve(hosts_.size());
  for (const endpoint& where : hosts_) all.push_back({host_to_resolve(where), where.port});
  return all;
}

task<server_sample> sampler::sample(sample_request request) {
  return pool_.sample(std::move(request));
}

task<server_sample> sampler::sample_once(sample_request request) {
  std::list<visit> own;
  visit& here = own.emplace_back(loop_, hosts_[request.host]);
  here.where.address = request.address;
  connection& c = here.link();
  server_sample found;
  const reached there = co_await try_server(c, here.where, request.deadline);
  found.read_only = there.read_only_cause;
  found.may_retry = !there.for_good && !there.full;
  if (there.failed() && !there.read_only) found.failure = there.why;
  const time_point halfway = request.deadline - (request.deadline - loop_.now()) / 2;
  if (c.connected()) co_await identify_server(c, found, halfway);
  if (!c.connected()) co_return found;
  const bool is_identified = !found.id.empty();
  if (!is_identified && hosts_.size() > 1) {
    found.id = found.leader = to_string(host_port{here.where.host, here.where.port});
  }
  if (!request.in_survey) co_return found;
  if (!is_identified) {
    const bool holds = co_await claim(c, found, request.deadline);
    if (holds) holders_.splice(holders_.end(), own);
  } else if (c.is_pooled()) {
    // In statement mode, PgBouncer closes the server connection instead, which has the same effect.
    const answer begun = co_await c.query("BEGIN", request.deadline);
    if (begun.done()) co_await pool_.keep(own);
  }
  co_return found;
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

// The server releases the old claim only when it notices the closed connection.
task<void> sampler::end_survey() {
  holders_.clear();
  claims_.clear();
  claim_id_ = advisory_id(std::to_string(claim_id_), " survey");
  return pool_.end_survey();
}

}  // namespace lockmark::postgres
