#include "drivers/exec/cycles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace lockmark::exec {

exec_cycles::exec_cycles(loop& l, link& adapter, call_failures& failures, std::uint64_t& last_id,
                         std::uint32_t clients, key_namer name_of)
    : loop_(l),
      link_(adapter),
      failures_(failures),
      last_id_(last_id),
      clients_(clients),
      format_{.name_of = std::move(name_of)},
      rules_(clients, false) {}

task<void> exec_cycles::start(cycle_plan plan, time_point limit) {
  format_.is_open = plan.is_open;
  format_.epoch = std::chrono::floor<std::chrono::milliseconds>(loop_.now());
  rules_ = cycle_rules(clients_, plan.is_open);
  std::string line = plan_line(++last_id_, plan, format_.epoch);
  co_await request_report(std::move(line), limit);
}

task<cycle_report> exec_cycles::exchange(std::span<const planned_cycle> cycles, cycle_order order,
                                         time_point limit) {
  const time_point now = loop_.now();
  for (const planned_cycle& cycle : cycles) rules_.sent(cycle, now);
  return request_report(cycles_line(++last_id_, cycles, order, format_), limit);
}

task<cycle_report> exec_cycles::request_report(std::string line, time_point limit) {
  const time_point asked = loop_.now();
  answer said = co_await link_.ask_for_report(last_id_, std::move(line), limit);
  const time_point read = loop_.now();
  cycle_report report{.until = format_.epoch + said.until};
  refuse_if(cycle_rules::problem_with_until(report.until, asked, read));
  report.until = std::min(report.until, read);
  report.events.reserve(said.events.size());
  for (const reported_event& e : said.events) report.events.push_back(checked(e, read));
  failures_.check(read);
  co_return report;
}

cycle_event exec_cycles::checked(const reported_event& reported, time_point read) {
  using type = cycle_event::type;
  cycle_event e{.what = reported.what,
                .client = reported.client,
                .at = format_.epoch + reported.since_epoch,
                .value = reported.value,
                .ending = reported.ending};
  refuse_if(rules_.problem_with(e, read));
  const bool is_release = e.what == type::releasing || e.what == type::released;
  const operation op = is_release ? operation::release : operation::acquire;
  if (e.what == type::start || e.what == type::releasing) {
    failures_.started(op, e.client);
  } else if (e.what != type::gave_up && e.what != type::skipped) {
    e.error = failures_.ended(op, e.client, e.ending, reported.thrown, read);
  }
  return e;
}

void exec_cycles::refuse_if(const std::string& problem) {
  if (problem.empty()) return;
  link_.fail(fmt::format("sent an invalid report of its cycles: {}", problem));
  throw no_server(link_.sentence());
}

}  // namespace lockmark::exec
