#include "harness/job/operations.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/values/load_limits.hpp"

namespace lockmark::config {
namespace {

const std::vector<option<operation>>& operation_keys() {
  using namespace std::chrono_literals;
  static const std::vector<option<operation>> all{
      declare("weight", &operation::weight, "", ""),
      declare("keys", &operation::keys, "", ""),
      declare("key_set", &operation::key_set, "", ""),
      declare("keys_per_attempt", &operation::keys_per_attempt, "", {1, max_keys_per_attempt}, ""),
      declare("key_order", &operation::key_order, "", ""),
      declare("hold", &operation::hold, "", ""),
      declare("wait", &operation::wait, "", {1ns, 24h}, "")};
  return all;
}

operation inherited_from(const job& j, std::string name) {
  return {.name = std::move(name),
          .weight = 1,
          .keys = j.keys,
          .key_set = {},
          .keys_per_attempt = j.keys_per_attempt,
          .key_order = j.key_order,
          .hold = j.hold,
          .wait = j.wait};
}

std::string unknown_operation(const job& j, const std::string& name) {
  std::vector<std::string> known;
  for (const auto& [key, text] : j.operations) {
    if (key.ends_with(".weight")) known.push_back(key.substr(0, key.find('.')));
  }
  return fmt::format("unknown operation {}; {}, and a new one needs operations.{}.weight", name,
                     known.empty() ? "the job has none" : "the job has " + joined(known), name);
}

// Applies one setting, such as "batch.hold", to the last operation or to a new one.
std::optional<problem> read_setting(const job& j, const std::string& key, const std::string& text,
                                    std::vector<operation>& all) {
  const std::size_t dot = key.find('.');
  const std::string name = key.substr(0, dot);
  // In "order.create.hold", the name has a dot if it has a weight. Otherwise the setting has one.
  const std::string dotted = key.substr(0, key.rfind('.'));
  const bool has_weight = j.operations.contains(dotted + ".weight");
  if (auto wrong = operation_name_problem(has_weight ? dotted : name)) return wrong;
  if (dot == std::string::npos) {
    return problem{
        "expected the operation's settings, such as operations: {checkout: {weight: 9, hold: "
        "5ms}}"};
  }
  if (!j.operations.contains(name + ".weight")) return problem{unknown_operation(j, name)};
  if (all.empty() || all.back().name != name) all.push_back(inherited_from(j, name));
  const setting given{.key = key.substr(dot + 1), .text = text};
  if (auto wrong = apply(operation_keys(), all.back(), given)) return wrong;
  if (all.back().weight > 0 && all.back().weight <= 1e9) return std::nullopt;
  return problem{"must be above 0 and at most 1e9; remove an operation that should not run"};
}

std::optional<misfit> read_operations(const job& j, std::vector<operation>& all) {
  for (const auto& [key, text] : j.operations) {
    if (const auto wrong = read_setting(j, key, text, all)) {
      return misfit{"operations." + key, wrong->sentence};
    }
  }
  if (all.empty()) all.push_back(inherited_from(j, ""));
  return std::nullopt;
}

// Each key set is as large as its largest user. Private keys are never shared with other kinds of
// keys, and unique keys take what is left of the key space.
void place_keys(std::vector<operation>& all, std::uint64_t clients) {
  const auto is_unique = [](const operation& o) {
    return o.keys.kind == key_choice::shape::unique;
  };
  const auto set_of = [](const operation& o) { return std::pair(o.keys.is_private(), o.key_set); };
  std::map<std::pair<bool, std::string>, std::uint64_t> sets;
  for (operation& o : all) {
    if (is_unique(o)) continue;
    o.key_count = o.keys.count(clients);
    sets[set_of(o)] = std::max(sets[set_of(o)], o.key_count);
  }
  std::uint64_t used = 0;
  for (auto& [name, size_then_start] : sets) used += std::exchange(size_then_start, used);
  for (operation& o : all) {
    o.first_key = is_unique(o) ? used : sets.at(set_of(o));
    if (is_unique(o)) o.key_count = used < max_keys / 2 ? max_keys - used : max_keys / 2;
  }
}

// The job key that gave an operation this setting.
std::string source_of(const job& j, const operation& o, const std::string& key) {
  const std::string own = fmt::format("{}.{}", o.name, key);
  return j.operations.contains(own) ? "operations." + own : key;
}

std::optional<misfit> find_keys_misfit(const job& j, const operation& o) {
  const auto wrong = [&](std::string sentence) {
    return misfit{source_of(j, o, "keys_per_attempt"), std::move(sentence)};
  };
  if (o.first_key + o.key_count > max_keys) {
    return misfit{source_of(j, o, "keys"),
                  fmt::format("the operations together have more than {} keys", max_keys)};
  }
  if (o.keys_per_attempt == 1) return std::nullopt;
  const bool only_hot = o.keys.kind == key_choice::shape::hotspot && o.keys.hot_share == 1;
  const std::uint64_t offered = only_hot ? o.keys.hot_count() : o.keys.keys;
  if (o.keys_per_attempt > offered) {
    return wrong(fmt::format(
        "an attempt cannot take {} different keys, because {}: {} offers it only {}; use more "
        "keys, such as uniform({})",
        o.keys_per_attempt, source_of(j, o, "keys"), print_key_choice(o.keys), offered,
        5 * o.keys_per_attempt));
  }
  if (j.reentrancy > 1) return wrong("cannot be combined with reentrancy");
  if (!j.trace_file.empty())
    return wrong("cannot be combined with a trace, which has one key each");
  // A client makes one call at a time, so it renews nothing while it waits.
  if (j.renew && 3 * o.wait > 2 * j.lease) {
    return wrong(
        "with renew, the wait must be at most two thirds of the lease, because a client cannot "
        "renew its first keys while it waits for the next; lower wait or raise lease");
  }
  return std::nullopt;
}

}  // namespace

std::vector<operation> operations_of(const job& mixed) {
  std::vector<operation> all;
  read_operations(mixed, all);
  double weights = 0;
  for (const operation& o : all) weights += o.weight;
  for (operation& o : all) o.share = o.weight / weights;
  place_keys(all, mixed.clients_in_all());
  return all;
}

double mean_keys_per_attempt(const job& mixed) {
  double mean = 0;
  for (const operation& o : operations_of(mixed)) {
    mean += o.share * static_cast<double>(o.keys_per_attempt);
  }
  return mean;
}

std::uint32_t most_keys_per_attempt(const job& mixed) {
  const operation most = std::ranges::max(operations_of(mixed), {}, &operation::keys_per_attempt);
  return static_cast<std::uint32_t>(most.keys_per_attempt);
}

std::optional<misfit> find_attempt_misfit(const job& checked) {
  std::vector<operation> all;
  if (auto wrong = read_operations(checked, all)) return wrong;
  if (all.size() > max_operations) {
    return misfit{"operations",
                  fmt::format("the job has {} operations, but the limit is {}; merge similar ones",
                              all.size(), max_operations)};
  }
  if (!checked.operations.empty() && !checked.trace_file.empty()) {
    return misfit{"operations",
                  "cannot be combined with a trace, which gives each request its key"};
  }
  place_keys(all, checked.clients_in_all());
  for (const operation& o : all) {
    if (auto wrong = find_keys_misfit(checked, o)) return wrong;
  }
  if (checked.work == work_pool::none) return std::nullopt;
  if (checked.reentrancy > 1) return misfit{"work", "cannot be combined with reentrancy"};
  if (checked.connections.is_pool()) return std::nullopt;
  return misfit{"work", "needs a connection pool; set connections, such as pool(10)"};
}

operation check_operation(const job& mixed, const std::string& name, const std::string& where) {
  const std::vector<operation> all = operations_of(mixed);
  const auto found = std::ranges::find(all, name, &operation::name);
  if (found != all.end()) return *found;
  throw usage_error("{}: unknown operation {}; the job has {}", where, in_quotes(name),
                    mixed.operations.empty() ? "none" : joined(all, &operation::name));
}

bool all_operations_set(const job& mixed, const std::string& key) {
  return std::ranges::all_of(operations_of(mixed), [&](const operation& o) {
    return mixed.operations.contains(fmt::format("{}.{}", o.name, key));
  });
}

std::uint64_t job::key_count() const {
  std::uint64_t count = 0;
  for (const operation& o : operations_of(*this)) {
    count = std::max(count, o.first_key + o.key_count);
  }
  return count;
}

bool job::has_private_keys() const {
  return std::ranges::all_of(operations_of(*this), &key_choice::is_private, &operation::keys);
}

duration job::shortest_wait() const {
  return std::ranges::min(operations_of(*this), {}, &operation::wait).wait;
}

duration job::longest_wait() const {
  return std::ranges::max(operations_of(*this), {}, &operation::wait).wait;
}

bool job::has_steps() const {
  return work != work_pool::none || most_keys_per_attempt(*this) > 1;
}

}  // namespace lockmark::config
