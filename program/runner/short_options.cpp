#include "program/runner/short_options.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/config/load_limits.hpp"
#include "program/console/declare.hpp"
#include "program/runner/client_option.hpp"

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

// "KEY=VALUE", or an error that names the option, which is what was typed.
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
  if (!given.duration.empty())
    throw usage_error(
        "--duration: cannot be combined with --stage, because the stages set the length of the "
        "run");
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
    if (!given.rate.empty() || !given.keys.empty()) {
      throw usage_error(
          "--trace: cannot be combined with --rate or --keys, because the trace has its own times "
          "and keys; use --speed to change the rate");
    }
    set.insert(set.end(), {"trace.file=" + given.trace, "warmup=0s", "stop.duration=0s"});
  }
  if (given.speed.empty()) return;
  const std::string factor =
      given.speed.substr(0, given.speed.size() - (given.speed.ends_with('x') ? 1 : 0));
  set.insert(set.end(), {setting_of("--speed", "trace.speed", factor), "stop.duration=0s"});
}

std::vector<std::string> settings_of(const short_options& given, const config::job& job) {
  std::vector<std::string> set;
  const auto add = [&set](std::string_view option, std::string_view key, const std::string& value) {
    if (!value.empty()) set.push_back(setting_of(option, key, value));
  };
  if (!given.client.empty()) set = read_client(given.client).settings();
  add("--lock", "lock", given.lock);
  add("--hold", "hold", given.hold);
  add("--keys", "keys", given.keys);
  add("--wait", "wait", given.wait);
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

}  // namespace

void declare_short(CLI::App& app, short_options& to) {
  declare(app, "--lock", to.lock, "LOCK",
          "lock to test, such as redis/lua (same as --set lock=LOCK)");
  declare_client(app, to.client);
  declare_load(app, to);
  declare(app, "--rate", to.rate, "RATE",
          "start attempts at this rate, such as 500/s or 500, even if the lock cannot keep up; "
          "this turns a closed loop into an open loop");
  declare_each(
      app, "--stage", to.stages, "TIME:RATE",
      "ramp the rate to RATE over TIME, such as 30s:500/s; a TIME of 0s is a step (repeatable)");
}

void declare_trace(CLI::App& app, short_options& to) {
  declare(app, "--trace", to.trace, "FILE",
          "replay the requests in this CSV or JSON Lines file, which has a time, a key and a hold "
          "time in each row");
  declare(app, "--speed", to.speed, "FACTOR",
          "replay the trace this many times faster, such as 10");
}

void declare_load(CLI::App& app, short_options& to) {
  declare(app, "--duration", to.duration, "TIME",
          "measure for exactly this long after the warm-up, ignoring the job's stop conditions; a "
          "number without a unit means seconds");
  declare(app, "--clients", to.clients, "N",
          "total number of clients, spread evenly over the job's instances");
  declare(app, "--hold", to.hold, "TIME",
          "time that a client holds the lock (same as --set hold=TIME)");
  declare(app, "--keys", to.keys, "KEYS",
          "key distribution, such as one, own, unique or 'uniform(20)' (same as --set keys=KEYS)");
  declare(app, "--wait", to.wait, "TIME", "acquire timeout (same as --set wait=TIME)");
  declare_trace(app, to);
}

std::vector<std::string> settings_for(const std::string& path_or_name, const short_options& given) {
  const job_text found = find_job_text(path_or_name);
  return settings_of(given, config::draft_job(found.yaml, found.file));
}

std::vector<std::string> words_of(const short_options& given) {
  std::vector<std::string> words;
  const auto add = [&words](std::string_view option, const std::string& value) {
    if (!value.empty()) words.push_back(fmt::format("{}={}", option, value));
  };
  add("--lock", given.lock);
  add("--client", given.client);
  add("--duration", in_seconds_if_bare(given.duration));
  add("--clients", given.clients);
  add("--rate", given.rate);
  add("--hold", given.hold);
  add("--keys", given.keys);
  add("--wait", given.wait);
  for (const std::string& stage : given.stages) add("--stage", stage);
  add("--trace", given.trace);
  add("--speed", given.speed);
  return words;
}

named_job find_job(const std::string& path_or_name, const short_options& given,
                   const std::vector<std::string>& set) {
  const job_text found = find_job_text(path_or_name);
  std::vector<std::string> all = settings_of(given, config::draft_job(found.yaml, found.file));
  all.insert(all.end(), set.begin(), set.end());
  return {found.name, config::parse_job(found.yaml, found.file, all)};
}

}  // namespace lockmark::cli
