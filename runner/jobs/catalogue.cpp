#include "runner/jobs/catalogue.hpp"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "drivers/backends.hpp"
#include "drivers/combined.hpp"
#include "drivers/exec/exec.hpp"
#include "drivers/faulty/faulty.hpp"
#include "drivers/memory/memory.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/job_file.hpp"
#include "harness/job/option.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::cli {
namespace {

constexpr std::string_view faulty_prefix = "faulty/";

template <class Kinds>
const auto& find(const Kinds& kinds, std::string_view what, std::string_view name) {
  const auto found = std::ranges::find(kinds, name, &Kinds::value_type::name);
  if (found != kinds.end()) return *found;
  std::vector<std::string_view> known;
  for (const auto& k : kinds) known.push_back(k.name);
  constexpr std::size_t few = 5;
  if (known.size() <= few) {
    throw usage_error("unknown {} \"{}\"; choose from {}", what, name, fmt::join(known, ", "));
  }
  throw usage_error("unknown {} \"{}\"; did you mean {}? See lockmark list", what, name,
                    config::nearest_name(name, {known.begin(), known.end()}));
}

// A driver knows one spelling of each value. Returns that spelling of a boolean, duration or count,
// or nothing if the option does not accept the value in any form.
std::optional<std::string> accepted_spelling(const lock_option& option, const std::string& value) {
  std::vector<std::string> spellings{value, config::folded(value)};
  if (const auto flag = config::parse_bool(value)) {
    spellings.insert(spellings.end(),
                     {config::print_bool(*flag), *flag ? "yes" : "no", *flag ? "on" : "off"});
  } else if (const auto time = config::parse_duration(value)) {
    const std::int64_t ns = time->count();
    if (ns % 1'000'000'000 == 0) spellings.push_back(fmt::format("{}s", ns / 1'000'000'000));
    if (ns % 1'000'000 == 0) spellings.push_back(fmt::format("{}ms", ns / 1'000'000));
    if (ns % 1'000 == 0) spellings.push_back(fmt::format("{}us", ns / 1'000));
  } else if (const auto count = config::parse_count(value)) {
    spellings.push_back(config::print_count(*count));
  }
  const auto found =
      std::ranges::find_if(spellings, [&](const std::string& s) { return option.allows(s); });
  return found == spellings.end() ? std::nullopt : std::optional{*found};
}

}  // namespace

catalogue::catalogue(std::vector<lock_kind> extra_locks)
    : locks_(std::move(extra_locks)), workloads_(workloads::all()) {
  for (const backend& b : backends::all) {
    locks_.append_range(b.locks());
    if (b.lockless_strategies != nullptr) locks_.append_range(b.lockless_strategies());
  }
  for (const auto& kinds :
       {exec::kinds(), memory::kinds(), memory::shared_kinds(), faulty::kinds()}) {
    locks_.append_range(kinds);
  }
  add_versions();
  user_client_ = lock("exec/lock");
  user_client_.has = user_client_.has | feature::reentrant;
}

void catalogue::add_versions() {
  for (const lock_kind& kind : locks_) {
    if (!kind.readers.empty()) {
      with_readers_.emplace(kind.name, with_readers(kind, find(locks_, "lock", kind.readers)));
    }
    if (kind.name.starts_with(faulty_prefix) || kind.rows == row_place::only_rows) continue;
    const std::string& name =
        faulty_names_.emplace_back(fmt::format("{}{}", faulty_prefix, kind.name));
    faulty_.push_back(faulty::version_of(kind, name));
    if (backend_of(kind.name) == "exec") {
      constexpr feature token = feature::fencing_token;
      for (lock_kind variant : {kind, faulty_.back()}) {
        variant.has = kind.has.has(token) ? kind.has.without(token) : kind.has | token;
        token_variants_.push_back(std::move(variant));
      }
    }
    const auto both = with_readers_.find(kind.name);
    if (both != with_readers_.end()) {
      with_readers_.emplace(name, faulty::version_of(both->second, name));
    }
  }
}

const lock_kind& catalogue::lock(std::string_view name) const {
  const auto worse = std::ranges::find(faulty_, name, &lock_kind::name);
  return worse == faulty_.end() ? find(locks_, "lock", name) : *worse;
}

const lock_kind& catalogue::with_kind(const lock_kind& lock, const config::job& job) const {
  const auto kind = job.options.find("kind");
  if (kind == job.options.end()) return lock;
  const features wanted = exec::features_with_kind(lock, kind->second);
  const auto variant = std::ranges::find_if(token_variants_, [&](const lock_kind& other) {
    return other.name == lock.name && other.has == wanted;
  });
  return variant == token_variants_.end() ? lock : *variant;
}

const lock_kind& catalogue::lock_for(const config::job& job) const {
  const lock_kind& named = lock(job.lock);
  // The adapter's handshake decides whether it has these modes.
  if (named.name == user_client_.name && (job.read_share > 0 || job.reentrancy > 1))
    return user_client_;
  if (job.read_share == 0) return with_kind(named, job);
  const auto both = with_readers_.find(named.name);
  if (both != with_readers_.end()) return both->second;
  std::vector<std::string_view> known;
  for (const lock_kind& kind : locks_) {
    if (!kind.readers.empty()) known.push_back(kind.name);
  }
  throw usage_error("read_share: {} has no matching read lock; choose from {}", named.name,
                    fmt::join(known, ", "));
}

const workload_kind& catalogue::workload(std::string_view name) const {
  return find(workloads_, "workload", name);
}

const workload_kind& catalogue::workload_for(const lock_kind& lock, const config::job& job) const {
  return workload(job.workload == "auto" ? natural_workload(lock, job) : job.workload);
}

std::string_view catalogue::natural_workload(const lock_kind& lock, const config::job& job) const {
  const bool needs_steps = job.has_steps() && !lock.has.has(feature::optimistic);
  const auto fits = [&](const workload_kind& w) {
    return w.needs.without(lock.has).empty() && w.opposes.without(lock.has) == w.opposes &&
           (w.has_steps || !needs_steps);
  };
  return std::ranges::find_if(workloads_, fits)->name;
}

std::string_view catalogue::usual_lock(std::string_view form, const config::job& job) const {
  std::vector<std::string_view> usual =
      lockmark::split(backends::of<&backend::default_locks>(form), ' ');
  usual.insert(usual.end(), {"memory/lock", "memory/write", "exec/lock"});
  features wanted;
  if (job.reentrancy > 1) wanted = feature::reentrant;
  for (const std::string_view name : usual) {
    const auto known = std::ranges::find(locks_, name, &lock_kind::name);
    if (known == locks_.end() || !runs_on(*known, form)) continue;
    if (job.read_share > 0 && known->readers.empty()) continue;
    if (wanted.without(known->has).empty()) return known->name;
  }
  const std::string asked = job.read_share > 0 ? "a read lock for read_share" : to_string(wanted);
  throw usage_error(
      "no default lock on {} has the features that the job needs ({}); choose a lock with --set "
      "lock=...",
      form, asked);
}

std::string_view backend_of(std::string_view lock) {
  return lock.substr(0, lock.find('/'));
}

bool runs_on(const lock_kind& lock, std::string_view form) {
  return matches_any(lock.topologies, form);
}

std::string needed_target(const lock_kind& lock) {
  constexpr std::string_view login = "[user:pass@]";  // which would be redacted
  std::vector<std::string> forms;
  for (const config::scheme& s : config::schemes()) {
    if (s.tls || s.topology.empty() || !runs_on(lock, s.topology)) continue;
    std::string& form = forms.emplace_back(s.usage);
    if (const auto at = form.find(login); at != std::string::npos) form.erase(at, login.size());
  }
  constexpr std::size_t most_forms = 3;
  if (forms.empty() || forms.size() > most_forms)
    return "see lockmark list " + std::string(lock.name);
  return fmt::format("{} needs a target of the form {}", lock.name,
                     joined(distinct(forms), {}, " or "));
}

std::vector<std::string> option_errors(const lock_kind& lock, const config::job& job) {
  std::vector<std::string> errors;
  for (const auto& [name, value] : job.options) {
    const auto option = std::ranges::find(lock.options, name, &lock_option::name);
    if (option == lock.options.end() && !lock.takes_any_option) {
      errors.push_back(fmt::format(
          "options.{}: lock {} has no such option (available options: {})", name, lock.name,
          lock.options.empty() ? "none" : joined(lock.options, &lock_option::name)));
    } else if (option != lock.options.end() && !accepted_spelling(*option, value)) {
      errors.push_back(fmt::format("options.{}: \"{}\" is not valid for lock {}; expected {}", name,
                                   value, lock.name, option->values));
    }
  }
  return errors;
}

option_values lock_options(const lock_kind& lock, const config::job& job) {
  if (const auto errors = option_errors(lock, job); !errors.empty())
    throw usage_error(config::error_list(errors));
  option_values all(job.options.begin(), job.options.end());
  for (const lock_option& o : lock.options) {
    const auto [place, is_new] = all.emplace(o.name, o.preset);
    if (!is_new) place->second = accepted_spelling(o, place->second).value_or("");
  }
  if (lock.rows == row_place::second_target || job.row_isolation == config::isolation_level::server)
    return all;
  // The rows are in the lock's own transactions.
  const std::string level = config::text_form<config::isolation_level>::print(job.row_isolation);
  std::string& chosen = all["isolation"];
  if (!chosen.empty() && chosen != "server" && chosen != level) {
    throw usage_error(
        "resource.isolation: {} contradicts options.isolation={}, because {} locks and writes its "
        "rows in one transaction; set only one of them",
        level, chosen, lock.name);
  }
  chosen = level;
  return all;
}

}  // namespace lockmark::cli
