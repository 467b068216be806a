#include "harness/config/stages.hpp"

#include <fmt/format.h>

#include "harness/config/quantity.hpp"

namespace lockmark::config {
namespace {

constexpr std::size_t max_stages = 200;

stage_list invalid_stage(const std::string& key, std::string problem) {
  return {.stages = {},
          .wrong_key = key.empty() ? "load.stages" : "load.stages." + key,
          .problem = std::move(problem)};
}

// Unlike other rates, a target may be zero.
parsed<double> parse_target_rate(const std::string& text) {
  const auto number = parse_number(text.substr(0, text.find('/')));
  if (number && *number == 0) return 0.0;
  const auto target = parse_rate(text);
  if (!target) return target.error();
  return target->per_second();
}

}  // namespace

double stage_list::mean_per_s() const {
  double sum = 0;
  for (const load_stage& s : stages) {
    sum += (s.from_per_s + s.to_per_s) / 2 * static_cast<double>(s.length.count());
  }
  return stages.empty() ? 0 : sum / static_cast<double>(length().count());
}

stage_list read_stages(const std::map<std::string, std::string>& keys, double start_per_s) {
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
    const auto target = parse_target_rate(keys.at(target_key));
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
        "", "offers no load; at least one stage needs a duration and a rate above zero");
  }
  return list;
}

}  // namespace lockmark::config
