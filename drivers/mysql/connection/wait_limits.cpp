#include "drivers/mysql/connection/wait_limits.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace lockmark::mysql {
namespace {

// MySQL looks for expired row waits only every second or two.
constexpr duration row_wait_overrun = std::chrono::seconds{2};

// A limit of 0 would mean none.
long limit_ms(duration limit) {
  return std::max<long>(1, std::chrono::ceil<std::chrono::milliseconds>(limit).count());
}

}  // namespace

std::chrono::seconds row_wait_limit(duration wait) {
  if (std::chrono::round<std::chrono::milliseconds>(wait).count() <= 0) return {};
  return std::chrono::ceil<std::chrono::seconds>(wait);
}

std::string mysql_time_limit(duration limit) {
  return fmt::format("/*+ MAX_EXECUTION_TIME({}) */ ", limit_ms(limit));
}

std::string limited_select(duration limit, std::string_view rest) {
  const long ms = limit_ms(limit);
  return fmt::format("/*M! SET STATEMENT max_statement_time={}.{:03} FOR */ SELECT {}{}", ms / 1000,
                     ms % 1000, mysql_time_limit(limit), rest);
}

task<answer> limit_row_waits(connection& c, duration wait, time_point reply_by) {
  const std::chrono::seconds limit = row_wait_limit(wait);
  if (c.row_wait_limit == limit) co_return answer{};
  const std::string value =
      limit.count() > 0 ? std::to_string(limit.count())
                        : fmt::format("/*M!100300 0 * */ {}", shortest_mysql_row_wait.count());
  answer reply = co_await c.query("SET SESSION innodb_lock_wait_timeout=" + value, reply_by);
  if (reply.unknown) co_return reply;
  // If a proxy or a compatible server rejects the variable, its own limit applies.
  c.row_wait_limit = limit;
  co_return answer{};
}

task<answer> write_with_row_wait(loop& l, connection& c, std::string sql, call_limits limits) {
  const duration wait = limits.wait_until() - l.now();
  answer limited = co_await limit_row_waits(c, wait, limits.reply_by(l.now()));
  if (!limited.done()) co_return limited;
  const time_point wait_ends =
      l.now() + std::max(row_wait_limit(wait), shortest_mysql_row_wait) + row_wait_overrun;
  co_return co_await c.query(std::move(sql), limits.reply_by(wait_ends));
}

}  // namespace lockmark::mysql
