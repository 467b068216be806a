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

std::string value_of(const variables& all, std::string_view name) {
  const auto found = all.find(name);
  return found == all.end() ? "" : found->second;
}

std::uint64_t number_of(const variables& all, std::string_view name) {
  return whole_number(value_of(all, name)).value_or(0);
}

// Of several hosts, the writable one is inspected. A single host may be read-only for a moment.
task<reached> inspector::reconnect(time_point deadline) {
  if (!link_.broken()) co_return reached{};
  link_.drop();
  if (way_.hosts().size() > 1) co_return co_await way_.reach(loop_, link_, 0, deadline, settings_);
  co_return co_await start_session(link_, way_.at(0), settings_, deadline);
}

task<void> inspector::connect(time_point deadline) {
  const reached there = co_await reconnect(deadline);
  if (there.failed()) throw no_server(there.why);
}

task<answer> inspector::query(std::string sql, time_point deadline) {
  const time_point limit = optional_deadline(loop_, deadline);
  const reached there = co_await reconnect(limit);
  if (!there.failed()) {
    answer reply = co_await link_.query(std::move(sql), limit);
    if (reply.done()) co_return reply;
  }
  answer failed;
  failed.unknown = doubt::connection_lost;
  co_return failed;
}

task<variables> inspector::show(std::string sql, time_point deadline) {
  const answer reply = co_await query(std::move(sql), deadline);
  co_return read_variables(reply);
}

}  // namespace lockmark::mysql
