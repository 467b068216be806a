#include "program/commands/explain.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <vector>

#include "harness/job/connections.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::cli {
namespace {

using config::job;
using config::loop_kind;
using config::print_duration;

std::string clients_of(const job& j) {
  const bool is_sized = j.sizes_clients && j.arrives_by_rate();
  if (j.clients_in_all() == 1) return is_sized ? "as many clients as the rate needs" : "1 client";
  std::string text = fmt::format("{}{} clients", is_sized ? "at least " : "", j.clients_in_all());
  if (j.instances > 1) text += fmt::format(" ({} instances with {} each)", j.instances, j.clients);
  if (j.connections != connection_mode{})
    text += fmt::format(" using {} connections", config::print_connections(j.connections));
  if (j.participants > 0) text += fmt::format(" in {} separate processes", j.participants);
  return text;
}

std::string pause_of(const job& j) {
  if (j.think.always_zero()) return "immediately";
  return fmt::format("after a think time of {}", config::print_distribution(j.think));
}

std::string describe_stages(const job& j) {
  std::vector<std::string> parts;
  for (const config::load_stage& s : config::stages_of(j).stages) {
    if (j.ramps_clients()) {
      parts.push_back(fmt::format("{} from {:.0f} to {:.0f} clients", print_duration(s.length),
                                  s.from_clients, s.to_clients));
      continue;
    }
    const std::string from =
        s.from_per_s == s.to_per_s ? "" : fmt::format("{:g}/s to ", s.from_per_s);
    parts.push_back(fmt::format("{} at {}{:g}/s", print_duration(s.length), from, s.to_per_s));
  }
  return fmt::format("{}", fmt::join(parts, ", then "));
}

std::string load_of(const job& j) {
  if (j.burst > 0) {
    return fmt::format("A burst of {} requests {}, with {}.", j.burst,
                       j.rate ? "at " + config::print_rate(*j.rate) : "at once",
                       j.sizes_clients ? "a client for each" : clients_of(j));
  }
  if (!j.trace_file.empty())
    return fmt::format("Replay of {} at {:g} times its recorded speed, with {}.", j.trace_file,
                       j.trace_speed, clients_of(j));
  if (j.ramps_clients()) return fmt::format("Closed loop in stages: {}.", describe_stages(j));
  if (!j.stages.empty())
    return fmt::format("Open loop in stages, with {}: {}.", clients_of(j), describe_stages(j));
  const std::string rate = j.rate ? config::print_rate(*j.rate) : "";
  const std::string clients = clients_of(j);
  switch (j.loop) {
    case loop_kind::closed:
      return fmt::format(
          "Closed loop with {}. When an attempt ends, the client starts the next one {}.", clients,
          pause_of(j));
    case loop_kind::open:
      return fmt::format(
          "Open loop at a constant rate of {}, with {}. Attempts arrive whether or not earlier "
          "attempts have ended.",
          rate, clients);
    case loop_kind::poisson:
      return fmt::format(
          "Open loop with random arrivals at an average of {}, with {}. Attempts arrive whether or "
          "not earlier attempts have ended.",
          rate, clients);
    case loop_kind::partly_open:
      return fmt::format(
          "Partly open loop with {3}. Sessions arrive at random, {0} on average, and make {1} "
          "attempts each. Within a session, the next attempt starts {2}.",
          rate, j.cycles, pause_of(j), clients);
  }
  return "";
}

std::string keys_of(const job& j, const config::operation& o) {
  using shape = config::key_choice::shape;
  const std::string keys = config::print_key_choice(o.keys);
  const std::string set = o.key_set.empty() ? "" : " in the key set " + o.key_set;
  if (o.keys_per_attempt > 1) {
    return fmt::format("Each attempt draws {} keys from {}{}, and takes them in {} order.",
                       o.keys_per_attempt, keys, set,
                       config::text_form<config::key_ordering>::print(o.key_order));
  }
  if (!j.trace_file.empty()) return "Each key in the trace is mapped to a key of the run.";
  if (o.keys.kind == shape::unique) return "Each attempt uses a new key.";
  if (o.keys.kind == shape::one) return fmt::format("All clients compete for the same key{}.", set);
  if (o.keys.kind == shape::own) return "Each client uses a different key.";
  return fmt::format("Each attempt draws its key from {}{}.", keys, set);
}

std::string attempt_of(const job& j, const config::operation& o) {
  const std::string hold = config::print_distribution(o.hold);
  std::string text = o.hold.always_zero() ? "A client releases the lock as soon as it is granted"
                                          : fmt::format("A client holds the lock for {}", hold);
  if (!j.trace_file.empty()) text += ", unless the trace has a hold time for the request";
  if (j.work != work_pool::none) {
    text += fmt::format(", after a query on a second connection from {} pool",
                        j.work == work_pool::same ? "the same" : "another");
  }
  text += fmt::format(
      ". An attempt times out after {}. If the lock uses a lease, the lease lasts {}{}",
      print_duration(o.wait), print_duration(j.lease), j.renew ? " and is renewed" : "");
  if (j.read_share > 0)
    text += fmt::format(". {:g} % of attempts take the read lock", 100 * j.read_share);
  return text;
}

// "pause holder at 500ms, for 3s" of the keys "1.do", "1.who", "1.at", "1.for".
std::vector<std::string> faults_of(const job& j) {
  std::map<int, std::map<std::string, std::string>> all;
  for (const auto& [key, value] : j.faults) {
    const auto dot = key.find('.');
    all[std::stoi(key.substr(0, dot))][key.substr(dot + 1)] = value;
  }
  std::vector<std::string> said;
  for (auto& [number, fault] : all) {
    std::string text = fault["do"];
    if (fault.contains("who")) text += " " + fault["who"];
    if (fault.contains("at")) text += " at " + fault["at"];
    for (const auto& [key, value] : fault) {
      if (key != "do" && key != "who" && key != "at") text += fmt::format(", {} {}", key, value);
    }
    said.push_back(std::move(text));
  }
  return said;
}

std::string measurement_of(const job& j) {
  std::vector<std::string> until;
  if (j.stop_samples > 0) until.push_back(fmt::format("{} samples", j.stop_samples));
  if (j.stop_owner_changes > 0) {
    until.push_back(fmt::format("{} owner changes", j.stop_owner_changes));
  }
  const std::string time = print_duration(j.stop_duration);
  if (until.empty()) return fmt::format("{} of measurement", time);
  if (j.stop_duration.count() > 0) until.push_back(time);
  return fmt::format("measurement until the run reaches {} (at most {})", fmt::join(until, " and "),
                     print_duration(j.stop_at_most));
}

std::string time_of(const job& j) {
  if (!j.trace_file.empty()) return "The run lasts as long as the replay.";
  if (j.burst > 0) return "The run lasts until the last request has ended.";
  std::vector<std::string> parts;
  if (j.floor.count() > 0) {
    parts.push_back(fmt::format("{} to measure lockmark's own overhead", print_duration(j.floor)));
  }
  if (j.warmup.count() > 0) {
    parts.push_back(fmt::format("{} of warm-up", print_duration(j.warmup)));
  }
  parts.push_back(measurement_of(j));
  const duration before = j.floor + j.warmup;
  const bool by_time = j.stop_samples == 0 && j.stop_owner_changes == 0;
  const duration least = before + j.stop_duration;
  const duration most = by_time ? least : before + j.stop_at_most;
  const std::string in_all =
      least == most ? print_duration(least)
                    : fmt::format("{} to {}", print_duration(least), print_duration(most));
  return fmt::format(
      "{}. The total is {}, plus the time to start servers and finish pending attempts.",
      fmt::join(parts, ", then "), in_all);
}

}  // namespace

std::string explained(const named_job& named, const std::string& idea) {
  const job& j = named.job;
  std::string text = fmt::format("{}{}{}\n", named.name, idea.empty() ? "" : ": ", idea);
  if (!j.lock.empty()) text += fmt::format("lock     {}\n", j.lock);
  text += fmt::format("load     {}\n", load_of(j));
  for (const config::operation& o : config::operations_of(j)) {
    if (!o.name.empty())
      text += fmt::format("mix      {} makes {:.3g} % of the attempts.\n", o.name, 100 * o.share);
    text += fmt::format("keys     {}\n", keys_of(j, o));
    text += fmt::format("attempt  {}.\n", attempt_of(j, o));
  }
  if (j.writes()) {
    text += fmt::format(
        "write    Each holder reads a database row, updates it and commits ({}). The stock is "
        "{}.\n",
        config::text_form<config::write_mode>::print(j.write),
        j.stock == 0 ? "unlimited" : fmt::format("{} for each key", j.stock));
  }
  if (j.max_retries) text += fmt::format("retries  At most {} for each key.\n", *j.max_retries);
  for (const std::string& fault : faults_of(j)) text += fmt::format("fault    {}\n", fault);
  if (j.is_standby())
    text += "standby  The hold outlasts the run, which measures the time to take over.\n";
  return text + fmt::format("time     {}\n", time_of(j));
}

}  // namespace lockmark::cli
