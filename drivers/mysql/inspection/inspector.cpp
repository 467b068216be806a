#include "drivers/mysql/inspection/inspector.hpp"

namespace lockmark::mysql {

variables read_variables(const answer& reply) {
  variables all;
  for (std::size_t i = 0; i < reply.rows(); ++i) {
    const row r = reply.at(i, 2);
    all[std::string{r.text(0)}] = r.cell(1).value_or("");
  }
  return all;
}

// Of several hosts, the writable one is inspected. A single host may be read-only for a moment.
task<reached> inspector::log_in(time_point deadline) {
  if (way_.hosts().size() > 1) return way_.reach(loop_, link_, deadline, settings_);
  return start_session(link_, way_.at(), settings_, deadline);
}

task<answer> inspector::query(std::string sql, time_point deadline) {
  const time_point limit = optional_deadline(loop_, deadline);
  const reached there = co_await try_connect(limit);
  if (!there.failed()) {
    answer reply = co_await link_.query(std::move(sql), limit);
    if (reply.done()) co_return reply;
  }
  co_return sql::unanswered<answer>(doubt::connection_lost);
}

task<variables> inspector::show(std::string sql, time_point deadline) {
  const answer reply = co_await query(std::move(sql), deadline);
  co_return read_variables(reply);
}

}  // namespace lockmark::mysql
