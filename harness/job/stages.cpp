#include "harness/job/stages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/job/values/load_limits.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::config {
namespace {

constexpr std::size_t max_stages = 200;

stage_list invalid_stage(const std::string& key, std::string problem) {
  return {.stages = {},
          .wrong_key = key.empty() ? "load.stages" : "load.stages." + key,
          .problem = std::move(problem)};
}

// Unlike other rates, a target may be zero.
std::expected<double, problem> parse_target_rate(const std::string& text) {
  if (names_clients(text)) return problem{"is a number of clients, which needs load.loop: closed"};
  const auto number = parse_number(text.substr(0, text.find('/')));
  if (number && *number == 0) return 0.0;
  const auto target = parse_rate(text);
  if (!target) return target.error();
  return target->per_second();
}

std::expected<double, problem> parse_target_clients(const std::string& text) {
  const std::string lower = folded(text);
  const auto count =
      parse_count(names_clients(text) ? lower.substr(0, lower.find_first_of(" cv")) : lower);
  if (count && *count <= max_clients) return static_cast<double>(*count);
  return expected(fmt::format("a number of clients up to {}", max_clients), text);
}

}  // namespace

double stage_list::mean_per_s() const {
  double sum = 0;
  for (const load_stage& s : stages) {
    sum += (s.from_per_s + s.to_per_s) / 2 * static_cast<double>(s.length.count());
  }
  return stages.empty() ? 0 : sum / static_cast<double>(length().count());
}

double stage_list::mean_clients() const {
  double sum = 0;
  for (const load_stage& s : stages)
    sum += (s.from_clients + s.to_clients) / 2 * static_cast<double>(s.length.count());
  return stages.empty() ? 0 : sum / static_cast<double>(length().count());
}

std::uint64_t stage_list::most_clients() const {
  double most = 0;
  for (const load_stage& s : stages) most = std::max({most, s.from_clients, s.to_clients});
  return static_cast<std::uint64_t>(most);
}

std::optional<duration> stage_list::next_active(std::uint64_t rank, duration at) const {
  const double needed = static_cast<double>(rank) + 0.5;
  for (const load_stage& s : stages) {
    if (at >= s.start + s.length && &s != &stages.back()) continue;
    const double part =
        std::clamp(std::chrono::duration<double>(at - s.start) / s.length, 0.0, 1.0);
    if (std::lerp(s.from_clients, s.to_clients, part) >= needed)
      return &s == stages.data() ? at : std::max(at, s.start);
    if (s.to_clients < needed) continue;
    const double reached = (needed - s.from_clients) / (s.to_clients - s.from_clients);
    return s.start + std::chrono::ceil<duration>(reached * s.length);
  }
  return std::nullopt;
}

bool names_clients(std::string_view target) {
  const std::string lower = folded(target);
  return lower.ends_with("clients") || lower.ends_with("client") || lower.ends_with("vus");
}

namespace {

stage_list read_ramps(const std::map<std::string, std::string>& keys, double start_per_s,
                      std::expected<double, problem> (*parse_level)(const std::string&)) {
  for (const auto& [key, text] : keys) {
    if (key.ends_with(".duration") || key.ends_with(".target")) continue;
    return invalid_stage(
        key,
        "unknown key; a stage has a duration and a target, such as {duration: 30s, target: 500/s}");
  }
  if (keys.size() > 2 * max_stages)
    return invalid_stage("", fmt::format("has more than {} stages", max_stages));
  stage_list list;
  double rate = start_per_s;
  for (std::size_t n = 1; 2 * (n - 1) < keys.size(); ++n) {
    const std::string length_key = fmt::format("{}.duration", n);
    const std::string target_key = fmt::format("{}.target", n);
    for (const std::string& key : {length_key, target_key}) {
      if (!keys.contains(key))
        return invalid_stage(key, "is required; each stage needs a duration and a target");
    }
    const auto length = parse_duration(keys.at(length_key));
    if (!length) return invalid_stage(length_key, length.error().sentence);
    const auto target = parse_level(keys.at(target_key));
    if (!target) return invalid_stage(target_key, target.error().sentence);
    if (list.length() + *length > longest_duration)
      return invalid_stage(length_key, "makes the stages longer than 365 days");
    if (*length > duration{}) {
      list.stages.push_back(
          {.start = list.length(), .length = *length, .from_per_s = rate, .to_per_s = *target});
    }
    rate = *target;
  }
  if (!keys.empty() && list.mean_per_s() == 0) {
    return invalid_stage(
        "", "offers no load; at least one stage needs a duration and a target above zero");
  }
  return list;
}

}  // namespace

stage_list read_stages(const std::map<std::string, std::string>& keys, double start_per_s) {
  return read_ramps(keys, start_per_s, parse_target_rate);
}

stage_list read_client_stages(const std::map<std::string, std::string>& keys) {
  stage_list list = read_ramps(keys, 0, parse_target_clients);

  for (load_stage& s : list.stages) {
    s.from_clients = std::exchange(s.from_per_s, 0);
    s.to_clients = std::exchange(s.to_per_s, 0);
  }
  return list;
}

}  // namespace lockmark::config
