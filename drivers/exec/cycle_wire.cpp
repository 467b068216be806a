#include "drivers/exec/cycle_wire.hpp"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <nlohmann/json.hpp>

#include "drivers/exec/wire.hpp"

namespace lockmark::exec {
namespace {

using event_type = cycle_event::type;

// An adapter may convert its clock through floating-point numbers.
constexpr duration clock_error = std::chrono::microseconds{20};

constexpr std::array<std::string_view, 7> event_names{"start",     "granted",  "failed", "gave up",
                                                      "releasing", "released", "skipped"};

std::string_view name_of(event_type type) {
  return event_names.at(static_cast<std::size_t>(type));
}

bool can_follow(event_type last, event_type next) {
  switch (next) {
    case event_type::start: return last == event_type::released || last == event_type::gave_up;
    case event_type::granted:
    case event_type::failed: return last == event_type::start || last == event_type::failed;
    case event_type::gave_up: return last == event_type::failed;
    case event_type::releasing: return last == event_type::granted;
    case event_type::released: return last == event_type::releasing;
    case event_type::skipped: break;
  }
  return true;
}

std::string json_string(const std::string& text) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::ranges::all_of(text, is_plain)) return '"' + text + '"';
  return nlohmann::json(text).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

}  // namespace

std::string plan_line(std::uint64_t id, const cycle_plan& plan, time_point epoch) {
  auto rows = nlohmann::json::array();
  for (const std::vector<duration>& pauses : plan.retry_pauses) {
    auto& row = rows.emplace_back(nlohmann::json::array());
    for (const duration pause : pauses) row.push_back(pause.count());
  }
  return fmt::format(R"({{"op":"plan","id":{},"epoch_ms":{},"open":{},"lease_ms":{},"grace_ms":{},)"
                     "\"retry_ns\":{}}}\n",
                     id, whole_ms(duration{to_ns(epoch)}), plan.is_open, whole_ms(plan.lease),
                     whole_ms(plan.grace), rows.dump());
}

std::string cycles_line(std::uint64_t id, std::span<const planned_cycle> cycles, cycle_order order,
                        const cycle_format& format) {
  constexpr std::array<std::string_view, 3> orders{"", R"("discard":true,)", R"("hurry":true,)"};
  fmt::memory_buffer line;
  fmt::format_to(std::back_inserter(line), R"({{"op":"cycles","id":{},{}"cycles":[)", id,
                 orders.at(static_cast<std::size_t>(order)));
  for (const planned_cycle& c : cycles) {
    const std::int64_t client = format.is_open ? -1 : std::int64_t{c.client};
    const duration start = format.is_open ? c.due - format.epoch : c.think;
    fmt::format_to(std::back_inserter(line), FMT_COMPILE("{}[{},{},{},{},{},{},{}]"),
                   &c == cycles.data() ? "" : ",", c.id, client, start.count(),
                   json_string(format.name_of(c.key)), c.hold.count(), whole_ms(c.wait), c.shared);
  }
  return fmt::to_string(line) + "]}\n";
}

void cycle_rules::sent(const planned_cycle& cycle, time_point at) {
  unstarted_[cycle.id] = {cycle.client, is_open_ ? std::max(at, cycle.due) : at};
}

std::string cycle_rules::problem_with(const cycle_event& e, time_point read) {
  if (e.at - clock_error > read) {
    return fmt::format("a \"{}\" event is {} ns in the future; times count from \"epoch_ms\"",
                       name_of(e.what), (e.at - read).count());
  }
  if (e.what == event_type::skipped) return take_cycle(e);
  if (e.client >= clients_.size()) {
    return fmt::format("an event has the client {}; expected a number below {}", e.client,
                       clients_.size());
  }
  client_state& client = clients_[e.client];
  if (!can_follow(client.last, e.what)) {
    return fmt::format(R"(client {} reported "{}" after "{}")", e.client, name_of(e.what),
                       name_of(client.last));
  }
  if (e.at < client.at) {
    return fmt::format(R"(the "{}" event of client {} is earlier than its previous event)",
                       name_of(e.what), e.client);
  }
  client = {e.what, e.at};
  return e.what == event_type::start ? take_cycle(e) : std::string{};
}

std::string cycle_rules::take_cycle(const cycle_event& e) {
  const auto found = unstarted_.extract(e.value);
  if (found.empty()) return fmt::format("cycle {} is unknown, or was reported twice", e.value);
  if (e.what == event_type::skipped) return {};
  const unstarted_cycle& cycle = found.mapped();
  if (!is_open_ && cycle.client != e.client) {
    return fmt::format("client {} started cycle {} of client {}", e.client, e.value, cycle.client);
  }
  if (e.at + clock_error >= cycle.earliest) return {};
  return fmt::format("cycle {} started {} ns before it was sent or due", e.value,
                     (cycle.earliest - e.at).count());
}

std::string cycle_rules::problem_with_until(time_point until, time_point asked, time_point read) {
  if (until + clock_error >= asked && until - clock_error <= read) return {};
  return R"("until" is not between the request and its reply; expected nanoseconds since )"
         R"("epoch_ms" on this host's CLOCK_MONOTONIC)";
}

}  // namespace lockmark::exec
