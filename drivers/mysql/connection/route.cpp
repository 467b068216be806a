#include "drivers/mysql/connection/route.hpp"

#include <fmt/core.h>

#include <random>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/write_path.hpp"

namespace lockmark::mysql {
namespace {

// One committed write that leaves no trace: what the whole group has to put in order. It conflicts
// with nobody, while a statement that defines data stops every node, and many of those at once can
// stop the group for good.
task<answer> write_in_order(connection& c, const std::string& table, time_point deadline) {
  answer last;
  for (const std::string& sql : passing_row(table)) {
    last = co_await c.query(sql, deadline);
    if (!last.done()) break;
  }
  if (!last.done() && !last.unknown) last = co_await c.query("ROLLBACK", deadline);
  co_return last;
}

// Until the node has applied what the group had ordered before this. A change whose client's node
// has died may still be on its way: the others hold it back until they are sure of that death, and
// whoever asked them meanwhile would be told that it never happened.
//
// A read that waits (wsrep_sync_wait) comes after what this node has received, and a dead node's
// change may be elsewhere. A write comes after it. Only who has moved here writes, because that
// takes as long as a commit; where the table is missing or may not be written to, the read is all.
task<answer> catch_up(connection& c, const std::string& table, time_point deadline) {
  answer last;
  if (!table.empty()) last = co_await write_in_order(c, table, deadline);
  if (last.unknown) co_return last;
  last = co_await c.query("SELECT @@session.wsrep_sync_wait", deadline);
  if (!last.done()) co_return last;
  const std::uint64_t configured = last.at(0, 1).number(0);
  std::vector<std::string> statements{"SELECT 1"};
  if (constexpr std::uint64_t before_reads = 1; (configured & before_reads) == 0) {
    statements = {"SET SESSION wsrep_sync_wait=1", "SELECT 1",
                  fmt::format("SET SESSION wsrep_sync_wait={}", configured)};
  }
  for (const std::string& sql : statements) {
    last = co_await c.query(sql, deadline);
    if (!last.done()) break;
  }
  if (last.done() && c.in_transaction()) last = co_await c.query("COMMIT", deadline);
  co_return last;
}

// A server may accept a login with an expired password, and then refuse every statement.
reached unusable(const endpoint& where, std::string_view doing, const answer& a) {
  constexpr unsigned must_change_password = 1820;
  return {.why = a.error == must_change_password ? sentence(where, {a.error, a.text})
                                                 : sentence(where, doing, a),
          .for_good = is_permanent(a.error)};
}

}  // namespace

std::vector<std::string> passing_row(const std::string& table) {
  std::random_device entropy;
  const std::string name = fmt::format("'lockmark-fence-{:08x}{:08x}'", entropy(), entropy());
  return {start_transaction, fmt::format("INSERT IGNORE INTO {} (name) VALUES ({})", table, name),
          fmt::format("DELETE FROM {} WHERE name={}", table, name), "COMMIT"};
}

bool is_read_only(std::string_view value) {
  return value != "0" && value != "OFF";
}

// An Aurora reader has only innodb_read_only, and a compatible server may lack that variable.
// A read-only server may be a replica that gets only the reads, so the writer has the last word.
task<answer> ask_read_only(connection& c, time_point deadline) {
  answer reply = co_await c.query("SELECT @@global.read_only, @@global.innodb_read_only", deadline);
  if (!reply.done() && !reply.unknown) {
    reply = co_await c.query("SELECT @@global.read_only", deadline);
  }
  if (!reply.done() || read_only_reason(reply).empty()) co_return reply;
  answer of_writer = co_await select_on_writer(c, reply.statement, deadline);
  if (of_writer.done() || of_writer.unknown) co_return of_writer;
  co_return reply;
}

std::string read_only_reason(const answer& reply) {
  const row values = reply.at(0);
  if (is_read_only(values.text(0))) return "read_only is on";
  return values.cells() > 1 && is_read_only(values.text(1)) ? "innodb_read_only is on" : "";
}

task<reached> route::reach(loop& l, connection& c, time_point deadline, session_settings settings,
                           std::uint32_t instance, sql::login_kind kind) {
  return try_hosts(l, instance, kind, deadline,
                   [this, &c, settings](const endpoint& where, bool has_moved, time_point by) {
                     return try_one(c, where, has_moved, settings, by);
                   });
}

task<reached> start_session(connection& c, const endpoint& where, session_settings settings,
                            time_point deadline) {
  const connect_failure failure = co_await c.connect(where, deadline);
  if (failure.error != 0) {
    co_return reached{.why = sentence(where, failure), .for_good = is_permanent(failure)};
  }
  const answer reply = co_await configure(c, settings, deadline);
  if (reply.done()) co_return reached{};
  c.drop();
  co_return unusable(where, "begin a session", reply);
}

// A Galera node executes SHOW even if it is not ready. If SHOW is denied, catch_up() finds out.
task<reached> route::try_one(connection& c, const endpoint& where, bool has_moved,
                             session_settings settings, time_point deadline) {
  reached unfit = co_await start_session(c, where, settings, deadline);
  if (unfit.failed()) co_return unfit;
  if (galera_) {
    const answer ready = co_await c.query("SHOW STATUS LIKE 'wsrep_ready'", deadline);
    if (ready.unknown) {
      unfit = unusable(where, "check whether the server is writable", ready);
    } else if (ready.done() && (ready.empty() || ready.at(0, 2).cell(1) != "ON")) {
      unfit.why = fmt::format(
          "{}: the server is not a Galera node, or is not ready (wsrep_ready is not ON)",
          where.shown());
    }
  }
  if (!unfit.failed()) {
    const answer mode = co_await ask_read_only(c, deadline);
    if (!mode.done()) {
      unfit = unusable(where, "check whether the server is writable", mode);
    } else if (const std::string reason = read_only_reason(mode); !reason.empty()) {
      unfit.why = fmt::format("{}: the server is read-only ({})", where.shown(), reason);
      unfit.read_only = true;
    }
  }
  if (galera_ && !unfit.failed()) {
    const std::string written = has_moved ? table_ : "";
    const answer caught_up = co_await catch_up(c, written, deadline);
    if (!caught_up.done())
      unfit.why = sentence(where, "wait for the node to catch up with the cluster", caught_up);
  }
  if (unfit.failed()) c.quit();
  co_return unfit;
}

task<void> reach_when_writable(loop& l, connection& c, route& r, time_point deadline) {
  return sql::connect_patiently(l, deadline,
                                [&l, &c, &r, deadline] { return r.reach(l, c, deadline); });
}

}  // namespace lockmark::mysql
