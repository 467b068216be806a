#include "harness/measure/host/proc_files.hpp"

#include <charconv>
#include <utility>
#include <vector>

#include "harness/base/strings.hpp"

namespace lockmark::run {
namespace {

std::vector<std::string_view> proc_fields(std::string_view line) {
  std::vector<std::string_view> fields = split(trimmed(line), ' ');
  std::erase(fields, "");
  return fields;
}

// The sum of the fields from `first` to `last`, which count ticks, in seconds.
std::optional<double> seconds_in_fields(const std::vector<std::string_view>& fields,
                                        std::size_t first, std::size_t last) {
  double sum = 0;
  for (std::size_t i = first; i <= last; ++i) {
    const auto ticks = i < fields.size() ? parse_proc_number(fields[i]) : std::nullopt;
    if (!ticks) return std::nullopt;
    sum += static_cast<double>(*ticks);
  }
  return sum * proc_tick_s;
}

}  // namespace

std::optional<std::int64_t> parse_proc_number(std::string_view text, int base) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc{} || end != text.data() + text.size() || value < 0) return std::nullopt;
  return value;
}

std::optional<process_stat> parse_process_stat(std::string_view text) {
  // The name may contain spaces and parentheses.
  const std::size_t open = text.find('(');
  const std::size_t close = text.rfind(')');
  if (close == text.npos || open > close) return std::nullopt;
  const auto fields = proc_fields(text.substr(close + 1));
  if (fields.size() < 18) return std::nullopt;
  const auto parent = parse_proc_number(fields[1]);
  const auto own_s = seconds_in_fields(fields, 11, 12);
  const auto children_s = seconds_in_fields(fields, 13, 14);
  const auto threads = parse_proc_number(fields[17]);
  if (!parent || !own_s || !children_s || !threads) return std::nullopt;
  return process_stat{std::string(text.substr(open + 1, close - open - 1)),
                      static_cast<int>(*parent), *own_s, *children_s, static_cast<int>(*threads)};
}

std::optional<thread_times> parse_schedstat(std::string_view text) {
  const auto fields = proc_fields(text);
  if (fields.size() < 3 || fields[2] == "0") return std::nullopt;
  const auto running_ns = parse_proc_number(fields[0]);
  const auto waiting_ns = parse_proc_number(fields[1]);
  if (!running_ns || !waiting_ns) return std::nullopt;
  return thread_times{static_cast<double>(*running_ns) / 1e9,
                      static_cast<double>(*waiting_ns) / 1e9};
}

std::optional<core_times> parse_core_times(std::string_view text, const std::set<int>& wanted) {
  core_times sum;
  for (const std::string_view line : split(text, '\n')) {
    if (!line.starts_with("cpu")) break;
    const auto fields = proc_fields(line);
    const auto core = parse_proc_number(fields[0].substr(3));
    if (!core || !wanted.contains(static_cast<int>(*core))) continue;
    const auto tasks_s = seconds_in_fields(fields, 1, 3);
    const auto rest_s = seconds_in_fields(fields, 4, 8);
    if (!tasks_s || !rest_s) return std::nullopt;
    ++sum.cores;
    sum.tasks_s += *tasks_s;
    sum.rest_s += *rest_s;
  }
  return sum.cores > 0 ? std::optional{sum} : std::nullopt;
}

std::optional<listening_socket> parse_listening_socket(std::string_view line) {
  constexpr std::string_view listening = "0A";
  const auto fields = proc_fields(line);
  if (fields.size() < 10 || fields[3] != listening) return std::nullopt;
  const auto port = parse_proc_number(fields[1].substr(fields[1].rfind(':') + 1), 16);
  const auto inode = parse_proc_number(fields[9]);
  if (!port || !inode || !std::in_range<std::uint16_t>(*port)) return std::nullopt;
  return listening_socket{static_cast<std::uint16_t>(*port), static_cast<std::uint64_t>(*inode)};
}

}  // namespace lockmark::run
