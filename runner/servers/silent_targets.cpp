#include "runner/servers/silent_targets.hpp"

#include "harness/api/driver.hpp"

namespace lockmark::cli {
namespace {

constexpr duration shortest_connect_timeout = std::chrono::seconds{2};
constexpr int timeouts_until_silent = 2;

std::string connecting_client(const config::job& job) {
  std::string client = job.lock.starts_with("exec/") ? job.lock : "";
  for (const char* const option : {"client", "command", "version"}) {
    const auto found = job.options.find(option);
    if (found != job.options.end()) client += " " + found->second;
  }
  return client;
}

}  // namespace

void silent_targets::check(const std::string& target, const config::job& job) const {
  const auto found = by_target_and_client_.find({target, connecting_client(job)});
  if (found == by_target_and_client_.end()) return;
  const history& past = found->second;
  if (!past.was_reached && past.timeouts >= timeouts_until_silent) throw no_server(past.error);
}

void silent_targets::note_reached(const std::string& target, const config::job& job) {
  by_target_and_client_[{target, connecting_client(job)}].was_reached = true;
}

void silent_targets::note_failure(const std::string& target, const config::job& job,
                                  const std::string& error, duration waited) {
  history& past = by_target_and_client_[{target, connecting_client(job)}];
  if (std::exchange(past.error, error) != error) past.timeouts = 0;
  past.timeouts = waited >= shortest_connect_timeout ? past.timeouts + 1 : 0;
}

}  // namespace lockmark::cli
