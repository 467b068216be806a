#include "drivers/redis/inspection/server_census.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/redis/protocol/replies.hpp"

namespace lockmark::redis {
namespace {

// The test key expires by itself if its connection is lost.
constexpr int test_key_lifetime_ms = 10'000;
// Behind a balancer, a failed connection may have reached only one of the servers.
constexpr std::size_t failures_until_unreachable = 4;

bool is_count(const reply& r, std::int64_t count) {
  return r.is(reply::kind::integer) && r.number == count;
}

}  // namespace

task<void> server_census::take(std::vector<endpoint> endpoints, unsigned connections,
                               time_point deadline) {
  const time_point since = loop_.now();
  const time_point enough_at = since + (deadline - since) / 2;
  const std::size_t addresses = endpoints.size();
  const std::size_t wanted = std::max<std::size_t>(connections, addresses);
  std::size_t tried = 0;
  std::size_t reached = 0;
  gap_.clear();
  for (; tried < wanted && !endpoints.empty(); ++tried) {
    if (loop_.now() >= (tried < addresses ? deadline : enough_at)) break;
    time_point open_by = std::min(deadline, loop_.now() + inspection_patience);
    if (addresses == 1 && tried == 0) open_by = deadline;
    const visit_result result = co_await visit(endpoints.front(), true, open_by, deadline);
    std::ranges::rotate(endpoints, endpoints.begin() + 1);
    if (result != visit_result::unreachable) {
      ++reached;
    } else if (addresses > 1) {
      endpoints.pop_back();  // clients cannot use this address either
    } else if (reached == 0 && tried + 1 == failures_until_unreachable) {
      break;
    } else {
      gap_ = "some connections failed: " + dial_.failure();
    }
  }
  if (reached == 0) throw no_server(dial_.failure());
  if (gap_.empty() && 2 * tried < wanted) {
    gap_ = fmt::format("there was time to compare only {} of {} connections", tried, wanted);
  }
  co_await drop_departed(since, deadline);
}

task<void> server_census::update(std::vector<endpoint> endpoints, time_point deadline) {
  const time_point since = loop_.now();
  visit_result result = visit_result::unreachable;
  gap_.clear();
  for (std::size_t i = 0; i < endpoints.size() && result == visit_result::unreachable; ++i) {
    const endpoint& next = endpoints[++turn_ % endpoints.size()];
    if (endpoints.size() > 1 && dial_.was_silent(next)) continue;
    const time_point open_by = std::min(deadline, loop_.now() + inspection_patience);
    result = co_await visit(next, false, open_by, deadline);
  }
  if (result == visit_result::unreachable) throw no_server(dial_.failure());
  if (result == visit_result::unknown) {
    co_await take(endpoints, full_sample, deadline);
  } else {
    co_await drop_departed(since, deadline);
  }
}

task<server_census::visit_result> server_census::visit(endpoint to, bool thorough,
                                                       time_point open_by, time_point deadline) {
  found_server fresh;
  fresh.via = co_await dial_.open(to, link::server::redis, open_by);
  if (!fresh.via) co_return visit_result::unreachable;
  const std::string info =
      co_await read_optional(*fresh.via, encode_command("INFO"), has_info_, deadline);
  fresh.id = server_identity::from_info(info);
  for (found_server& known : servers_) {
    if (fresh.id.run_id.empty() || known.id.run_id != fresh.id.run_id) continue;
    const bool may_differ = known.id.is_replica != fresh.id.is_replica || !known.accepts_writes();
    known.via = std::move(fresh.via);  // the newer connection is further from any idle timeout
    known.id = fresh.id;
    note_reached(known);
    if (thorough || may_differ) co_await test_write(known, deadline);
    co_return visit_result::known;
  }
  const bool is_clear = co_await test_write(fresh, deadline);
  if (!is_clear) co_return visit_result::unclear;
  const visit_result result = co_await compare(fresh, thorough, deadline);
  if (result != visit_result::unknown) co_return result;
  co_await name_server(fresh, to, deadline);
  std::erase_if(servers_, [](const found_server& s) { return !s.via->is_open(); });
  note_reached(servers_.emplace_back(std::move(fresh)));
  co_return visit_result::unknown;
}

// Looks for the server of a connection whose run id is new or unknown.
task<server_census::visit_result> server_census::compare(found_server& fresh, bool thorough,
                                                         time_point deadline) {
  for (found_server& known : servers_) {
    const bool is_anonymous = fresh.id.run_id.empty() || known.id.run_id.empty();
    bool is_same = is_anonymous && known.refusal == fresh.refusal;
    if (fresh.accepts_writes()) {
      const sharing result = co_await test_sharing(fresh, known, deadline);
      const bool is_rival = known.via->is_open() && known.accepts_writes();
      if (result == sharing::unclear && is_rival) co_return visit_result::unclear;
      is_same = result == sharing::shared;
    }
    if (!is_same) continue;
    if (!is_anonymous && !thorough && !run_ids_vary_) {
      known.via->close();  // a proxy has moved its open connections to another server
      continue;
    }
    run_ids_vary_ = run_ids_vary_ || !is_anonymous;
    known.via = std::move(fresh.via);
    known.refusal = fresh.refusal;
    note_reached(known);
    co_return visit_result::known;
  }
  co_return visit_result::unknown;
}

// The key is shared if deleting it through `reader` removes it for `writer`. This also tells a
// primary from its writable replica, whichever of them is the writer.
task<server_census::sharing> server_census::test_sharing(found_server& writer, found_server& reader,
                                                         time_point deadline) {
  const std::string set = encode_command("SET", key_, "1", "PX", test_key_lifetime_ms);
  const std::string del = encode_command("DEL", key_);
  const reply written = co_await ask(*writer.via, set, deadline);
  if (!written.is(reply::kind::status)) co_return sharing::unclear;
  const reply deleted = co_await ask(*reader.via, del, deadline);
  const reply remained = co_await ask(*writer.via, del, deadline);
  if (const write_refusal* const refusal = write_refusal_in(deleted)) reader.refusal = refusal;
  if (is_count(deleted, 1) && is_count(remained, 0)) co_return sharing::shared;
  if (deleted.is(reply::kind::integer) && is_count(remained, 1)) {
    const reply control = co_await ask(*writer.via, del, deadline);
    if (is_count(control, 0)) co_return sharing::separate;
  }
  if (reader.via->is_open() && reader.accepts_writes()) {
    gap_ = fmt::format("a test key on {} could not be read back", writer.via->where().name());
  }
  co_return sharing::unclear;
}

// Changes nothing, because the key does not exist. False if the reply allows no conclusion.
task<bool> server_census::test_write(found_server& server, time_point deadline) {
  const reply r =
      co_await ask(*server.via, encode_command("SET", key_, "1", "XX", "PX", 1), deadline);
  const write_refusal* const refusal = write_refusal_in(r);
  if (refusal == nullptr && r.is(reply::kind::error)) {
    gap_ =
        fmt::format("a test write to {} failed: {}", server.via->where().name(), excerpt(r.text));
    co_return false;
  }
  server.refusal = refusal;
  co_return true;
}

// A server that new connections no longer reach still matters while it grants locks to old ones.
task<void> server_census::drop_departed(time_point since, time_point deadline) {
  const std::string gap = gap_;
  for (found_server& server : servers_) {
    if (server.seen < since && loop_.now() < deadline) co_await test_write(server, deadline);
  }
  gap_ = gap;
  std::erase_if(servers_, [since](const found_server& s) {
    const bool is_retired = !s.accepts_writes() && s.misses >= full_sample;
    return s.seen < since && (!s.via->is_open() || is_retired);
  });
}

task<void> server_census::name_server(found_server& fresh, endpoint to, time_point deadline) {
  fresh.name = to_string(to.address);
  if (fresh.id.run_id.empty()) co_return;
  const std::string client = co_await read_optional(*fresh.via, encode_command("CLIENT", "INFO"),
                                                    has_client_info_, deadline);
  fresh.address = local_address_in(client);
  if (to.address.is_unix_socket()) fresh.address = fresh.name;
  bool is_ambiguous = fresh.address.empty();
  for (const found_server& known : servers_) {
    if (known.address != fresh.address || known.id.port != fresh.id.port) continue;
    const auto unseen = std::chrono::ceil<std::chrono::seconds>(loop_.now() - known.seen).count();
    if (!known.via->is_open() && std::cmp_less_equal(fresh.id.uptime_s, unseen)) {
      fresh.name = known.name;  // it has restarted
      co_return;
    }
    is_ambiguous = true;
  }
  fresh.name = fresh.address.empty() ? "the server on port " + fresh.id.port : fresh.address;
  if (is_ambiguous) fresh.name += fmt::format(" (run_id {:.8})", fresh.id.run_id);
}

// Returns the text of the reply, or nothing. A command that is denied is not sent again. Proxies
// deny a command by ignoring it or by closing the connection.
task<std::string> server_census::read_optional(link& l, std::string command, bool& available,
                                               time_point deadline) {
  if (!available) co_return std::string{};
  reply r = co_await ask(l, command, deadline);
  if (r.is(reply::kind::text)) co_return std::move(r.text);
  if (is_denied(r)) available = false;
  if (l.is_open()) co_return std::string{};
  const std::error_code error =
      co_await l.open(std::min(deadline, loop_.now() + inspection_patience));
  if (!error && servers_.empty()) available = false;
  if (error || !available) co_return std::string{};
  // The command has worked before. A failover can break the connection, and would go unreported if
  // the new primary stayed without an identity.
  r = co_await ask(l, std::move(command), deadline);
  if (r.is(reply::kind::text)) co_return std::move(r.text);
  if (!l.is_open()) co_await l.open(std::min(deadline, loop_.now() + inspection_patience));
  co_return std::string{};
}

// Returns a failure of the connection as an error reply.
task<reply> server_census::ask(link& l, std::string command, time_point deadline) {
  reply r;
  std::error_code error = std::make_error_code(std::errc::not_connected);
  const time_point by = std::min(deadline, loop_.now() + inspection_patience);
  if (l.is_open()) error = co_await l.ask(command, r, by);
  if (!error) co_return r;
  r.what = reply::kind::error;
  r.text = "the server " + predicate(error);
  co_return r;
}

void server_census::note_reached(found_server& server) {
  for (found_server& other : servers_) ++other.misses;
  server.misses = 0;
  server.seen = loop_.now();
}

}  // namespace lockmark::redis
