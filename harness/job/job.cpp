#include "harness/job/job.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/input_file.hpp"
#include "harness/job/job_file.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/values/call.hpp"
#include "harness/job/values/load_limits.hpp"

namespace lockmark::config {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t longest_prefix = 128;

// Names of real clients contain their version: exec/redisson_3.52.
bool is_name(std::string_view text) {
  return !text.empty() && text.front() != '.' && std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
  });
}

// Names separated by slashes. A wrapper may prepend its own, and the target may imply the backend.
bool is_lock_name(std::string_view text) {
  for (;;) {
    const auto slash = text.find('/');
    if (!is_name(text.substr(0, slash))) return false;
    if (slash == std::string_view::npos) return true;
    text.remove_prefix(slash + 1);
  }
}

void find_name_misfits(const job& j, std::vector<misfit>& all) {
  if (!j.lock.empty() && !is_lock_name(j.lock)) {
    all.push_back({"lock", expected("a lock such as redis/lua", j.lock).sentence});
  }
  if (!is_name(j.workload)) {
    all.push_back({"workload", expected("a workload such as auto or mutex", j.workload).sentence});
  }
  const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
  if (j.prefix.size() > longest_prefix || !std::ranges::all_of(j.prefix, is_printable)) {
    all.push_back({"prefix", fmt::format("must be at most {} printable ASCII characters without "
                                         "spaces, such as app:",
                                         longest_prefix)});
  }
}

void find_load_misfits(const job& j, std::vector<misfit>& all) {
  const std::string loop = text_form<loop_kind>::print(j.loop);
  const bool partly_open = j.loop == loop_kind::partly_open;
  if (j.arrives_by_rate() && !j.rate && !j.has_timeline()) {
    all.push_back(
        {"load.rate",
         fmt::format("is required when load.loop is {}; set a rate such as 200/s", loop)});
  }
  if (!j.arrives_by_rate() && j.rate) {
    all.push_back(
        {"load.rate",
         "cannot be set when load.loop is closed; remove it, or use an open or poisson loop"});
  }
  if (partly_open && j.cycles == 0) {
    all.push_back(
        {"load.cycles",
         "is required when load.loop is partly_open; set the number of attempts per session"});
  }
  if (!partly_open && j.cycles != 0) {
    all.push_back(
        {"load.cycles", fmt::format("applies only when load.loop is partly_open, not {}", loop)});
  }
  if (j.arrives_by_rate() && !partly_open && !j.think.always_zero()) {
    all.push_back(
        {"load.think",
         fmt::format("applies only when load.loop is closed or partly_open, not {}", loop)});
  }
  if (j.participants > j.instances) {
    all.push_back(
        {"participants",
         fmt::format("{} exceeds load.instances ({}); each participant needs at least one instance",
                     j.participants, j.instances)});
  }
  if (j.participants > 0 && j.threads > 0) {
    all.push_back(
        {"load.threads",
         "cannot be combined with participants, because each participant has one thread"});
  }
  if (j.rtt_jitter > 0ns && j.rtt == 0ns) {
    all.push_back({"rtt_jitter", "requires an rtt greater than 0s"});
  }
  if (j.clients_in_all() > max_clients) {
    all.push_back(
        {"load.clients",
         fmt::format(
             "the total of {} clients (load.instances times load.clients) exceeds the limit of {}",
             j.clients_in_all(), max_clients)});
  }
}

void find_timeline_misfits(const job& j, std::vector<misfit>& all) {
  if (!j.stages.empty() && !j.trace_file.empty()) {
    all.push_back(
        {"trace.file", "cannot be combined with load.stages; use trace.speed to scale a trace"});
  }
  if (j.burst > 0 && (!j.stages.empty() || !j.trace_file.empty())) {
    all.push_back({"load.burst", "cannot be combined with load.stages or a trace"});
  }

  const auto is_rate = [](const auto& key) { return key.second.find('/') != std::string::npos; };
  if (j.ramps_clients() && std::ranges::any_of(j.stages, is_rate)) {
    all.push_back(
        {"load.loop",
         "must be open, poisson or partly_open, because load.stages sets an arrival rate"});
  } else if (const stage_list list = stages_of(j); !list.wrong_key.empty()) {
    all.push_back({list.wrong_key, list.problem});
  }
  if (j.trace_file.empty() && (j.trace_speed != 1 || j.trace_from > 0ns || j.trace_to > 0ns)) {
    all.push_back(
        {"trace.file", "is required when the speed or range of a trace is set; use --trace FILE"});
  }
  if (j.trace_to > 0ns && j.trace_to <= j.trace_from)
    all.push_back({"trace.to", "must be later than trace.from"});
}

// The keys that follow_burst and follow_timeline change must declare it: see key_replacement.
// A burst is measured from its first request to the end of its last, and none is dropped.
void follow_burst(job& j) {
  if (j.loop != loop_kind::poisson || !j.rate) j.loop = loop_kind::open;
  j.think = {};
  j.cycles = j.stop_owner_changes = 0;
  j.warmup = j.stop_duration = 0ns;
  j.stop_samples = j.burst;
  j.stop_at_most = longest_duration;
  j.backlog = std::max(j.backlog, j.burst);
}

// Stages replace the stop conditions, and a trace replaces the loop. A standby job has no warm-up,
// because its only grant would fall into it, and a finite stock would be sold in it.
void follow_timeline(job& j) {
  if (j.is_standby() || j.stock > 0) j.warmup = 0ns;
  if (!j.has_timeline()) return;
  if (j.burst > 0 && j.stages.empty() && j.trace_file.empty()) return follow_burst(j);
  j.stop_samples = j.stop_owner_changes = 0;
  if (!j.trace_file.empty()) {
    j.loop = loop_kind::open;
    j.think = {};
    j.cycles = 0;
  } else if (const duration length = stages_of(j).length(); length > 0ns) {
    j.stop_duration = j.stop_at_most = std::max<duration>(length, 1ms);
    if (j.ramps_clients())
      j.clients = (stages_of(j).most_clients() + j.instances - 1) / j.instances;
  }
}

void find_stop_misfits(const job& j, std::vector<misfit>& all) {
  if (j.has_timeline()) return;
  if (j.stop_samples == 0 && j.stop_owner_changes == 0 && j.stop_duration == 0ns) {
    all.push_back(
        {"stop",
         "the job has no stop condition; set stop.samples, stop.owner_changes or stop.duration"});
  }
  if (j.stop_duration > j.stop_at_most) {
    all.push_back({"stop.at_most",
                   fmt::format("{} is shorter than stop.duration ({})",
                               print_duration(j.stop_at_most), print_duration(j.stop_duration))});
  }
}

void find_resource_misfits(const job& j, std::vector<misfit>& all) {
  const bool sets_isolation = j.row_isolation != isolation_level::server;
  if (!j.writes() &&
      (!j.resource_target.empty() || j.stock > 0 || j.is_control || sets_isolation)) {
    all.push_back({"resource.write",
                   "is required when another resource key is set; use resource.write=locked"});
  }
  if (j.writes() && j.read_share > 0) {
    all.push_back({"read_share",
                   "cannot be combined with resource.write, because every holder updates its row"});
  }
}

// The reader of a group stops at its first error, so it is asked again without that key. A key that
// is missing then may be the one that was misspelled. An operation does not exist without its
// weight, so its other keys are removed too.
void find_group_misfits(job j, std::map<std::string, std::string> job::* group,
                        std::optional<misfit> (*find)(const job&), std::vector<misfit>& all) {
  for (bool is_first = true; const std::optional<misfit> found = find(j); is_first = false) {
    const std::string key = found->key.substr(found->key.find('.') + 1);
    const bool was_given = (j.*group).erase(key) > 0;
    if (key.ends_with(".weight")) {
      const std::string operation = key.substr(0, key.rfind('.') + 1);
      std::erase_if(j.*group, [&](const auto& s) { return s.first.starts_with(operation); });
    }
    if (was_given || is_first) all.push_back(*found);
    if (!was_given) return;
  }
}

std::vector<misfit> find_misfits(const job& j) {
  std::vector<misfit> all;
  find_name_misfits(j, all);
  find_timeline_misfits(j, all);
  find_load_misfits(j, all);
  find_stop_misfits(j, all);
  find_group_misfits(j, &job::operations, find_attempt_misfit, all);
  find_resource_misfits(j, all);
  const auto find_fault = [](const job& of) { return find_fault_problem(of.faults); };
  find_group_misfits(j, &job::faults, find_fault, all);
  return all;
}

// "key" -> where it was last set, in the form that begins an error: "file:12: " or "--set ".
using places = std::map<std::string, std::string, std::less<>>;

constexpr const char* assigned = "--set ";

// Where a key was set; for a missing key, where another key of the same fault was set.
std::string place_of(const places& where, const std::string& key, const std::string& file) {
  const auto place = where.find(key);
  if (place != where.end()) return place->second;
  const std::string group = key.substr(0, key.rfind('.') + 1);
  const auto beside = where.lower_bound(group);
  const bool is_listed = group.starts_with("faults.") || group.starts_with("load.stages.");
  const bool is_beside = is_listed && beside != where.end() && beside->first.starts_with(group);
  return is_beside ? beside->second : fmt::format("{}: ", file);
}

// Anchors may be defined under x-NAME (as in Compose files), under .NAME (as in GitLab CI), or in
// any mapping that is not a job key and is used elsewhere.
bool is_job_template(std::string_view key, bool reused) {
  if (key.starts_with("x-") || key.starts_with('.')) return true;
  const auto top_level = [](std::string_view name) { return name.substr(0, name.find('.')); };
  return reused && std::ranges::none_of(job_keys(), [&](const job_key& row) {
           return top_level(row.name) == top_level(key);
         });
}

// Every release has saved these keys with each job. They belong to different kinds of loop, so a
// job that a person writes does not have them all.
bool is_saved_job(const std::vector<setting>& settings) {
  return std::ranges::all_of(
      std::array{"load.loop", "load.threads", "load.rate", "load.cycles", "load.think",
                 "load.backlog", "stop.owner_changes", "give_up_after", "floor"},
      [&](const char* key) { return std::ranges::contains(settings, key, &setting::key); });
}

// hotspot(KEYS, 1, 0.9) has one hot key, but up to 1.0.0 it was the saved form of "all keys are
// hot". Operations keep their settings as text, so both meanings get an unambiguous spelling here.
setting with_explicit_hot_keys(setting given, bool is_saved) {
  const auto split =
      matches_any("keys operations.*.keys", given.key) ? split_call(given.text) : std::nullopt;
  if (!split || !split->is("hotspot", 3) || split->arguments[2].ends_with('%')) return given;
  const auto typed = parse_key_choice(given.text);
  if (!typed || !typed->hot_keys_as_count || typed->hot_count() != 1) return given;
  given.text = is_saved ? fmt::format("hotspot({}, 100%, {})", typed->keys, split->arguments[2])
                        : print_key_choice(*typed);
  return given;
}

// Returns the key that was set.
std::string apply_assignment(job& target, std::string_view assignment) {
  const auto equals = assignment.find('=');
  if (equals == std::string_view::npos || equals == 0) {
    throw config_error(
        fmt::format("--set: {}", expected("KEY=VALUE", redacted_argument(assignment)).sentence));
  }
  if (const auto wrong = key_problem(assignment.substr(0, equals))) {
    throw config_error(fmt::format("--set: {}", wrong->sentence));
  }
  const setting given{std::string{assignment.substr(0, equals)},
                      std::string{assignment.substr(equals + 1)}, setting::form::text, 0};
  if (const auto wrong = apply(job_keys(), target, with_explicit_hot_keys(given, false))) {
    throw config_error(fmt::format("--set {}: {}", given.key, wrong->sentence));
  }
  return given.key;
}

}  // namespace

bool job::is_standby() const {
  if (arrives_by_rate() || has_timeline() || !operations.empty()) return false;
  const bool has_minimum =
      hold.kind == distribution::shape::constant || hold.kind == distribution::shape::uniform;
  const duration length = stop_samples + stop_owner_changes > 0 ? stop_at_most : stop_duration;
  return has_minimum && length > 0ns && hold.first > warmup + length;
}

stage_list stages_of(const job& staged) {
  if (staged.ramps_clients()) return read_client_stages(staged.stages);
  return read_stages(staged.stages, staged.rate ? staged.rate->per_second() : 0);
}

double job::active_clients() const {
  return ramps_clients() ? stages_of(*this).mean_clients() : static_cast<double>(clients_in_all());
}

job default_job() {
  static const job made = [] {
    job result;
    apply_defaults(job_keys(), result);
    return result;
  }();
  return made;
}

std::string error_list(const std::vector<std::string>& errors) {
  constexpr std::size_t most_shown = 20;
  if (errors.size() == 1) return errors.front();
  std::string text = fmt::format("the job has {} errors:", errors.size());
  for (std::size_t i = 0; i < std::min(errors.size(), most_shown); ++i) text += "\n  " + errors[i];
  return errors.size() > most_shown ? text + "\n  ..." : text;
}

job_file::job_file(const std::string& yaml, std::string name) : name_(std::move(name)) {
  const std::vector<setting> all = read_settings(yaml, name_, {.is_template = is_job_template});
  const bool is_saved = is_saved_job(all);
  for (const setting& written : all) {
    const setting given = with_explicit_hot_keys(written, is_saved);
    const std::string place = fmt::format("{}:{}: ", name_, given.line);
    if (const auto wrong = apply(job_keys(), draft_, given)) {
      errors_.push_back(fmt::format("{}{}: {}", place, given.key, wrong->sentence));
    } else if (given.kind == setting::form::text) {
      settings_.push_back(given);
    }
    places_[given.key] = place;
  }
}

const job& job_file::draft() const {
  if (!errors_.empty()) check_values({});
  return draft_;
}

void job_file::check_values(const std::vector<std::string>& assignments,
                            const std::vector<std::string>& other_errors) const {
  std::vector<std::string> errors = errors_;
  errors.insert(errors.end(), other_errors.begin(), other_errors.end());
  job rest = draft_;
  places where = places_;
  for (const std::string& assignment : assignments) {
    try {
      where[apply_assignment(rest, assignment)] = assigned;
    } catch (const config_error& e) {
      errors.emplace_back(e.what());
    }
  }
  if (errors.empty()) return;
  // Any other misfit may only be due to a value that could not be read.
  for (const misfit& wrong : find_misfits(rest)) {
    if (!matches_any("faults.* operations.* load.stages.*", wrong.key)) continue;
    errors.push_back(
        fmt::format("{}{}: {}", place_of(where, wrong.key, name_), wrong.key, wrong.sentence));
  }
  throw config_error(error_list(errors));
}

job job_file::resolve(const std::vector<std::string>& assignments) const {
  check_values(assignments);
  job result = draft_;
  places where = places_;
  for (const std::string& assignment : assignments) {
    const std::string key = apply_assignment(result, assignment);
    where[key] = assigned;
  }
  // Who asks for a longer measurement than the file allows means it.
  const auto is_assigned = [&where](std::string_view key) {
    const auto place = where.find(key);
    return place != where.end() && place->second == assigned;
  };
  if (is_assigned("stop.duration") && !is_assigned("stop.at_most")) {
    result.stop_at_most = std::max(result.stop_at_most, result.stop_duration);
  }
  const std::uint64_t chosen_clients = result.clients;
  follow_timeline(result);
  std::vector<std::string> errors;
  if (is_assigned("load.clients") && result.clients != chosen_clients) {
    errors.emplace_back(
        "load.clients: has no effect, because load.stages sets the number of clients");
  }
  if (result.trace_file.empty() && !result.trace_columns.empty())
    errors.emplace_back("trace.file: is required when trace.columns is set; use --trace FILE");
  for (const misfit& wrong : find_misfits(result)) {
    errors.push_back(
        fmt::format("{}{}: {}", place_of(where, wrong.key, name_), wrong.key, wrong.sentence));
  }
  for (const job_key& row : job_keys()) {
    const std::string& key = row.name;
    if (!errors.empty() || !is_assigned(key) || !all_operations_set(result, key)) continue;
    errors.push_back(
        fmt::format("{0}: has no effect, because every operation sets its own; use --set "
                    "operations.NAME.{0}=VALUE",
                    key));
  }
  if (!errors.empty()) throw config_error(error_list(errors));
  return result;
}

job parse_job(const std::string& yaml, const std::string& file,
              const std::vector<std::string>& assignments) {
  return job_file(yaml, file).resolve(assignments);
}

job draft_job(const std::string& yaml, const std::string& file) {
  return job_file(yaml, file).draft();
}

std::string read_job_file(const std::string& path) {
  try {
    return read_input_file(path, max_config_bytes);
  } catch (const usage_error& error) {
    throw config_error(error.what());
  }
}

job load_job(const std::string& path, const std::vector<std::string>& assignments) {
  return parse_job(read_job_file(path), path, assignments);
}

void apply_set(job& target, std::string_view assignment) {
  apply_assignment(target, assignment);
}

std::optional<problem> value_problem(std::string_view key, const std::string& value) {
  job unused = default_job();
  return apply(job_keys(), unused, with_explicit_hot_keys({std::string{key}, value}, false));
}

void check_job(const job& checked) {
  const std::vector<misfit> all = find_misfits(checked);
  if (!all.empty()) throw config_error(fmt::format("{}: {}", all[0].key, all[0].sentence));
}

std::string print_job(const job& printed) {
  auto settings = write_all(job_keys(), printed);
  for (const job_key& key : job_keys()) {
    if (key.saving == key_saving::saved_if_changed)
      std::erase(settings, std::pair(key.name, key.fallback));
  }
  std::erase_if(settings, [&](const auto& s) {
    return (printed.trace_file.empty() && s.first.starts_with("trace.")) ||
           (!printed.writes() && s.first.starts_with("resource."));
  });
  return print_settings(settings);
}

std::string help_text() {
  return help_for(job_keys());
}

}  // namespace lockmark::config
