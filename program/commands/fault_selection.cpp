#include "program/commands/fault_selection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "deploy/local/topology.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "program/runner/client_features.hpp"
#include "program/runner/jobs.hpp"
#include "workloads/fault_catalogue.hpp"

namespace lockmark::cli {
namespace {

trial trial_of(const workloads::scenario& s, const lock_kind& lock, const std::string& topology,
               const std::vector<std::string>& set, std::uint64_t repetition) {
  trial t;
  t.title = fmt::format("{} {} on {}", s.name, lock.name, topology);
  t.job = fmt::format("faults/{}", s.name);
  t.topology = topology;
  t.query = s.query;
  t.set = phase_of(t.job, repetition);
  t.set.insert(t.set.end(), {fmt::format("lock={}", lock.name), seed_of(repetition)});
  if (!s.options.empty()) t.set.push_back(fmt::format("options.{}", s.options));
  t.set.insert(t.set.end(), set.begin(), set.end());
  return t;
}

class fault_selector {
 public:
  fault_selector(const catalogue& known, const fault_request& wanted)
      : known_(known), wanted_(wanted) {}

  fault_selection select() {
    for (const workloads::scenario& s : workloads::fault_catalogue()) {
      if (!is_wanted(s)) continue;
      for (const local::topology& t : local::topologies()) {
        if (!matches_any(s.topologies, t.name) || !matches_any(wanted_.topologies, t.name))
          continue;
        for (const lock_kind& lock : known_.locks()) add_trials(s, lock, t.name);
      }
    }
    if (found_.trials.empty() && refusal_) std::rethrow_exception(refusal_);
    for (const lock_kind& lock : known_.locks()) {
      if (backend_of(lock.name) == "exec" && is_wanted(lock)) add_skips(lock);
    }
    return found_;
  }

 private:
  bool is_wanted(const workloads::scenario& s) const {
    return std::ranges::any_of(wanted_.scenarios, [&s](const std::string& name) {
      return name == "all" || matches_any(name, s.name);
    });
  }

  bool is_wanted(const lock_kind& lock) const {
    if (!matches_any(wanted_.locks, lock.name)) return false;
    if (backend_of(lock.name) != "exec") return true;
    if (!lock.takes_any_option) return wanted_.locks != "*";
    const bool has_adapter = std::ranges::any_of(wanted_.set, [](const std::string& s) {
      return s.starts_with("options.command=") || s.starts_with("options.client=");
    });
    if (has_adapter || wanted_.locks.ends_with('*')) return has_adapter;
    throw usage_error(
        "lock {} needs a client program; use --client my_lock.py, or add --set "
        "'options.command=python3 my_lock.py' and select its servers with --topologies",
        lock.name);
  }

  void add_trials(const workloads::scenario& s, const lock_kind& lock,
                  const std::string& topology) {
    if (!matches_any(s.locks, lock.name) || !runs_on(lock, topology) || !is_wanted(lock)) return;
    const std::optional<features> has = features_on(lock, topology);
    if (!has) return;
    if (!workloads::concerns(s, lock.name, *has)) {
      lacking_[{lock.name, s.name}] = s.with.without(*has);
      return;
    }
    chosen_.emplace(lock.name, s.name);
    for (std::uint64_t i = 0; i < wanted_.repeat; ++i) {
      found_.trials.push_back(trial_of(s, lock, topology, wanted_.set, i));
    }
  }

  // Nothing if the user's adapter cannot connect to this kind of server.
  std::optional<features> features_on(const lock_kind& lock, const std::string& topology) {
    if (!lock.takes_any_option) return lock.has;
    const std::string server = topology.substr(0, topology.find('-'));
    const auto [place, is_new] = declared_.try_emplace(server);
    if (!is_new) return place->second;
    const option_values options = lock_options(lock, find_job("contended", wanted_.set).job);
    try {
      const declared_client client = ask_client(lock, options, resolve_target("local:" + server));
      // An adapter that declares nothing gets every scenario.
      place->second = client.lists_features ? client.has.without(feature::shared) : lock.has;
    } catch (const no_server&) {
      if (!refusal_) refusal_ = std::current_exception();
    }
    return place->second;
  }

  std::string reason_to_skip(const lock_kind& lock, std::string_view scenario) const {
    const auto lacking = lacking_.find({lock.name, scenario});
    if (lacking != lacking_.end()) return "needs the features " + to_string(lacking->second);
    const bool is_for_clients =
        std::ranges::any_of(workloads::fault_catalogue(), [&](const workloads::scenario& s) {
          return s.name == scenario && matches_any(s.locks, lock.name);
        });
    return is_for_clients ? "needs servers that the client or --topologies rules out"
                          : "depends on the commands of a built-in lock; use lockmark audit";
  }

  void add_skips(const lock_kind& lock) {
    std::map<std::string, std::set<std::string>> by_reason;
    for (const workloads::scenario& s : workloads::fault_catalogue()) {
      if (!is_wanted(s) || chosen_.contains({lock.name, s.name})) continue;
      by_reason[reason_to_skip(lock, s.name)].emplace(s.name);
    }
    for (const auto& [reason, scenarios] : by_reason) {
      found_.skipped.push_back(fmt::format("{}: {}: {}", lock.name, joined(scenarios), reason));
    }
  }

  using lock_and_scenario = std::pair<std::string_view, std::string_view>;

  const catalogue& known_;
  const fault_request& wanted_;
  fault_selection found_;
  std::set<lock_and_scenario> chosen_;
  std::map<lock_and_scenario, features> lacking_;
  std::map<std::string, std::optional<features>> declared_;  // by kind of server
  std::exception_ptr refusal_;                               // the first failed handshake
};

}  // namespace

fault_selection select_faults(const catalogue& known, const fault_request& wanted) {
  return fault_selector(known, wanted).select();
}

}  // namespace lockmark::cli
