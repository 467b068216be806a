#include "runner/jobs/unused_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/job_keys.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {
namespace {

using config::key_replacement;

struct explicit_setting {
  std::string value;
  std::string source;
  bool is_in_file = false;
};

// The last explicit setting of each key.
std::map<std::string, explicit_setting> explicit_settings(const job_template& source,
                                                          const command_options& given,
                                                          const partial_settings& partial) {
  std::map<std::string, explicit_setting> all;
  for (const config::setting& s : source.own_settings()) {
    all[s.key] = {s.text, fmt::format("{} in {}", s.key, source.text().file), true};
  }
  // An option also replaces related keys, as --duration does the stop conditions. Its user may not
  // expect that of these two.
  for (const std::string& setting : source.assignments(given, {})) {
    if (!matches_any("warmup load.think", key_in(setting))) all.erase(std::string(key_in(setting)));
  }
  if (!given.clients.empty()) all.erase("options.client");
  for (const option_setting& s : stated_settings(given.load)) all[s.key] = {s.value, s.option};
  for (const partial_settings& group : {partial_settings{"--set", given.set}, partial}) {
    for (const std::string& setting : group.settings) {
      const std::string key(key_in(setting));
      all[key] = {setting.substr(key.size() + 1), group.option + " " + key};
    }
  }
  all.erase("lock");  // it selects the runs
  return all;
}

// Why resolving the job has changed the key. Empty if the command's defaults have.
std::string_view reason_of_job(const config::job& job, std::string_view key) {
  const config::job_key& declared = *config::find_job_key(key);
  if (job.burst > 0 && declared.is_replaced(key_replacement::by_burst))
    return "load.burst sets the arrivals and the length of the run, and has no warm-up";
  if (!job.trace_file.empty() && declared.is_replaced(key_replacement::by_trace))
    return "the trace sets the arrivals and their number";
  if (!job.stages.empty() && declared.is_replaced(key_replacement::by_stages))
    return "load.stages sets the length of the run";
  if (job.ramps_clients() && key == "load.clients") return "load.stages sets the number of clients";
  if (key == "load.think" && job.arrives_by_rate()) return "attempts arrive at a rate";
  if (key == "warmup" && !job.trace_file.empty()) return "--trace has none without --set warmup";
  if (key == "warmup" && job.stock > 0) return "a warm-up would sell the items of resource.stock";
  if (key == "warmup" && job.is_standby())
    return "the hold outlasts the run, so a warm-up would contain the only grant";
  return {};
}

std::string printed_value(const config::job& job, const std::string& key) {
  const auto all = config::write_all(config::job_keys(), job);
  const auto found = std::ranges::find(all, key, &decltype(all)::value_type::first);
  return found == all.end() ? "" : found->second;
}

// Whether the job is invalid without this key of --set, as an open loop is without a rate.
bool is_needed(const job_template& source, command_options given, const std::string& key) {
  if (std::erase_if(given.set, [&key](const std::string& s) { return key_in(s) == key; }) == 0)
    return false;
  try {
    source.resolve(given, {});
    return false;
  } catch (const config::config_error&) {
    return true;
  }
}

// Whether the job has this minimum, but ends without waiting for it.
bool is_cut_off(const command_options& given, const config::job& job, std::string_view key) {
  const bool is_minimum = (key == "stop.samples" && job.stop_samples > 0) ||
                          (key == "stop.owner_changes" && job.stop_owner_changes > 0);
  return is_minimum && !given.load.duration.empty() && job.stop_at_most == job.stop_duration;
}

}  // namespace

std::vector<unused_setting> unused_settings(const job_template& source,
                                            const command_options& given, const config::job& job,
                                            const partial_settings& partial,
                                            std::span<const replaced_keys> replaced,
                                            std::string_view reason_of_command) {
  std::vector<replaced_keys> rules(replaced.begin(), replaced.end());
  if (!job.trace_file.empty()) {
    rules.push_back({config::keys_replaced(key_replacement::by_trace_rows),
                     "the trace has its own times and keys"});
    rules.push_back({"stop.at_most", "a replay lasts as long as its trace, or for --duration"});
  }
  std::vector<unused_setting> unused;
  for (const auto& [key, setting] : explicit_settings(source, given, partial)) {
    config::job wanted = job;
    config::apply_set(wanted, key + "=" + setting.value);
    auto rule = std::ranges::find_if(
        rules, [&](const replaced_keys& r) { return matches_any(r.keys, key); });
    if (rule != rules.end() && matches_any(rule->unless, printed_value(wanted, key)))
      rule = rules.end();
    if (rule == rules.end() && wanted == job) {
      if (is_cut_off(given, job, key))
        unused.push_back({setting.source, "--duration sets the exact length"});
      continue;
    }
    std::string_view reason = rule == rules.end() ? reason_of_job(job, key) : rule->reason;
    if (reason.empty()) reason = reason_of_command;
    if (reason.empty()) reason = "other options replace it";
    const bool is_error =
        !setting.is_in_file && !(rule != rules.end() && is_needed(source, given, key));
    unused.push_back({setting.source, std::string(reason), is_error});
  }
  return unused;
}

void report_unused(const std::vector<unused_setting>& all, const command_options& given) {
  std::vector<std::string> errors;
  for (const unused_setting& s : all) {
    if (s.is_error && given.resume.empty())
      errors.push_back(s.source + ": has no effect, because " + s.reason);
  }
  if (!errors.empty()) throw usage_error(config::error_list(distinct(errors)));
  if (given.output.quiet) return;
  for (const std::string& reason : distinct(all, &unused_setting::reason)) {
    std::vector<std::string> sources;
    for (const unused_setting& s : all) {
      if (s.reason == reason) sources.push_back(s.source);
    }
    print_message(printable(
        fmt::format("lockmark: not using {}, because {}", joined(distinct(sources)), reason)));
  }
}

}  // namespace lockmark::cli
