#include "runner/servers/lock_names.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/option.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {
namespace {

using lock_refs = std::vector<const lock_kind*>;

bool is_pattern(const std::string& name) {
  return name.find_first_of("*?[") != std::string::npos;
}

bool runs_on_any(const lock_kind& lock, const std::vector<std::string>& targets) {
  return std::ranges::any_of(
      targets, [&lock](const std::string& target) { return runs_on(lock, expected_form(target)); });
}

// Keeps the locks that pass the test, unless none does.
template <class Test>
void prefer(lock_refs& locks, Test test) {
  if (std::ranges::any_of(locks, test)) std::erase_if(locks, std::not_fn(test));
}

// The locks that a name or pattern without a backend can mean. Empty for any other name.
lock_refs candidates_for(const catalogue& known, const std::string& name) {
  lock_refs all;
  for (const lock_kind& lock : known.locks()) {
    if (matches_any(name, lock.name)) return {};
    if (matches_glob(name, lock.name.substr(lock.name.find('/') + 1))) all.push_back(&lock);
  }
  prefer(all, [](const lock_kind* lock) { return !matches_any("exec/* faulty/*", lock->name); });
  return all;
}

// One name for each target that has such a lock, or all names that match a pattern.
std::vector<std::string> full_names(const catalogue& known, const std::string& name,
                                    const std::vector<std::string>& targets) {
  lock_refs all = candidates_for(known, name);
  if (all.empty()) return {name};
  const auto fits = [&targets](const lock_kind* lock) { return runs_on_any(*lock, targets); };
  prefer(all, fits);
  std::vector<std::string> names =
      distinct(all, [](const lock_kind* lock) { return std::string(lock->name); });
  if (names.size() == 1 || is_pattern(name) || fits(all.front())) return names;
  throw usage_error("the lock name \"{}\" is ambiguous; use {}", name, joined(names, {}, " or "));
}

}  // namespace

std::string full_lock_name(const catalogue& known, const std::string& name,
                           const std::string& target) {
  if (name.empty() || is_pattern(name)) return name;
  return full_names(known, name, target.empty() ? std::vector<std::string>{} : std::vector{target})
      .front();
}

void complete_lock_names(const catalogue& known, const std::vector<std::string>& targets,
                         command_options& given) {
  for (std::string& setting : given.set) {
    if (!setting.starts_with("lock=")) continue;
    if (given.locks.empty() && !given.clients.empty() && !sets_built_in_lock(setting)) continue;
    if (given.locks.size() > 1 || !given.clients.empty() ||
        std::ranges::any_of(given.locks, is_pattern)) {
      throw usage_error("--set lock: cannot be combined with {}, which also selects the locks",
                        given.clients.empty() ? "--locks" : "--client");
    }
    given.locks = {full_names(known, setting.substr(setting.find('=') + 1), targets).front()};
    setting = "lock=" + given.locks.front();
  }
  std::vector<std::string> all;
  for (const std::string& name : given.locks) all.append_range(full_names(known, name, targets));
  given.locks = distinct(all);
}

std::string needed_targets(const catalogue& known, const std::vector<std::string>& locks,
                           const std::vector<std::string>& targets) {
  std::vector<std::string> clauses;
  for (const lock_kind& lock : known.locks()) {
    if (std::ranges::count(locks, lock.name) > 0 && !targets.empty() && !runs_on_any(lock, targets))
      clauses.push_back(needed_target(lock));
  }
  return clauses.empty() ? "see lockmark list" : joined(clauses, {}, "; ");
}

void warn_of_unused_locks(const catalogue& known, const command_options& given,
                          const std::vector<std::string>& targets,
                          const std::set<std::string>& tested) {
  const auto warn = [&](const std::string& name) {
    print_message(fmt::format(
        "lockmark: {} is not tested, because it fits none of these targets and scenarios; {}",
        printable(name), needed_targets(known, {name, "exec/" + name}, targets)));
  };
  for (const std::string& pattern : given.locks) {
    const auto matches = [&pattern](const std::string& name) { return matches_any(pattern, name); };
    if (std::ranges::none_of(tested, matches)) warn(pattern);
  }
  for (const std::string& client : given.clients) {
    if (!tested.contains(client)) warn(client);
  }
}

config::job job_with_lock(const catalogue& known, const job_template& source,
                          const command_options& given) {
  config::job job = source.resolve(given);
  job.lock = full_lock_name(known, job.lock, given.target());
  return job;
}

void check_lock_patterns(const catalogue& known, const std::vector<std::string>& patterns) {
  const auto all = distinct(known.locks(), [](const lock_kind& l) { return std::string(l.name); });
  for (const std::string& pattern : patterns) {
    const auto matches = [&pattern](const std::string& name) { return matches_any(pattern, name); };
    if (std::ranges::any_of(all, matches)) continue;
    throw usage_error("no lock matches --locks \"{}\"; did you mean {}? See lockmark list", pattern,
                      config::nearest_name(pattern, all));
  }
}

void warn_of_unused_target(const std::string& name, const std::string& reason) {
  print_message(
      fmt::format("lockmark: the target {} is not tested, because {}", printable(name), reason));
}

}  // namespace lockmark::cli
