#include "drivers/postgres/locks/lock_session.hpp"

#include <fmt/core.h>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/tables.hpp"

namespace lockmark::postgres {

lock_session::lock_session(const opening& o)
    : loop_(o.l), pool_(o.l, connector{o.way, o.hello}, o.who), names_(o.who.clients) {
  for (std::uint32_t client = 0; client < o.who.clients; ++client) {
    owners_.push_back(owner_name(o.who.id, client));
  }
  if (o.who.work != work_pool::other) return;
  instance for_work = o.who;
  for_work.on_login = nullptr;
  work_pool_.emplace(o.l, connector{o.way, o.hello}, for_work);
}

task<void> lock_session::connect(time_point deadline) {
  co_await pool_.fill(deadline);
  if (work_pool_) co_await work_pool_->fill(deadline);
}

task<outcome<nothing>> lock_session::work(request r) {
  static const statement query{"", "SELECT 1"};
  const outcome<answer> end = co_await ask(work_pool_ ? *work_pool_ : pool_, r, execution(query),
                                           "run a query inside the lock");
  if (!end.done()) co_return end.without_value<nothing>();
  co_return nothing{};
}

std::string lock_session::server() const {
  const endpoint& at = pool_.connector().current_server();
  return to_string(host_port{at.host, at.port});
}

traffic lock_session::sent() const {
  traffic all = pool_.sent();
  if (work_pool_) all += work_pool_->sent();
  return all;
}

task<void> lock_session::close() {
  pool_.quit();
  if (work_pool_) work_pool_->quit();
  co_return;
}

task<outcome<answer>> lock_session::ask(sql::pool<connector>& from, request r, step s,
                                        std::string_view doing) {
  connection* c = from.at_hand(r.client);
  if (c == nullptr) {
    const outcome<connection*> lent = co_await from.borrow(r.client, r);
    if (!lent.done()) co_return lent.without_value<answer>();
    c = lent.value();
  }
  c->send(s);
  co_await c->ended(reply_by(r));
  answer a = c->answered();
  if (is_for_another_server(a.sqlstate) || is_of_a_spoilt_session(a.sqlstate)) c->drop();
  from.give_back(r.client, *c);
  if (a.done()) co_return outcome<answer>{std::move(a)};
  pool_.report(sentence(c->where(), doing, a));
  if (a.unknown) co_return *a.unknown;
  if (is_permanent(a.sqlstate)) throw no_server(sentence(c->where(), doing, a));
  if (is_conflict(a.sqlstate)) co_return refusal::busy;
  if (is_doubtful(a.sqlstate)) co_return doubt::connection_lost;
  co_return refusal::unavailable;
}

task<outcome<answer>> lock_session::insist(request r, step s, std::string_view doing) {
  while (true) {
    outcome<answer> end = co_await ask(r, s, doing);
    if (!end.refused(refusal::busy) || loop_.now() >= r.answer_by()) co_return end;
    r = r.follow_up();
  }
}

task<outcome<nothing>> lock_session::change(request r, step s, std::string_view doing,
                                            refusal none) {
  const outcome<answer> end = co_await insist(r, s, doing);
  if (end.refused(refusal::busy)) co_return refusal::unavailable;
  if (!end.done()) co_return end.without_value<nothing>();
  if (end.value().affected() == 0) co_return none;
  co_return nothing{};
}

std::int64_t lock_session::timeout_ms(const request& r) const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(r.deadline - loop_.now());
  return std::clamp<std::int64_t>(left.count(), 1, INT32_MAX);
}

// The timeout is set in the same round trip, unless it is right already.
void lock_session::send_limited(connection& c, const request& r, const step& main,
                                const statement* begin, std::string_view timeout,
                                const statement* then) const {
  const std::int64_t needed = timeout_ms(r);
  const bool is_set = c.wait_limit_ms >= needed && c.wait_limit_ms <= needed + late_end.count();
  if (timeout.empty() || is_set) {
    const bool is_alone = begin == nullptr && then == nullptr;
    return is_alone ? c.send(main) : c.send({step{begin}, main, step{then}});
  }
  const statement set_limit{"", set_statement(c, timeout, std::to_string(needed))};
  c.wait_limit_ms = c.is_pooled() ? 0 : needed;  // behind a pooler, it ends with the transaction
  c.send({step{begin}, execution(set_limit), main, step{then}});
}

void lock_session::send_limited_locally(connection& c, const request& r, const step& main,
                                        const statement* begin, std::string_view timeout) const {
  const statement set_limit{"", fmt::format("SET LOCAL {} = {}", timeout, timeout_ms(r))};
  const statement lift_limit{"", fmt::format("SET LOCAL {} = 0", timeout)};
  c.send({step{begin}, execution(set_limit), main, execution(lift_limit)});
}

bool lock_session::report_conflict(const answer& failed) const {
  if (failed.unknown || !is_conflict(failed.sqlstate)) return false;
  pool_.report_conflict(fmt::format("error {}: {}", failed.sqlstate, failed.text));
  return true;
}

outcome<nothing> lock_session::failed_write(connection& c, const answer& failed) const {
  c.wait_limit_ms = 0;  // rolled back with the statement
  if (!failed.unknown && failed.sqlstate == state::query_canceled) return refusal::deadline;
  if (report_conflict(failed)) return refusal::conflict;
  const std::string why = sentence(c.where(), "update the stock", failed);
  pool_.report(why);
  if (failed.unknown) return *failed.unknown;
  if (is_permanent(failed.sqlstate)) throw no_server(why);
  if (is_for_another_server(failed.sqlstate) || is_of_a_spoilt_session(failed.sqlstate)) c.drop();
  if (is_doubtful(failed.sqlstate)) return doubt::connection_lost;
  return refusal::unavailable;
}

}  // namespace lockmark::postgres
