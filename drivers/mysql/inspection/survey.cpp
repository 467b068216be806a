#include "drivers/mysql/inspection/survey.hpp"

#include <fmt/core.h>

#include "drivers/mysql/connection/tables.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/inspector.hpp"

namespace lockmark::mysql {
namespace {

// A balancer that picks one of two servers at random hides the second once in 4,096 surveys.
constexpr unsigned thorough_repeats = 12;
constexpr std::size_t most_servers = 16;

}  // namespace

survey::survey(loop& l, std::string_view prefix)
    : loop_(l), claim_(fmt::format("SELECT GET_LOCK({}, 0)", random_lock_name(prefix))) {}

survey::~survey() {
  for (connection& c : servers_) c.quit();
}

task<reached> survey::explore(const endpoint& address, unsigned repeats, time_point deadline) {
  const time_point stop_at = optional_deadline(loop_, deadline);
  const session_settings settings;
  bool connected = false;
  unsigned misses = 0;
  do {
    connection& c = servers_.emplace_back(loop_, sent_);
    const time_point limit = connected ? optional_deadline(loop_, deadline) : deadline;
    reached there = co_await start_session(c, address, settings, limit);
    if (there.failed()) {
      servers_.pop_back();
      if (!connected) co_return there;
      ++misses;
      continue;
    }
    const bool first = !std::exchange(connected, true);
    const answer claimed = co_await select_on_writer(c, claim_, optional_deadline(loop_, deadline));
    if (claimed.scalar() == "1") {
      misses = 0;
    } else if (first && claimed.scalar() != "0") {
      conclusive_ = false;
      if (!c.connected()) there = co_await start_session(c, address, settings, deadline);
      if (there.failed()) servers_.pop_back();
      co_return there;
    } else {
      c.quit();
      servers_.pop_back();
      ++misses;
    }
  } while (misses < repeats && servers_.size() < most_servers && loop_.now() < stop_at);
  co_return reached{};
}

task<void> survey::explore_all(const std::vector<endpoint>& addresses, time_point deadline) {
  std::string failures;
  auto shares = static_cast<std::int64_t>(addresses.size()) + 1;  // one is left for the caller
  for (const endpoint& address : addresses) {
    const time_point limit = loop_.now() + (deadline - loop_.now()) / shares--;
    const reached there = co_await explore(address, thorough_repeats, limit);
    if (there.failed()) failures += (failures.empty() ? "" : "; ") + there.why;
  }
  if (servers_.empty()) throw no_server(failures);
}

}  // namespace lockmark::mysql
