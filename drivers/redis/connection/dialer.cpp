#include "drivers/redis/connection/dialer.hpp"

#include <algorithm>

#include "harness/base/async/resolver.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::redis {

task<std::vector<endpoint>> dialer::endpoints_of(std::vector<host_port> names,
                                                 time_point deadline) {
  std::vector<endpoint> all;
  for (const host_port& name : names) {
    const time_point by =
        names.size() == 1 ? deadline : std::min(deadline, loop_.now() + inspection_patience);
    resolved_host found = co_await resolve_host(loop_, name.host, by);
    if (found.error) failure_ = sentence(where_, found.error);
    if (found.addresses.size() == 1) found.addresses.front() = name.host;
    std::ranges::sort(found.addresses);
    for (const std::string& address : found.addresses) all.push_back({name, {address, name.port}});
  }
  co_return all;
}

task<std::unique_ptr<link>> dialer::open(endpoint to, link::server what, time_point deadline) {
  auto opened = std::make_unique<link>(loop_, login_for(to), uncounted_, what);
  opened->aim_at(to.address);
  try {
    const std::error_code error = co_await opened->open(deadline);
    silent_until_.erase(to.address);
    if (!error) co_return opened;
    failure_ = sentence(where_, error);
    if (error == std::errc::timed_out) {
      silent_until_[to.address] = loop_.now() + std::chrono::seconds{10};
    }
  } catch (const no_server& refused) {
    failure_ = refused.what();
  }
  co_return nullptr;
}

bool dialer::was_silent(const endpoint& e) const {
  const auto found = silent_until_.find(e.address);
  return found != silent_until_.end() && loop_.now() < found->second;
}

const target& dialer::login_for(const endpoint& e) {
  if (!where_.secure || e.address == e.name || !where_.tls.server_name.empty()) return where_;
  const std::string name = config::certificate_name(where_, e.name);
  if (const auto found = by_name_.find(name); found != by_name_.end()) return found->second;
  tls_settings settings = where_.secure->settings();
  settings.server_name = name;
  target named = where_;
  try {
    named.secure = std::make_shared<tls_context>(settings);
  } catch (const std::runtime_error& unreadable) {
    throw no_server(unreadable.what());
  }
  return by_name_.emplace(name, std::move(named)).first->second;
}

}  // namespace lockmark::redis
