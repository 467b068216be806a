#include "harness/base/messages/messages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <ranges>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/numerals.hpp"
#include "harness/base/strings.hpp"

namespace lockmark {
namespace {

// Null for a plain sentence, and for the id of a newer version.
const catalog_entry* entry_of(std::string_view id) {
  const std::span<const catalog_entry> all = message_catalog();
  const auto found = std::ranges::lower_bound(all, id, {}, &catalog_entry::id);
  return found == all.end() || found->id != id ? nullptr : &*found;
}

numeral formatted_number(double value, bool is_lower_bound, message_gap gap) {
  const auto rounded = [&gap](double scaled, std::string_view usual) -> numeral {
    if (gap.precision == ",") return {with_separators(fmt::format("{:.0f}", scaled))};
    const std::string_view precision = gap.precision.empty() ? usual : gap.precision;
    return {fmt::format(fmt::runtime(fmt::format("{{:{}}}", precision)), scaled)};
  };
  switch (gap.format) {
    case gap_format::percent: return rounded(100 * value, ".0f");
    case gap_format::share: {
      // A bound cannot be one end of a range.
      const numeral share = share_numeral(value);
      return share.is_bound ? numeral{"", share.text()} : share;
    }
    case gap_format::coverage: return coverage_numeral(value);
    case gap_format::rate:
      return gap.precision == "," ? rate_numeral(value)
                                  : rounded(value, value < 10 ? ".1f" : ".0f");
    case gap_format::s: return rounded(gap.precision.empty() && value <= 0 ? 0 : value, ".1f");
    case gap_format::ms: return rounded(value / 1e6, ".2f");
    case gap_format::time: return rough_duration_numeral(value);
    case gap_format::latency: {
      const numeral n = duration_numeral(static_cast<std::int64_t>(std::clamp(value, -9e18, 9e18)));
      return is_lower_bound ? numeral{"", "> " + n.text()} : n;
    }
    default: return rounded(value, ".0f");
  }
}

// An argument that is no number has no digits. Those after the last gap are the causes, which are
// stored as their ids.
std::vector<numeral> printed_arguments(const message& m, language in) {
  const catalog_entry* const entry = entry_of(m.id);
  const std::size_t gaps = entry == nullptr ? 0 : entry->gap_count();
  std::vector<numeral> all;
  for (const message::argument& a : m.arguments) {
    const bool has_gap = all.size() < gaps;
    if (!a.nested.empty()) {
      all.push_back({"", has_gap ? text_of(a.nested.front(), in) : a.nested.front().id});
    } else if (a.number && a.text.empty() && has_gap) {
      all.push_back(formatted_number(*a.number, a.is_lower_bound, entry->gap(all.size())));
    } else {
      all.push_back({a.text.substr(0, a.digits), a.text.substr(a.digits)});
    }
  }
  return all;
}

std::string filled_in(const message& m, const std::vector<numeral>& values, language in) {
  const catalog_entry* const entry = entry_of(m.id);
  if (entry == nullptr) return joined(values, &numeral::text, " ");
  std::string_view rest = in == language::chinese ? entry->chinese : entry->english;
  std::string text;
  std::size_t next = 0;
  for (auto gap = rest.find('{'); gap != rest.npos; gap = rest.find('{'), ++next) {
    text += rest.substr(0, gap);
    text += next < values.size() ? values[next].text() : "{}";
    rest.remove_prefix(rest.find('}') + 1);
  }
  text += rest;
  for (auto link = msg<"because">; next < m.arguments.size(); ++next) {
    for (const message& cause : m.arguments[next].nested)
      text = text_of(std::exchange(link, msg<"because_also">)(text, cause), in);
  }
  return text;
}

// "12.5 %" and "1,200" begin with a number, and "127.0.0.1" does not.
message::argument restored_argument(const std::string& stored) {
  const std::size_t digits = std::min(stored.find_first_not_of("0123456789.,"), stored.size());
  std::string plain = stored.substr(0, digits);
  std::erase(plain, ',');
  double number = 0;
  const auto [end, error] = std::from_chars(plain.data(), plain.data() + plain.size(), number);
  if (error != std::errc{} || end != plain.data() + plain.size()) return {.text = stored};
  return {.number = number, .text = stored, .digits = digits};
}

bool has_total(const catalog_entry* entry) {
  for (std::size_t i = 0; entry != nullptr && i < entry->gap_count(); ++i) {
    if (entry->gap(i).format == gap_format::total) return true;
  }
  return false;
}

}  // namespace

std::span<const catalog_entry> message_catalog() {
  static const std::vector<catalog_entry> by_id = [] {
    std::vector<catalog_entry> all;
    for (const auto subject : std::initializer_list<std::span<const catalog_entry>>{
             bottleneck_catalog, comparison_catalog, report_catalog, safety_catalog, table_catalog,
             validity_catalog, verdict_catalog}) {
      all.insert(all.end(), subject.begin(), subject.end());
    }
    std::ranges::sort(all, {}, &catalog_entry::id);
    return all;
  }();
  return by_id;
}

void arg::append(message& to, double value) {
  to.arguments.push_back({.number = value});
}

void arg::append(message& to, latency value) {
  to.arguments.push_back({.number = value.value, .is_lower_bound = value.is_lower_bound});
}

void arg::append(message& to, text value) {
  const bool is_plain = value.value.id.empty() && value.value.arguments.size() == 1;
  to.arguments.push_back(is_plain ? value.value.arguments.front()
                                  : message::argument{.nested = {std::move(value.value)}});
}

message message_without_arguments(std::string_view id) {
  message made;
  made.id = id;
  made.arguments.clear();
  return made;
}

bool message::argument::operator==(const message::argument&) const = default;
bool message::operator==(const message&) const = default;

message::message() : arguments(1) {}
message::message(std::string text) : arguments{{.text = std::move(text)}} {}
message::message(const char* text) : message(std::string(text)) {}

finding_type message::type() const {
  const catalog_entry* const entry = entry_of(id);
  return entry == nullptr ? finding_type::other : entry->type;
}

void message::add_cause(message cause) {
  arguments.push_back({.nested = {std::move(cause)}});
}

bool has_finding(const std::vector<message>& all, finding_type t) {
  return std::ranges::count(all, t, &message::type) > 0;
}

void erase_findings(std::vector<message>& all, finding_type t) {
  std::erase_if(all, [t](const message& m) { return m.is(t); });
}

std::string text_of(const message& m, language in) {
  return filled_in(m, printed_arguments(m, in), in);
}

std::vector<std::string> texts_of(const std::vector<message>& all, language in) {
  return transformed(all, [in](const message& m) { return text_of(m, in); });
}

message with_grouped_digits(message m) {
  const std::vector<numeral> printed = printed_arguments(m, language::english);
  for (auto&& [a, n] : std::views::zip(m.arguments, printed)) {
    if (!a.number || n.digits.contains('.')) continue;
    a.digits = (a.text = with_separators(n.digits)).size();
    a.text += n.unit;
  }
  return m;
}

std::vector<std::string> stored_values(const message& m) {
  std::vector<std::string> values;
  for (const numeral& n : printed_arguments(m, language::english)) values.push_back(n.text());
  return values;
}

message restored_message(std::string_view id, const std::vector<std::string>& values) {
  message m = message_without_arguments(id);
  const catalog_entry* const entry = entry_of(id);
  for (const std::string& value : values) {
    const bool is_cause =
        entry != nullptr && m.arguments.size() >= entry->gap_count() && entry_of(value) != nullptr;
    if (is_cause) {
      m.add_cause(message_without_arguments(value));
    } else {
      m.arguments.push_back(id.empty() ? message::argument{.text = value}
                                       : restored_argument(value));
    }
  }
  return m;
}

bool message_range::extend(const message& m) {
  if (m.id != lowest_.id) return false;
  // "20–129 of 20–129" would not say which count belongs to which total.
  const bool needs_same_numbers = has_total(entry_of(m.id));
  const auto is_alike = [needs_same_numbers](const numeral& a, const numeral& b) {
    return a.unit == b.unit &&
           (needs_same_numbers ? a.digits == b.digits : a.digits.empty() == b.digits.empty());
  };
  if (!std::ranges::equal(printed_arguments(lowest_, language::english),
                          printed_arguments(m, language::english), is_alike))
    return false;
  for (std::size_t i = 0; i < m.arguments.size(); ++i) {
    const message::argument& next = m.arguments[i];
    if (next.number < lowest_.arguments[i].number) lowest_.arguments[i] = next;
    if (next.number > highest_.arguments[i].number) highest_.arguments[i] = next;
  }
  return true;
}

std::string message_range::text(language in) const {
  const std::vector<numeral> lowest = printed_arguments(lowest_, in);
  std::vector<numeral> values = printed_arguments(highest_, in);
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (lowest[i].digits != values[i].digits) values[i].digits.insert(0, lowest[i].digits + "–");
  }
  return filled_in(highest_, values, in);
}

}  // namespace lockmark
