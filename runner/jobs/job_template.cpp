#include "runner/jobs/job_template.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/base/strings.hpp"
#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {
namespace {

// Delays all faults by the same time, up to half a second. At a fixed time, a fault would always
// meet the same phase of sessions, ticks and leases.
std::vector<std::string> shifted_faults(const config::job& job, std::uint64_t repetition) {
  constexpr double golden = 0.6180339887498949;
  const double turn = golden * static_cast<double>(repetition);
  const auto later = std::chrono::milliseconds{std::lround(500 * (turn - std::floor(turn)))};
  std::vector<std::string> set;
  for (const auto& [key, value] : job.faults) {
    const auto at = config::parse_duration(value);
    if (!key.ends_with(".at") || !at) continue;
    set.push_back(fmt::format("faults.{}={}", key, config::print_duration(*at + later)));
  }
  return set;
}

void add_lock_errors(const config::job_file& file, const command_options& given,
                     std::vector<std::string>& errors) {
  config::job job;
  const auto read = [&job](std::string_view key, const std::string& value) {
    if (key == "lock") job.lock = value;
    if (take_prefix(key, "options.")) job.options[std::string(key)] = value;
  };
  for (const config::setting& s : file.settings()) read(s.key, s.text);
  if (!given.locks.empty()) job.lock.clear();
  for (const std::string& s : given.set) read(key_in(s), s.substr(s.find('=') + 1));
  const catalogue known;
  const auto has_bare_name = [&job](const lock_kind& l) {
    return l.name.ends_with("/" + job.lock);
  };
  if (job.lock.empty() || std::ranges::any_of(known.locks(), has_bare_name)) return;
  try {
    std::ranges::move(option_errors(known.lock(job.lock), job), std::back_inserter(errors));
  } catch (const usage_error& e) {
    errors.emplace_back(e.what());
  }
}

}  // namespace

job_template::job_template(const std::string& path_or_name)
    : text_(find_job_text(path_or_name)), file_(text_.yaml, text_.file) {}

void job_template::check_values(const command_options& given) const {
  std::vector<std::string> errors;
  for (const option_setting& s : stated_settings(given.load)) {
    try {
      setting_of(s.option, s.key, s.value);
    } catch (const usage_error& e) {
      errors.emplace_back(e.what());
    }
  }
  try {
    file_.check_values(given.set, errors);
  } catch (const config::config_error&) {
    // Otherwise the lock and its options are checked later, together with the target.
    if (given.clients.empty()) add_lock_errors(file_, given, errors);
    file_.check_values(given.set, errors);
  }
}

std::vector<config::setting> job_template::own_settings() const {
  return text_.is_built_in ? std::vector<config::setting>{} : file_.settings();
}

std::vector<std::string> job_template::assignments(const command_options& given,
                                                   const job_changes& changes) const {
  check_values(given);
  std::vector<std::string> all;
  if (changes.repetition) all = shifted_faults(draft(), *changes.repetition);
  const std::optional<std::uint64_t> seed = seed_option(given);
  if (seed || changes.repetition) {
    all.push_back(
        fmt::format("seed={}", seed.value_or(draft().seed) + changes.repetition.value_or(0)));
  }
  all.append_range(changes.defaults);
  config::job with_defaults = draft();
  for (const std::string& setting : changes.defaults) config::apply_set(with_defaults, setting);
  std::vector<std::string> later = given.set;
  later.append_range(changes.overrides);
  all.append_range(settings_of(given.load, with_defaults, later));
  all.append_range(later);
  return all;
}

config::job job_template::resolve(const command_options& given, const job_changes& changes) const {
  const std::vector<std::string> all = assignments(given, changes);
  config::job job = file_.resolve(all);
  // The number in a built-in job is a minimum, unless the job is about a single client.
  const bool file_fixes_it =
      text_.is_built_in ? draft().clients_in_all() == 1 : file_.sets("load.clients");
  job.sizes_clients = !file_fixes_it && std::ranges::none_of(all, [](const std::string& setting) {
    return setting.starts_with("load.clients=");
  });
  return job;
}

config::job job_template::resolve(const command_options& given) const {
  return resolve(given, {.defaults = given.lock_settings()});
}

job_template job_or_replay(const std::string& path_or_name, const command_options& given) {
  if (!path_or_name.empty()) return job_template(path_or_name);
  if (!given.load.trace.empty()) return job_template(replay_job);
  throw usage_error("a job or --trace is required; the built-in jobs are {}", shipped_job_names());
}

std::optional<std::uint64_t> seed_option(const command_options& given) {
  if (given.load.seed.empty()) return std::nullopt;
  config::job job = config::default_job();
  config::apply_set(job, setting_of("--seed", "seed", given.load.seed));
  return job.seed;
}

}  // namespace lockmark::cli
