#include "runner/jobs/short_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "harness/base/errors.hpp"
#include "harness/config/load_limits.hpp"

namespace lockmark::cli {
namespace {

std::uint64_t total_clients(const std::string& clients) {
  const auto count = config::parse_count(clients);
  if (!count || *count == 0) {
    throw usage_error("--clients: {}",
                      config::expected("a positive whole number", clients).sentence);
  }
  if (*count > config::max_clients) {
    throw usage_error("--clients: {} is above the limit of {} clients", *count,
                      config::max_clients);
  }
  return *count;
}

// The value that the last of the settings for `key` gives it, if there is one.
std::optional<std::uint64_t> count_set_by(const std::vector<std::string>& settings,
                                          const std::string& key,
                                          std::uint64_t config::job::* member) {
  std::optional<std::uint64_t> count;
  for (const std::string& setting : settings) {
    if (!setting.starts_with(key + "=")) continue;
    config::job job = config::default_job();
    config::apply_set(job, setting);
    count = job.*member;
  }
  return count;
}

// Every instance has the same number of clients. Unless `later` decides, the result is the number
// of instances that the job has, or the next lower one that divides the total.
std::uint64_t instances_for(std::uint64_t all, const config::job& job,
                            const std::vector<std::string>& later) {
  const auto instances = count_set_by(later, "load.instances", &config::job::instances);
  const auto each = count_set_by(later, "load.clients", &config::job::clients);
  if (instances && each && *instances * *each != all) {
    throw usage_error(
        "--clients: load.instances={} and load.clients={} make {} clients, not {}; leave out one "
        "of the three",
        *instances, *each, *instances * *each, all);
  }
  if (instances && all % *instances != 0) {
    throw usage_error(
        "--clients: {0} cannot be spread evenly over load.instances={1}; use a multiple of {1}",
        all, *instances);
  }
  if (each && all % *each != 0) {
    throw usage_error(
        "--clients: {0} cannot be divided into instances of load.clients={1}; use a multiple of "
        "{1}",
        all, *each);
  }
  if (instances) return *instances;
  if (each) return all / *each;
  std::uint64_t divisor = std::min(job.instances, all);
  while (all % divisor != 0) --divisor;
  return divisor;
}

// Only for the length of a run. A bare hold or wait could as well mean milliseconds.
std::string in_seconds_if_bare(const std::string& time) {
  const bool bare = config::parse_number(time) && config::parse_duration(time + "s");
  return bare ? time + "s" : time;
}

// The stages replace those of the job, so a job that has some is refused.
void add_stages(std::vector<std::string>& set, const short_options& given, const config::job& job) {
  if (given.stages.empty()) return;
  if (!job.stages.empty())
    throw usage_error("--stage: the job already has load.stages; change them with --set");
  for (std::size_t n = 1; n <= given.stages.size(); ++n) {
    const std::string& stage = given.stages[n - 1];
    const std::size_t colon = stage.find(':');
    if (colon == std::string::npos) {
      throw usage_error("--stage: {}",
                        config::expected("DURATION:RATE, such as 30s:500/s", stage).sentence);
    }
    set.push_back(
        fmt::format("load.stages.{}.duration={}", n, in_seconds_if_bare(stage.substr(0, colon))));
    set.push_back(fmt::format("load.stages.{}.target={}", n, stage.substr(colon + 1)));
  }
  if (std::ranges::any_of(given.stages, config::names_clients)) {
    if (!given.rate.empty())
      throw usage_error("--rate: cannot be used with stages that set the number of clients");
    set.insert(set.end(), {"load.loop=closed", "load.rate=none", "load.cycles=0"});
  } else if (!job.arrives_by_rate()) {
    set.insert(set.end(), {"load.loop=open", "load.think=0s"});
  }
}

// A replay has no warm-up and lasts as long as the trace, unless other options say otherwise.
void add_trace(std::vector<std::string>& set, const short_options& given) {
  if (!given.trace.empty()) {
    set.insert(set.end(), {"trace.file=" + given.trace, "warmup=0s", "stop.duration=0s"});
  }
  if (!given.columns.empty()) set.push_back("trace.columns=" + given.columns);
  if (given.speed.empty()) return;
  const std::string factor =
      given.speed.substr(0, given.speed.size() - (given.speed.ends_with('x') ? 1 : 0));
  set.insert(set.end(), {setting_of("--speed", "trace.speed", factor), "stop.duration=0s"});
}

}  // namespace

std::string setting_of(std::string_view option, std::string_view key, const std::string& value) {
  std::string set = fmt::format("{}={}", key, value);
  try {
    config::job unused = config::default_job();
    config::apply_set(unused, set);
  } catch (const config::config_error& e) {
    const std::string_view said = e.what();
    throw usage_error("{}{}", option, said.substr(std::min(said.size(), said.find(": "))));
  }
  return set;
}

std::vector<std::string> spread_clients(const std::string& clients, const config::job& job,
                                        const std::vector<std::string>& later) {
  const std::uint64_t all = total_clients(clients);
  const std::uint64_t instances = instances_for(all, job, later);
  std::vector<std::string> set{fmt::format("load.instances={}", instances),
                               fmt::format("load.clients={}", all / instances)};
  if (job.participants > instances) set.push_back(fmt::format("participants={}", instances));
  return set;
}

std::vector<std::string> settings_of(const short_options& given, const config::job& job,
                                     const std::vector<std::string>& later) {
  std::vector<std::string> set;
  const auto add = [&set](std::string_view option, std::string_view key, const std::string& value) {
    if (!value.empty()) set.push_back(setting_of(option, key, value));
  };
  add("--hold", "hold", given.hold);
  add("--keys", "keys", given.keys);
  add("--wait", "wait", given.wait);
  add("--lease", "lease", given.lease);
  add("--connections", "connections", given.connections);
  add("--prefix", "prefix", given.prefix);
  add("--rate", "load.rate", given.rate);
  if (!given.rate.empty() && !job.arrives_by_rate()) {
    set.insert(set.end(), {"load.loop=open", "load.think=0s"});
  }
  add_stages(set, given, job);
  add_trace(set, given);
  if (!given.clients.empty()) {
    const auto all = spread_clients(given.clients, job, later);
    set.insert(set.end(), all.begin(), all.end());
  }
  if (!given.duration.empty()) {
    set.insert(set.end(), {"stop.samples=0", "stop.owner_changes=0"});
    add("--duration", "stop.duration", in_seconds_if_bare(given.duration));
    add("--duration", "stop.at_most", in_seconds_if_bare(given.duration));
  }
  return set;
}

}  // namespace lockmark::cli
