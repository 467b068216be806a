#include "studies/faults/fault_selection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "deploy/inject/fault_needs.hpp"
#include "deploy/local/topology.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/backends.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "runner/clients/client_features.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/jobs/options.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "workloads/fault_catalogue.hpp"

namespace lockmark::cli {
namespace {

// A built-in lock or a client.
struct fault_subject {
  std::string name;
  const lock_kind* lock = nullptr;
  std::vector<std::string> settings;
};

struct fault_target {
  std::string name;
  std::string target;
  std::string topology;  // as scenarios and locks name it
  std::string label{};

  bool is_local() const { return target.starts_with("local:"); }

  // A local target also matches by its own name, with or without the version.
  bool matches(const std::string& globs) const {
    const auto matches_up_to = [&](const char* ends) {
      return is_local() && matches_any(globs, name.substr(0, name.find_first_of(ends)));
    };
    return matches_any(globs, topology) || matches_up_to("?") || matches_up_to("@?");
  }
};

std::vector<fault_target> fault_targets(const fault_request& wanted) {
  std::vector<fault_target> all;
  for (const std::string& given : wanted.targets) {
    const std::string target = target_for(given, has_only_own_clients(wanted));
    fault_target t{shown_target(target), target, expected_form(target)};
    if (t.is_local()) t.name = local_name_of(target.substr(target.find(':') + 1));
    if (t.is_local()) t.topology = local::kind_of(t.name);
    all.push_back(std::move(t));
  }
  for (fault_target& t : all) {
    const bool is_ambiguous = std::ranges::count(all, t.topology, &fault_target::topology) > 1;
    if (is_ambiguous && !t.is_local()) t.label = t.name;
  }
  for (const local::topology& t : local::topologies()) {
    if (wanted.targets.empty()) all.push_back({t.name, "local:" + t.name, t.name});
  }
  return all;
}

bool is_named(const lock_kind& lock, const fault_request& wanted) {
  const bool is_external = backend_of(lock.name) == "exec";
  if (wanted.locks.empty()) return wanted.clients.empty() && !is_external;
  const auto pattern = std::ranges::find_if(
      wanted.locks, [&lock](const std::string& globs) { return matches_any(globs, lock.name); });
  if (pattern == wanted.locks.end()) return false;
  if (!is_external) return true;
  if (!lock.takes_any_option) return *pattern != "*";
  const bool has_adapter = std::ranges::any_of(wanted.set, [](const std::string& s) {
    return s.starts_with("options.command=") || s.starts_with("options.client=");
  });
  if (has_adapter || pattern->ends_with('*')) return has_adapter;
  throw usage_error(
      "lock {} needs a client program; use --client my_lock.py, or add --set "
      "'options.command=python3 my_lock.py' and select its servers with --topologies",
      lock.name);
}

std::vector<fault_subject> fault_subjects(const catalogue& known, const fault_request& wanted) {
  std::vector<fault_subject> all;
  for (const lock_kind& lock : known.locks()) {
    const std::string name(lock.name);
    if (lock.rows == row_place::only_rows) continue;
    if (is_named(lock, wanted)) all.push_back({name, &lock, {"lock=" + name}});
  }
  for (const chosen_client& client : read_clients(wanted.clients)) {
    std::erase_if(all, [&](const fault_subject& s) { return s.settings == client.settings(); });
    all.push_back({client.name, &known.lock(client.lock), client.settings()});
  }
  return all;
}

bool is_own_scenario(const std::string& name) {
  return names_a_job(name) &&
         std::ranges::count(workloads::fault_catalogue(), name, &workloads::scenario::name) == 0;
}

class fault_selector {
 public:
  fault_selector(const catalogue& known, const fault_request& wanted)
      : wanted_(wanted), subjects_(fault_subjects(known, wanted)) {}

  fault_selection select() {
    const std::vector<fault_target> all = fault_targets(wanted_);
    const auto targets =
        filtered(all, [this](const fault_target& t) { return t.matches(wanted_.topologies); });
    for (const workloads::scenario& s : workloads::fault_catalogue()) {
      if (is_wanted(s)) add_scenario(s, job_template(fmt::format("faults/{}", s.name)), targets);
    }
    for (const std::string& name : wanted_.scenarios) {
      if (is_own_scenario(name)) add_own_scenario(job_template(name), targets);
    }
    report_unused(unused_, wanted_);
    if (found_.trials.empty() && refusal_) std::rethrow_exception(refusal_);
    const bool has_own_client = std::ranges::any_of(
        subjects_, [](const fault_subject& s) { return is_own_client(s.lock->name); });
    if (!has_own_client &&
        std::ranges::count(targets, any_server_form, &fault_target::topology) > 0) {
      refuse_any_server();
    }
    for (const auto& [target, scenarios] : unsafe_) {
      found_.skipped.push_back(
          fmt::format("{}: {}: acts on the servers, which lockmark does only on a local: target",
                      target, joined(scenarios)));
    }
    for (const fault_subject& subject : subjects_) {
      if (backend_of(subject.lock->name) == "exec") add_skips(subject);
    }
    for (const fault_target& t : all) {
      if (!wanted_.targets.empty()) report_if_unused(t);
    }
    return found_;
  }

 private:
  void add_scenario(const workloads::scenario& s, const job_template& job,
                    const std::vector<fault_target>& targets) {
    config::job only_faults = job.draft();
    only_faults.rtt = {};  // a proxy adds it on any target
    for (const fault_target& t : targets) {
      if (!matches_any(s.topologies, t.topology)) continue;
      if (!t.is_local() && inject::needs_of(only_faults).own_servers) {
        unsafe_[t.name].emplace(s.name);
        continue;
      }
      for (const fault_subject& subject : subjects_) add_trials(s, job, subject, t);
    }
  }

  // A job runs on the chosen targets, or else on one server of each kind.
  void add_own_scenario(const job_template& job, const std::vector<fault_target>& targets) {
    const config::job whole = job.resolve(wanted_, {});
    if (whole.faults.empty()) {
      throw usage_error("the job {} has no faults; use lockmark run or lockmark table", job.name());
    }
    const bool chose_locks = !wanted_.locks.empty() || !wanted_.clients.empty();
    const std::string locks =
        chose_locks || whole.lock.empty() ? "*" : fmt::format("{0} */{0}", whole.lock);
    const std::string topologies = chosen_fault_targets(wanted_).empty()
                                       ? joined(backends::each<&backend::fault_topologies>, {}, " ")
                                       : "*";
    add_scenario({own_names_.emplace_back(job.name()), locks, {}, topologies, "", ""}, job,
                 targets);
  }

  void report_if_unused(const fault_target& t) {
    if (std::ranges::count(found_.trials, t.target, &fault_trial::target) > 0) return;
    check_local_name(t.target);
    if (found_.trials.empty()) return;  // the command is refused
    std::string reason = "it fits none of these locks and scenarios";
    if (unreachable_.contains(t.name)) reason = "the client could not connect to it";
    if (!t.matches(wanted_.topologies)) reason = "--topologies excludes it";
    if (unsafe_.contains(t.name)) {
      reason = "these scenarios need a local: target";
    } else {
      found_.skipped.push_back(fmt::format("{}: every scenario: {}", t.name, reason));
    }
    warn_of_unused_target(t.name, reason);
  }

  bool is_wanted(const workloads::scenario& s) const {
    return std::ranges::any_of(wanted_.scenarios, [&s](const std::string& name) {
      return name == "all" || matches_any(name, s.name);
    });
  }

  void add_trials(const workloads::scenario& s, const job_template& job,
                  const fault_subject& subject, const fault_target& t) {
    const lock_kind& lock = *subject.lock;
    if (!matches_any(s.locks, lock.name) || !runs_on(lock, t.topology)) return;
    const std::optional<features> has = features_on(subject, t);
    if (!has) {
      unreachable_.insert(t.name);
      return;
    }
    if (!workloads::concerns(s, lock.name, *has)) {
      lacking_[{subject.name, s.name}] = s.with.without(*has);
      return;
    }
    chosen_.emplace(subject.name, s.name);
    job_changes changes{.defaults = subject.settings};
    if (!s.options.empty()) changes.defaults.push_back(fmt::format("options.{}", s.options));
    const std::string row = fmt::format("{} {}{}{} on {}", s.name, subject.name,
                                        s.options.empty() ? "" : " ", s.options, t.name);
    for (std::uint64_t i = 0; i < wanted_.repeat; ++i) {
      changes.repetition = i;
      found_.trials.push_back({{row, i, std::string(s.name), job.resolve(wanted_, changes)},
                               t.target,
                               std::string(s.query),
                               t.label});
      if (i > 0) continue;
      std::ranges::move(unused_settings(job, wanted_, found_.trials.back().plan.job),
                        std::back_inserter(unused_));
    }
  }

  // Nothing if the user's adapter cannot connect to this kind of server.
  std::optional<features> features_on(const fault_subject& subject, const fault_target& t) {
    const lock_kind& lock = *subject.lock;
    if (!lock.takes_any_option) return lock.has;
    const std::string server =
        t.is_local() ? "local:" + t.topology.substr(0, t.topology.find('-')) : t.target;
    const auto [place, is_new] = declared_.try_emplace({subject.name, server});
    if (!is_new) return place->second;
    const config::job job =
        job_template("contended").resolve(wanted_, {.defaults = subject.settings});
    const option_values options = lock_options(lock, job);
    try {
      const declared_client client = ask_client(lock, options, resolve_target(server), job.prefix);
      // An adapter that declares nothing gets every scenario.
      place->second = client.lists_features ? client.has.without(feature::shared) : lock.has;
    } catch (const no_server&) {
      if (!refusal_) refusal_ = std::current_exception();
    }
    return place->second;
  }

  std::string reason_to_skip(const fault_subject& subject, std::string_view scenario) const {
    const auto lacking = lacking_.find({subject.name, scenario});
    if (lacking != lacking_.end()) return "needs the features " + to_string(lacking->second);
    const bool is_for_clients =
        std::ranges::any_of(workloads::fault_catalogue(), [&](const workloads::scenario& s) {
          return s.name == scenario && matches_any(s.locks, subject.lock->name);
        });
    return is_for_clients ? "needs servers that the client, --on or --topologies rules out"
                          : "depends on the commands of a built-in lock; use lockmark audit";
  }

  void add_skips(const fault_subject& subject) {
    std::map<std::string, std::set<std::string>> by_reason;
    for (const workloads::scenario& s : workloads::fault_catalogue()) {
      if (!is_wanted(s) || chosen_.contains({subject.name, s.name})) continue;
      by_reason[reason_to_skip(subject, s.name)].emplace(s.name);
    }
    for (const auto& [reason, scenarios] : by_reason) {
      found_.skipped.push_back(fmt::format("{}: {}: {}", subject.name, joined(scenarios), reason));
    }
  }

  using subject_and_scenario = std::pair<std::string, std::string_view>;

  const fault_request& wanted_;
  const std::vector<fault_subject> subjects_;
  fault_selection found_;
  std::deque<std::string> own_names_;  // of the jobs among the scenarios
  std::vector<unused_setting> unused_;
  std::set<subject_and_scenario> chosen_;
  std::map<subject_and_scenario, features> lacking_;
  std::map<std::string, std::set<std::string>> unsafe_;  // the scenarios that each target skips
  std::set<std::string> unreachable_;                    // targets on which a handshake failed
  // By subject and server.
  std::map<std::pair<std::string, std::string>, std::optional<features>> declared_;
  std::exception_ptr refusal_;  // the first failed handshake
};

}  // namespace

std::vector<std::string> chosen_fault_targets(const fault_request& wanted) {
  if (!wanted.targets.empty() || wanted.topologies == "*") return wanted.targets;
  std::vector<std::string> all;
  for (const fault_target& t : fault_targets(wanted)) {
    if (t.matches(wanted.topologies)) all.push_back(t.target);
  }
  return all;
}

fault_selection select_faults(const catalogue& known, const fault_request& wanted) {
  return fault_selector(known, wanted).select();
}

}  // namespace lockmark::cli
