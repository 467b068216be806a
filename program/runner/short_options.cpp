#include "program/runner/short_options.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/config/load_limits.hpp"

namespace lockmark::cli {
namespace {

// So many instances of so many clients each: as many instances as the job has, or fewer, so that
// all have the same number of clients.
std::vector<std::string> spread(const std::string& clients, const config::job& job) {
  const auto count = config::parse_count(clients);
  if (!count || *count == 0) {
    throw usage_error("--clients: {}",
                      config::expected("a positive whole number", clients).sentence);
  }
  const std::uint64_t all = *count;
  if (all > config::max_clients) {
    throw usage_error("--clients: {} is above the limit of {} clients", all, config::max_clients);
  }
  std::uint64_t instances = std::min(job.instances, all);
  while (all % instances != 0) --instances;
  std::vector<std::string> set{fmt::format("load.instances={}", instances),
                               fmt::format("load.clients={}", all / instances)};
  if (job.participants > instances) set.push_back(fmt::format("participants={}", instances));
  return set;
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
  if (!job.arrives_by_rate()) set.insert(set.end(), {"load.loop=open", "load.think=0s"});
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

std::vector<std::string> settings_of(const short_options& given, const config::job& job) {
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
    const auto all = spread(given.clients, job);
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
