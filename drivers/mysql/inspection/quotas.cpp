#include "drivers/mysql/inspection/quotas.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/base/quota_baseline.hpp"

namespace lockmark::mysql {
namespace {

std::uint64_t quota_usage(const hourly_quota& quota, const variables& status) {
  if (quota.name == queries_per_hour) return number_of(status, "Questions");
  if (quota.name == connections_per_hour) return number_of(status, "Connections");
  return number_of(status, "Com_insert") + number_of(status, "Com_update") +
         number_of(status, "Com_delete");
}

}  // namespace

// The reply contains the password hash, so no error may quote it.
task<std::optional<hourly_quotas>> read_quotas(inspector& server, time_point deadline) {
  const answer reply = co_await server.query("SHOW CREATE USER CURRENT_USER()", deadline);
  const std::string_view account = reply.scalar();
  if (account.empty()) co_return std::nullopt;
  hourly_quotas all;
  for (const std::string_view name : {queries_per_hour, updates_per_hour, connections_per_hour}) {
    const std::string clause = fmt::format(" {} ", name);
    const std::size_t at = account.find(clause);
    if (at == account.npos) continue;
    const std::string_view rest = account.substr(at + clause.size());
    const std::uint64_t limit = whole_number(rest.substr(0, rest.find(' '))).value_or(0);
    if (limit > 0) all.push_back({name, limit});
  }
  co_return all;
}

task<quota_status> quota_watch::check(inspector& server, time_point deadline) {
  if (!started_) {
    co_await server.connect(deadline);
    const std::optional<hourly_quotas> found = co_await read_quotas(server, deadline);
    if (found) quotas_ = *found;
    started_ = true;
  }
  quota_status result;
  if (quotas_.empty()) co_return result;
  result.recheck_after = std::chrono::milliseconds{100};
  const variables status = co_await server.show(
      "SHOW GLOBAL STATUS WHERE Variable_name IN "
      "('Questions','Connections','Com_insert','Com_update','Com_delete')",
      deadline);
  if (status.empty()) co_return result;
  for (const hourly_quota& quota : quotas_) {
    const std::uint64_t now = quota_usage(quota, status);
    const std::string name = fmt::format("{} of {}", quota.name, server.link().where().shown());
    const std::int64_t first = quota_baseline(name, static_cast<std::int64_t>(now));
    const std::uint64_t used = now - std::min(now, static_cast<std::uint64_t>(first));
    if (used < quota.budget()) continue;
    result.stop_reason = fmt::format(
        "the command may have used {} of the account's quota ({} {}): shorten the run, use fewer "
        "keys, or use an account without this limit",
        used, quota.name, quota.limit);
  }
  co_return result;
}

}  // namespace lockmark::mysql
