// Parses a lock client's lines. Anything in a line may be wrong, and is reported.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/exec/wire.hpp"
#include "harness/base/json_depth.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::exec {
namespace {

using json = nlohmann::json;

// The protocol nests no deeper; without a limit a short line could be a large value.
constexpr int deepest_value = 3;
constexpr std::size_t line_shown = 200;
constexpr std::size_t value_shown = 60;
constexpr std::int64_t longest_valid_ms = 100LL * 365 * 24 * 3600 * 1000;  // a hundred years
constexpr auto longest_ns = static_cast<std::uint64_t>(longest_valid_ms) * 1'000'000;
constexpr std::size_t values_per_event = 4;
// Stamps pass through languages whose numbers are doubles.
constexpr duration stamp_error = std::chrono::microseconds{1};

struct wrong_line {
  std::string why;
};

// Lists and objects only by their kind: dumping a value recurses as deep as the value.
std::string shown(const json& value) {
  if (value.is_structured()) return value.is_array() ? "an array" : "an object";
  std::string text = value.dump(-1, ' ', true, json::error_handler_t::replace);
  if (text.size() > value_shown) text = text.substr(0, value_shown) + "...";
  return text;
}

[[noreturn]] void refuse(const char* name, const json& value, std::string_view expected) {
  throw wrong_line{fmt::format("\"{}\" is {}; expected {}", name, shown(value), expected)};
}

const json& member(const json& j, const char* name, std::string_view expected) {
  const auto found = j.find(name);
  if (found != j.end()) return *found;
  throw wrong_line{fmt::format("\"{}\" is missing; expected {}", name, expected)};
}

std::uint64_t count_of(const json& j, const char* name) {
  constexpr std::string_view expected = "a non-negative integer";
  const json& value = member(j, name, expected);
  if (!value.is_number_unsigned()) refuse(name, value, expected);
  return value.get<std::uint64_t>();
}

std::string text_of(const json& j, const char* name, std::string_view expected) {
  const json& value = member(j, name, expected);
  if (!value.is_string()) refuse(name, value, expected);
  return value.get<std::string>();
}

bool flag_of(const json& j, const char* name) {
  const json& value = j.at(name);
  if (!value.is_boolean()) refuse(name, value, "true or false");
  return value.get<bool>();
}

// A refusal is a promise: an unknown one is not accepted as such.
outcome<grant> refusal_of(const json& j) {
  constexpr std::string_view expected = "busy, deadline, not_owner, unavailable or cancelled";
  const std::string why = text_of(j, "why", expected);
  if (why == "busy") return refusal::busy;
  if (why == "deadline" || why == "cancelled") return refusal::deadline;
  if (why == "not_owner") return refusal::not_owner;
  if (why == "unavailable") return refusal::unavailable;
  refuse("why", j.at("why"), expected);
}

outcome<grant> ending_of(const json& j) {
  constexpr std::string_view expected = "granted, refused or doubt";
  const std::string how = text_of(j, "outcome", expected);
  if (how == "granted") return grant{.token = j.contains("token") ? count_of(j, "token") : 0};
  if (how == "refused") return refusal_of(j);
  if (how != "doubt") refuse("outcome", j.at("outcome"), expected);
  const std::string why = text_of(j, "why", "lost or deadline");
  if (why != "lost" && why != "deadline") refuse("why", j.at("why"), "lost or deadline");
  return why == "lost" ? doubt::connection_lost : doubt::deadline;
}

std::optional<std::chrono::milliseconds> valid_of(const json& j) {
  const auto found = j.find("valid_ms");
  if (found == j.end()) return std::nullopt;
  // An unsigned value that does not fit becomes negative, and so is too small.
  const auto ms = found->is_number_integer() ? found->get<std::int64_t>() : longest_valid_ms + 1;
  const bool too_large = found->is_number_unsigned() && ms < 0;
  if (too_large || ms > longest_valid_ms || ms < -longest_valid_ms) {
    refuse("valid_ms", *found, "an integer number of milliseconds, at most 100 years");
  }
  return std::chrono::milliseconds{ms};
}

time_point stamp_of(const json& j, const char* name) {
  constexpr std::string_view expected =
      "this host's CLOCK_MONOTONIC in nanoseconds (send received, began, ended and sent together, "
      "or omit all four)";
  const json& value = member(j, name, expected);
  const auto ns = value.is_number_integer() ? value.get<std::int64_t>() : -1;
  if (ns < 0) refuse(name, value, expected);
  return from_ns(ns);
}

std::optional<call_stamps> stamps_of(const json& j) {
  const auto has = [&](const char* name) { return j.contains(name); };
  if (!has("received") && !has("began") && !has("ended") && !has("sent")) return std::nullopt;
  return call_stamps{stamp_of(j, "received"), stamp_of(j, "began"), stamp_of(j, "ended"),
                     stamp_of(j, "sent")};
}

std::string optional_text(const json& j, const char* name) {
  const auto found = j.find(name);
  return found != j.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

answer read_outcome(const json& j) {
  answer a{.what = answer::kind::outcome, .id = count_of(j, "id")};
  a.ending = ending_of(j);
  a.valid = valid_of(j);
  a.at = stamps_of(j);
  a.cancelled = a.ending->refused() && j.at("why") == "cancelled";
  if (a.ending->in_doubt() && j.contains("cancelled")) a.cancelled = flag_of(j, "cancelled");
  if (a.ending->refused() && j.contains("called")) a.called_library = flag_of(j, "called");
  if (j.contains("confirmed")) a.confirmed = flag_of(j, "confirmed");
  if (j.contains("reconnects")) a.reconnects = count_of(j, "reconnects");
  a.text = optional_text(j, "error");
  a.trace = optional_text(j, "trace");
  return a;
}

std::uint64_t number_below(const json& value, std::uint64_t limit, const char* name,
                           std::string_view expected) {
  if (!value.is_number_unsigned() || value.get<std::uint64_t>() >= limit) {
    refuse(name, value, expected);
  }
  return value.get<std::uint64_t>();
}

duration time_since_epoch(const json& value, const char* name) {
  return duration{number_below(value, longest_ns, name, "whole nanoseconds since the epoch")};
}

reported_event read_event(const json& events, std::size_t at) {
  using type = cycle_event::type;
  constexpr auto types = static_cast<std::uint64_t>(type::skipped) + 1;
  reported_event e{
      .what = static_cast<type>(number_below(events[at], types, "type", "a number from 0 to 6")),
      .since_epoch = time_since_epoch(events[at + 2], "time")};
  if (e.what != type::skipped) {
    e.client = static_cast<std::uint32_t>(
        number_below(events[at + 1], UINT32_MAX, "client", "the number of a client"));
  }
  const json& value = events[at + 3];
  if (e.what != type::failed && (e.what != type::released || !value.is_object())) {
    if (!value.is_number_unsigned()) refuse("value", value, "a non-negative integer");
    e.value = value.get<std::uint64_t>();
    return e;
  }
  const outcome<grant> ending = value.is_object() ? ending_of(value) : grant{};
  if (ending.done()) refuse("value", value, "an object with the outcome refused or doubt");
  e.ending = ending.without_value<nothing>();
  e.thrown = {optional_text(value, "error"), optional_text(value, "trace")};
  return e;
}

answer read_report(const json& j) {
  constexpr std::string_view expected = "a list with four values for each event";
  answer a{.what = answer::kind::report,
           .until = time_since_epoch(j.at("until"), "until"),
           .id = count_of(j, "id")};
  const json& events = member(j, "events", expected);
  if (!events.is_array() || events.size() % values_per_event != 0) {
    refuse("events", events, expected);
  }
  a.events.reserve(events.size() / values_per_event);
  for (std::size_t at = 0; at < events.size(); at += values_per_event) {
    a.events.push_back(read_event(events, at));
  }
  return a;
}

// Empty if a value is wrong, so that read_report() can name it.
// The common form of a report is read without building a JSON document, which would cost more than
// everything else that lockmark does for a cycle.
struct plain_report {
  std::uint64_t id = 0;
  std::uint64_t until = 0;
  std::vector<std::uint64_t> values;
};

bool take_number(std::string_view& rest, std::uint64_t& number) {
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
  const auto digits = static_cast<std::size_t>(end - rest.data());
  // JSON allows no leading zero.
  if (error != std::errc{} || (digits > 1 && rest.front() == '0')) return false;
  rest.remove_prefix(digits);
  return true;
}

// Accepts only {"id":N,"until":N,"events":[N,...]} with non-negative integers and no white space.
// Any other line is left to the JSON parser.
std::optional<plain_report> read_plain_report(std::string_view line) {
  plain_report report;
  const bool has_head = take_prefix(line, R"({"id":)") && take_number(line, report.id) &&
                        take_prefix(line, R"(,"until":)") && take_number(line, report.until) &&
                        take_prefix(line, R"(,"events":[)");
  if (!has_head) return std::nullopt;
  while (line != "]}") {
    if (!report.values.empty() && !take_prefix(line, ",")) return std::nullopt;
    if (!take_number(line, report.values.emplace_back())) return std::nullopt;
  }
  return report;
}

std::optional<answer> answer_of(const plain_report& report) {
  using type = cycle_event::type;
  const std::vector<std::uint64_t>& values = report.values;
  if (report.until >= longest_ns || values.size() % values_per_event != 0) return std::nullopt;
  answer a{.what = answer::kind::report, .until = duration{report.until}, .id = report.id};
  a.events.reserve(values.size() / values_per_event);
  for (std::size_t at = 0; at < values.size(); at += values_per_event) {
    if (values[at] > static_cast<std::uint64_t>(type::skipped)) return std::nullopt;
    const auto what = static_cast<type>(values[at]);
    const std::uint64_t client = what == type::skipped ? 0 : values[at + 1];
    if (what == type::failed || client >= UINT32_MAX || values[at + 2] >= longest_ns) {
      return std::nullopt;
    }
    a.events.push_back(
        {what, static_cast<std::uint32_t>(client), duration{values[at + 2]}, values[at + 3]});
  }
  return a;
}

std::vector<std::string> texts_of(const json& j, const char* name) {
  std::vector<std::string> all;
  for (const json& text : j.at(name)) {
    if (!text.is_string()) refuse(name, text, "texts");
    all.push_back(text.get<std::string>());
  }
  return all;
}

std::optional<std::chrono::milliseconds> fixed_lease_of(const json& j) {
  constexpr std::uint64_t longest_ms = 86'400'000;
  const auto found = j.find("fixed_lease_ms");
  if (found == j.end()) return std::nullopt;
  const std::uint64_t ms = found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
  if (ms == 0 || ms > longest_ms) {
    refuse("fixed_lease_ms", *found, "a positive integer number of milliseconds, at most 24 hours");
  }
  return std::chrono::milliseconds{ms};
}

answer read_ready(const json& j) {
  answer a{.what = answer::kind::ready, .text = "unknown", .is_ready = flag_of(j, "ready")};
  if (j.contains("protocol")) {
    const auto chosen = count_of(j, "protocol");
    if (chosen < protocol_version || chosen > protocol_with_cycles)
      refuse("protocol", j.at("protocol"), "1, 2 or 3");
    a.protocol = static_cast<int>(chosen);
    a.takes_names = chosen >= protocol_with_names;
  }
  if (j.contains("version")) a.text = text_of(j, "version", "a string");
  if (j.contains("label") && j.at("label").is_string()) a.label = j.at("label").get<std::string>();
  if (j.contains("features")) a.features = texts_of(j, "features");
  if (j.contains("unread_options")) a.unread_options = texts_of(j, "unread_options");
  if (j.contains("wipes")) a.wipes = flag_of(j, "wipes");
  a.fixed_lease = fixed_lease_of(j);
  if (j.contains("about")) {
    if (!j.at("about").is_object()) refuse("about", j.at("about"), "an object with string values");
    for (const auto& [name, value] : j.at("about").items()) {
      if (!value.is_string()) refuse("about", value, "an object with string values");
      a.about.emplace_back(name, value.get<std::string>());
    }
  }
  return a;
}

answer read_message(const json& j) {
  if (!j.is_object()) throw wrong_line{fmt::format("the line is {}, not a JSON object", shown(j))};
  if (j.contains("until") && !j.contains("outcome")) return read_report(j);
  if (j.contains("id")) return read_outcome(j);
  if (j.contains("ready")) return read_ready(j);
  if (j.contains("failed")) {
    return {.what = answer::kind::failed, .text = text_of(j, "failed", "a string with the reason")};
  }
  if (j.contains("alive")) return {.what = answer::kind::alive, .alive = flag_of(j, "alive")};
  if (j.contains("lost")) {
    return {
        .what = answer::kind::lost, .client = count_of(j, "client"), .key = count_of(j, "lost")};
  }
  throw wrong_line{
      R"(the object needs one of the fields "id", "ready", "failed", "alive" or "lost")"};
}

json parse_shallow(std::string_view line) {
  if (is_nested_deeper(line, deepest_value)) throw wrong_line{"the JSON is nested too deeply"};
  json j = json::parse(line, nullptr, false);
  if (j.is_discarded()) throw wrong_line{"the line is not valid JSON"};
  return j;
}

// The likely meaning of a wrong number; empty if there is no guess.
std::string guess_at(time_point stamp, time_point asked, time_point read) {
  constexpr std::int64_t any_wall_clock = 1'000'000'000'000'000'000;  // the year 2001
  if (to_ns(stamp) > any_wall_clock) return ", which looks like wall-clock time";
  constexpr std::array<std::pair<std::int64_t, const char*>, 3> units{
      {{1'000, "microseconds"}, {1'000'000, "milliseconds"}, {1'000'000'000, "seconds"}}};
  for (const auto& [ns, name] : units) {
    const std::int64_t count = to_ns(stamp);
    if (count >= to_ns(asked) / ns && count <= to_ns(read) / ns + 1) {
      return fmt::format(", which looks like {}", name);
    }
  }
  return {};
}

}  // namespace

std::expected<answer, config::problem> read_line(std::string_view line) {
  if (const auto plain = read_plain_report(line)) {
    if (auto report = answer_of(*plain)) return std::move(*report);
  }
  try {
    return read_message(parse_shallow(line));
  } catch (const wrong_line& wrong) {
    return config::problem{wrong.why};
  } catch (const json::exception&) {
    return config::problem{"the line cannot be parsed"};
  }
}

std::string wrong_with(const call_stamps& at, time_point asked, time_point read) {
  const std::array<std::pair<const char*, time_point>, 6> order{
      {{"the time lockmark sent the request", asked},
       {"received", at.received},
       {"began", at.began},
       {"ended", at.ended},
       {"sent", at.sent},
       {"the time lockmark read the reply", read}}};
  for (std::size_t i = 1; i < order.size(); ++i) {
    const auto& [before, early] = order[i - 1];
    const auto& [after, late] = order[i];
    if (early - late <= stamp_error) continue;
    const std::size_t stamp = i + 1 == order.size() ? i - 1 : i;
    return fmt::format(
        "the timestamp \"{}\" is {}{}. Timestamps must be this host's CLOCK_MONOTONIC in "
        "nanoseconds, and {} ({}) must not be earlier than {} ({})",
        order[stamp].first, to_ns(order[stamp].second), guess_at(order[stamp].second, asked, read),
        after, to_ns(late), before, to_ns(early));
  }
  return {};
}

std::string quoted_line(std::string_view line) {
  std::string text;
  for (const char c : line.substr(0, line_shown)) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = byte >= ' ' && byte < 0x7f;
    text += plain ? std::string(1, c) : fmt::format("\\x{:02x}", byte);
  }
  if (line.size() > line_shown) text += fmt::format("... ({} bytes)", line.size());
  return text;
}

}  // namespace lockmark::exec
