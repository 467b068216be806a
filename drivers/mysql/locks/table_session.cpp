#include "drivers/mysql/locks/table_session.hpp"

#include "drivers/mysql/connection/errors.hpp"

namespace lockmark::mysql {

table_session::table_session(const opening& o)
    : loop_(o.l),
      rows_(o.rows),
      id_(o.who.id),
      pool_(o.l, connector{o.way, o.who, settings_for(o.rows)}, o.who) {
  if (o.who.work != work_pool::other) return;
  instance for_work = o.who;
  for_work.on_login = nullptr;
  work_pool_.emplace(o.l, connector{o.way, o.who}, for_work);
}

task<void> table_session::connect(time_point deadline) {
  co_await pool_.fill(deadline);
  if (work_pool_) co_await work_pool_->fill(deadline);
}

task<outcome<nothing>> table_session::work(request r) {
  const outcome<answer> end =
      co_await ask(work_pool_ ? *work_pool_ : pool_, r, "SELECT 1", "run a query inside the lock");
  if (!end.done()) co_return end.without_value<nothing>();
  co_return nothing{};
}

std::string table_session::server() const {
  const endpoint& at = pool_.connector().current_server();
  return to_string(host_port{at.host, at.port});
}

traffic table_session::sent() const {
  traffic all = pool_.sent();
  if (work_pool_) all += work_pool_->sent();
  return all;
}

task<void> table_session::close() {
  pool_.quit();
  if (work_pool_) work_pool_->quit();
  co_return;
}

refusal table_session::unavailable(std::string_view cause) const {
  pool_.report(cause);
  return refusal::unavailable;
}

doubt table_session::in_doubt(const answer& failed) const {
  pool_.report(cause_of(failed));
  return failed.unknown.value_or(doubt::connection_lost);
}

task<outcome<answer>> table_session::ask(sql::pool<connector>& from, request r, std::string sql,
                                         std::string_view doing) {
  const outcome<connection*> lent = co_await from.borrow(r.client, r);
  if (!lent.done()) co_return lent.without_value<answer>();
  connection& c = *lent.value();
  answer a = co_await c.query(std::move(sql), reply_by(r));
  if (is_for_another_server(a.error)) c.drop();
  from.give_back(r.client, c);
  if (a.unknown) co_return in_doubt(a);
  if (a.done() || a.error == error_number::duplicate_key) co_return a;
  if (is_permanent(a.error)) throw no_server(sentence(c.where(), doing, a));
  if (is_conflict(a)) {
    pool_.report_conflict(cause_of(a));
    co_return refusal::busy;
  }
  if (a.error == error_number::error_during_commit) co_return in_doubt(a);
  co_return unavailable(cause_of(a));
}

task<outcome<nothing>> table_session::change(request r, std::string sql, std::string_view doing,
                                             refusal none, refusal busy) {
  const outcome<answer> end = co_await ask(r, std::move(sql), doing);
  if (end.refused(refusal::busy)) {
    if (busy == refusal::unavailable)
      pool_.report(
          "the transaction was rolled back after a write conflict, deadlock or lock timeout");
    co_return busy;
  }
  if (!end.done()) co_return end.without_value<nothing>();
  if (end.value().affected == 0) co_return none;
  co_return nothing{};
}

outcome<nothing> table_session::failed_write(connection& c, const answer& failed) const {
  if (failed.unknown) return in_doubt(failed);
  if (failed.error == error_number::lock_wait_timeout) return refusal::deadline;
  if (is_conflict(failed)) {
    pool_.report_conflict(cause_of(failed));
    return refusal::conflict;
  }
  if (is_permanent(failed.error)) throw no_server(sentence(c.where(), "update the stock", failed));
  if (is_for_another_server(failed.error)) c.drop();
  if (failed.error == error_number::error_during_commit) return in_doubt(failed);
  return unavailable(cause_of(failed));
}

}  // namespace lockmark::mysql
