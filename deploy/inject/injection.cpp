#include "deploy/inject/injection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <functional>

#include "deploy/local/roles.hpp"
#include "deploy/local/shell.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/redact.hpp"

namespace lockmark::inject {
namespace {

using namespace std::chrono_literals;
using faults::link_mode;

constexpr duration command_limit = 60s;
constexpr duration holder_within = 5s;
constexpr duration look_again = 500us;
// If holds are too short to hit one within this time, the latest holder gets the signal anyway.
constexpr duration insist_on_hold_for = 1s;

}  // namespace

// By their own thread, since it takes time.
task<void> injection::for_each_server(loop& l, std::function<void(const std::string&)> act) {
  if (servers.empty()) co_return;
  co_await reach_.servers_thread.run(l, [this, &act] { std::ranges::for_each(servers, act); });
}

task<void> injection::signal(loop& l, int number) {
  using faults::participant_signal;
  const auto ending = number == SIGKILL ? participant_signal::kill : participant_signal::pause;
  co_await signal_participants(l, number == SIGCONT ? participant_signal::resume : ending);
  co_await for_each_server(
      l, [this, number](const std::string& server) { reach_.own->kill(server, number); });
}

// The holder may release its key before the signal reaches its machine. The next holder is then
// the target.
task<void> injection::signal_participants(loop& l, faults::participant_signal what) {
  const bool resumes = what == faults::participant_signal::resume;
  const bool wants_holder = !resumes && plan.who == "holder" && plan.on.empty();
  const time_point insist_until = l.now() + insist_on_hold_for;
  time_point first = time_point::max();
  for (std::uint32_t& p : participants) {
    faults::participant_control& all = *reach_.participants;
    if (resumes && !all.lives(p)) continue;
    std::optional<time_point> sent = co_await all.send(l, p, what, wants_holder);
    while (!sent && wants_holder) {
      p = co_await find_holder(l, all);
      sent = co_await all.send(l, p, what, l.now() < insist_until);
    }
    if (sent && !resumes) first = std::min(first, *sent);
  }
  if (first != time_point::max()) began = first;
}

task<void> injection::restart(loop& l, bool keeps_data) {
  return for_each_server(
      l, [this, keeps_data](const std::string& server) { reach_.own->revive(server, keeps_data); });
}

task<void> injection::set_clocks(loop& l, duration ahead) {
  return for_each_server(
      l, [this, ahead](const std::string& server) { reach_.own->jump_clock(server, ahead); });
}

// Replication has no proxies: its servers are told whom to follow.
task<void> injection::set_links(loop& l, link_mode mode, duration by) {
  if (plan.who == "replication") {
    const auto set = mode == link_mode::pass ? local::mend_replication : local::cut_replication;
    co_await reach_.servers_thread.run(l, [this, set] { set(reach_.own->info()); });
  }
  if (!links.empty()) {
    co_await reach_.clients->proxies().set(l, links, mode, by);
  }
  if (!between.empty()) {
    co_await reach_.between->proxies().set(l, between, mode, by);
  }
}

task<void> injection::promote(loop& l) {
  co_await reach_.servers_thread.run(l, [this] {
    const auto done = local::fail_over(reach_.own->info(), reach_.key);
    servers = {done.from.empty() ? done.to : fmt::format("{} replaced by {}", done.from, done.to)};
    began = done.ordered;
  });
}

task<void> injection::shell(loop& l, std::string command) {
  local::ran said;
  co_await reach_.commands_thread.run(
      l, [&said, &command] { said = local::run_shell(command, command_limit); });
  if (said.in_time && said.status == 0) co_return;
  const std::string how = said.in_time ? fmt::format("ended with exit status {}", said.status)
                                       : "did not finish within 60 s";
  std::ranges::replace(said.output, '\n', ' ');
  throw usage_error("the command '{}' {}{}{}", shown_command(command), how,
                    said.output.empty() ? "" : ": ",
                    without_logins(without_echo(said.output, command)));
}

task<std::uint32_t> find_holder(loop& l, faults::participant_control& all) {
  const time_point deadline = l.now() + holder_within;
  while (l.now() < deadline) {
    co_await all.refresh(l);
    for (std::uint32_t p = 0; p < all.count(); ++p) {
      if (all.lives(p) && all.holding(p) > 0) co_return p;
    }
    co_await l.sleep_for(look_again);
  }
  throw no_server("no holder was found, because no client held a lock within 5 s");
}

}  // namespace lockmark::inject
