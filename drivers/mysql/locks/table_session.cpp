#include "drivers/mysql/locks/table_session.hpp"

namespace lockmark::mysql {

task<reached> connector::connect(loop& l, connection& link, time_point deadline,
                                 sql::login_kind kind) const {
  reached login = co_await route_.reach(l, link, deadline, settings_, instance_, kind);
  if (login.failed() || killer_ == nullptr) co_return login;
  co_await killer_->tag(link, deadline);
  // A proxy may reject the tag by closing the connection.
  if (!link.connected()) {
    login = co_await route_.reach(l, link, deadline, settings_, instance_, kind);
  }
  co_return login;
}

refusal table_session::unavailable(std::string_view cause) const {
  pool_.report(cause);
  return refusal::unavailable;
}

doubt table_session::in_doubt(const answer& failed) const {
  pool_.report(cause_of(failed));
  return failed.unknown.value_or(doubt::connection_lost);
}

outcome<nothing> table_session::judge_error(const connection& c, const answer& failed,
                                            std::string_view doing) const {
  if (failed.unknown) return in_doubt(failed);
  if (failed.error == error_number::duplicate_key) return nothing{};
  if (is_permanent(failed.error)) throw no_server(sentence(c.where(), doing, failed));
  if (is_conflict(failed)) {
    pool_.report_conflict(cause_of(failed));
    return refusal::busy;
  }
  if (failed.error == error_number::error_during_commit) return in_doubt(failed);
  return unavailable(cause_of(failed));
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
  if (failed.error == error_number::lock_wait_timeout) return refusal::deadline;
  if (connector::needs_reconnect(failed)) c.drop();
  const outcome<nothing> end = judge_error(c, failed, "update the stock");
  if (end.done()) return unavailable(cause_of(failed));
  return end.refused(refusal::busy) ? refusal::conflict : end;
}

}  // namespace lockmark::mysql
