#include "runner/jobs/short_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "harness/base/errors.hpp"
#include "harness/job/values/load_limits.hpp"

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

// The settings agree with load.instances and load.clients in `later`, and a total that these rule
// out is a usage_error.
void add_clients(std::vector<std::string>& set, const std::string& clients, const config::job& job,
                 const std::vector<std::string>& later) {
  const std::uint64_t all = total_clients(clients);
  const std::uint64_t instances = instances_for(all, job, later);
  set.push_back(fmt::format("load.instances={}", instances));
  set.push_back(fmt::format("load.clients={}", all / instances));
  if (job.participants > instances) set.push_back(fmt::format("participants={}", instances));
}

// Only for the length of a run. A bare hold or wait could as well mean milliseconds.
std::string in_seconds_if_bare(const std::string& time) {
  const bool bare = config::parse_number(time) && config::parse_duration(time + "s");
  return bare ? time + "s" : time;
}

// --duration is also the longest time, unless a later setting gives another length.
void add_duration(std::vector<std::string>& set, const std::string& length,
                  const std::vector<std::string>& later) {
  set.insert(set.end(), {"stop.samples=0", "stop.owner_changes=0"});
  const auto is_set = [&later](std::string_view key) {
    return std::ranges::count(later, key, key_in) > 0;
  };
  if (is_set("stop.duration") || is_set("stop.at_most")) return;
  set.push_back(setting_of("--duration", "stop.at_most", in_seconds_if_bare(length)));
}

// --rate is RATE, RATE:random or RATE:even.
struct arrival_choice {
  std::string rate;
  std::string spacing;  // empty if it is not given

  bool is_random() const { return spacing == "random" || spacing == "poisson"; }
};

arrival_choice read_arrivals(const std::string& text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string::npos) return {text, ""};
  arrival_choice choice{text.substr(0, colon), config::folded(text.substr(colon + 1))};
  if (choice.is_random() || choice.spacing == "even") return choice;
  throw usage_error("--rate: {}",
                    config::expected("RATE, RATE:random or RATE:even", text).sentence);
}

// What arrivals at a rate need, beside that rate. A closed loop becomes an open one.
void add_arrivals(std::vector<std::string>& set, const arrival_choice& choice, config::job job,
                  const std::vector<std::string>& later) {
  using enum config::loop_kind;
  const config::loop_kind before = job.loop;
  if (choice.is_random()) {
    if (before != partly_open) job.loop = poisson;  // sessions arrive at random
  } else if (!choice.spacing.empty() || before == closed) {
    job.loop = open;
  }
  if (job.loop != before)
    set.push_back("load.loop=" + config::text_form<config::loop_kind>::print(job.loop));
  for (const std::string& setting : later) {
    if (setting.starts_with("load.loop=")) config::apply_set(job, setting);
  }
  const bool has_other_spacing =
      !choice.spacing.empty() && choice.is_random() == (job.loop == open);
  if (!choice.rate.empty() && (job.loop == closed || has_other_spacing)) {
    throw usage_error("--rate: contradicts load.loop={}; leave out one of them",
                      config::text_form<config::loop_kind>::print(job.loop));
  }
  if (job.loop == partly_open) return;
  const auto clear = [&](std::string_view key, std::string_view zero) {
    if (std::ranges::count(later, key, key_in) == 0) set.push_back(fmt::format("{}={}", key, zero));
  };
  if (!job.think.always_zero()) clear("load.think", "0s");
  if (job.cycles != 0) clear("load.cycles", "0");
}

// The stages replace those of the job, so a job that has some is refused.
void add_stages(std::vector<std::string>& set, const short_options& given, const config::job& job,
                const std::vector<std::string>& later) {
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
  } else if (given.rate.empty()) {
    add_arrivals(set, {}, job, later);
  }
}

}  // namespace

std::string setting_of(std::string_view option, std::string_view key, const std::string& value) {
  if (const auto wrong = config::value_problem(key, value))
    throw usage_error("{}: {}", option, wrong->sentence);
  return fmt::format("{}={}", key, value);
}

std::string_view key_in(std::string_view setting) {
  return setting.substr(0, setting.find('='));
}

std::vector<option_setting> stated_settings(const short_options& given) {
  const std::string_view speed = given.speed;
  std::vector<option_setting> all{
      {"--hold", "hold", given.hold},
      {"--keys", "keys", given.keys},
      {"--wait", "wait", given.wait},
      {"--lease", "lease", given.lease},
      {"--connections", "connections", given.connections},
      {"--prefix", "prefix", given.prefix},
      {"--rate", "load.rate", read_arrivals(given.rate).rate},
      {"--trace", "trace.file", given.trace},
      {"--columns", "trace.columns", given.columns},
      {"--speed", "trace.speed",
       given.speed.substr(0, speed.size() - (speed.ends_with('x') ? 1 : 0))},
      {"--duration", "stop.duration", in_seconds_if_bare(given.duration)}};
  std::erase_if(all, [&given](const option_setting& s) {
    return (s.key == "load.rate"     ? given.rate
            : s.key == "trace.speed" ? given.speed
                                     : s.value)
        .empty();
  });
  return all;
}

std::vector<std::string> settings_of(const short_options& given, const config::job& job,
                                     const std::vector<std::string>& later) {
  std::vector<std::string> set;
  // A replay has no warm-up and lasts as long as the trace, unless other options say otherwise.
  if (!given.trace.empty()) set.emplace_back("warmup=0s");
  const bool has_trace =
      !job.trace_file.empty() || std::ranges::count(later, "trace.file", key_in) > 0;
  if (!given.trace.empty() || (!given.speed.empty() && has_trace))
    set.emplace_back("stop.duration=0s");
  for (const option_setting& s : stated_settings(given))
    set.push_back(setting_of(s.option, s.key, s.value));
  if (!given.rate.empty()) add_arrivals(set, read_arrivals(given.rate), job, later);
  add_stages(set, given, job, later);
  if (!given.clients.empty()) add_clients(set, given.clients, job, later);
  if (!given.duration.empty()) add_duration(set, given.duration, later);
  return set;
}

}  // namespace lockmark::cli
