#include "drivers/mysql/pool.hpp"

#include <algorithm>

#include "drivers/mysql/errors.hpp"
#include "harness/async/lanes.hpp"

namespace lockmark::mysql {

pool::pool(loop& l, route& way, session_settings settings, const instance& who)
    : loop_(l), way_(way), who_(who), settings_(settings), places_(who.clients) {}

task<void> pool::fill(time_point deadline) {
  std::function<task<void>(std::size_t)> one = [this, deadline](std::size_t client) {
    return log_in(static_cast<std::uint32_t>(client), deadline);
  };
  co_await in_lanes(loop_, places_.size(), who_.logins, std::move(one));
  who_.on_login = nullptr;
}

task<void> pool::log_in(std::uint32_t client, time_point deadline) {
  const time_point by = std::min(deadline, loop_.now() + who_.login_within);
  const reached there = co_await make_ready(idle_place(client), by);
  if (there.failed()) throw no_server(there.why);
  if (who_.on_login) who_.on_login();
}

pool::place& pool::idle_place(std::uint32_t client) {
  auto& own = places_[client];
  const auto idle = std::ranges::find_if(own, [](const auto& p) { return !p->lent; });
  if (idle != own.end()) return **idle;
  own.push_back(std::make_unique<place>());
  own.back()->link = std::make_unique<connection>(loop_, sent_);
  return *own.back();
}

task<reached> pool::make_ready(place& p, time_point deadline) {
  if (!p.link->broken() && way_.leads_to(p.link->where(), who_.number)) co_return reached{};
  p.link->drop();
  if (!p.failure.empty() && loop_.now() < p.retry_at) {
    co_await loop_.sleep_until(std::min(p.retry_at, deadline));
    if (loop_.now() >= deadline) co_return reached{.why = p.failure};
  }
  if (p.was_connected) ++sent_.reconnects;
  reached there = co_await connect(*p.link, deadline);
  p.failure = there.why;
  if (there.failed()) {
    p.retry_at = loop_.now() + p.delay.next();
  } else {
    p.was_connected = true;
    p.delay.reset();
  }
  co_return there;
}

task<reached> pool::connect(connection& c, time_point deadline) {
  reached there = co_await way_.reach(loop_, c, who_.number, deadline, settings_);
  if (there.failed() || killer_ == nullptr) co_return there;
  co_await killer_->tag(c, deadline);
  if (!c.connected()) there = co_await way_.reach(loop_, c, who_.number, deadline, settings_);
  co_return there;
}

task<outcome<connection*>> pool::borrow(std::uint32_t client, time_point deadline) {
  place& p = idle_place(client);
  p.lent = true;
  const reached there = co_await make_ready(p, deadline);
  if (!there.failed()) co_return p.link.get();
  p.lent = false;
  if (there.for_good) throw no_server(there.why);
  report(there.why);
  co_return refusal::unavailable;
}

void pool::give_back(std::uint32_t client, connection& c) {
  const auto taken = [&](const auto& p) { return p->link.get() == &c; };
  (*std::ranges::find_if(places_[client], taken))->lent = false;
}

void pool::quit() {
  for (auto& own : places_) {
    for (auto& p : own) p->link->quit();
  }
}

}  // namespace lockmark::mysql
