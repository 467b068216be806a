#include "drivers/mysql/connection/write_path.hpp"

#include <utility>

namespace lockmark::mysql {

task<answer> query_in_transaction(connection& c, std::string sql, time_point deadline) {
  if (c.in_transaction()) co_return co_await c.query(std::move(sql), deadline);
  answer begun = co_await c.query(start_transaction, deadline);
  if (begun.unknown) co_return begun;
  answer reply = co_await c.query(std::move(sql), deadline);
  if (reply.unknown || !begun.done()) co_return reply;
  answer ended = co_await c.query("ROLLBACK", deadline);
  if (ended.unknown) co_return ended;
  co_return reply;
}

task<answer> select_on_writer(connection& c, std::string select, time_point deadline) {
  return query_in_transaction(c, std::move(select) + " FOR UPDATE", deadline);
}

task<bool> wait_for_group_writes(connection& c, time_point deadline) {
  answer reply = co_await c.query("SET SESSION wsrep_sync_wait=1", deadline);
  if (!reply.done() && !reply.unknown) {
    reply = co_await c.query("SET SESSION group_replication_consistency='BEFORE'", deadline);
  }
  co_return reply.done();
}

}  // namespace lockmark::mysql
