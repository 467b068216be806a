#include "drivers/postgres/locks/lock_session.hpp"

#include <fmt/core.h>

namespace lockmark::postgres {

task<reached> connector::connect(loop& l, connection& link, time_point deadline,
                                 sql::login_kind kind) const {
  reached login = co_await route_.reach(l, link, deadline, kind);
  if (login.failed()) co_return login;
  const answer reply = co_await greet(link, setup_, deadline);
  if (reply.done()) co_return login;
  login.why = sentence(link.where(), "begin a session", reply);
  if (reply.sqlstate == "42P01") {
    login.why += "; the run's table was dropped, or this address leads to several servers";
  } else if (reply.sqlstate == "42P05") {
    login.why +=
        "; a pooler reuses sessions without resetting them. In Pgpool-II, add DISCARD ALL to "
        "reset_query_list";
  }
  login.for_good = is_permanent(reply.sqlstate);
  link.drop();
  co_return login;
}

step connector::select_one() {
  static const statement query{"", "SELECT 1"};
  return execution(query);
}

std::string connector::explain_lost_hold(connection& link) {
  const std::string error = link.drop_broken();
  return fmt::format("{}: the connection of a lock holder was closed{}{}", link.where().shown(),
                     error.empty() ? "" : ": ", error);
}

const statement* lock_session::prepared(std::string_view name) const {
  const std::vector<statement>& all = pool_.connector().prepared();
  const auto found = std::ranges::find(all, name, &statement::name);
  return found == all.end() ? nullptr : &*found;
}

outcome<nothing> lock_session::judge_error(const connection& c, const answer& failed,
                                           std::string_view doing) const {
  const std::string why = sentence(c.where(), doing, failed);
  pool_.report(why);
  if (failed.unknown) return *failed.unknown;
  if (is_permanent(failed.sqlstate)) throw no_server(why);
  if (is_conflict(failed.sqlstate)) return refusal::busy;
  if (is_doubtful(failed.sqlstate)) return doubt::connection_lost;
  return refusal::unavailable;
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
  pool_.report_conflict(cause_of(failed));
  return true;
}

outcome<nothing> lock_session::failed_write(connection& c, const answer& failed) const {
  c.wait_limit_ms = 0;  // rolled back with the statement
  if (!failed.unknown && failed.sqlstate == state::query_canceled) return refusal::deadline;
  if (report_conflict(failed)) return refusal::conflict;
  if (connector::needs_reconnect(failed)) c.drop();
  return judge_error(c, failed, "update the stock");
}

}  // namespace lockmark::postgres
