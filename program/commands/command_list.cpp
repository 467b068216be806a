#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "drivers/exec/library_options.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"
#include "runner/console/terminal.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {
namespace {

struct list_options {
  std::vector<std::string> locks;  // globs; empty: all
  std::string on;                  // a topology or a target; empty: all
  std::string format = "text";
  bool verbose = false;
};

// A pattern selects the locks whose names it matches. If there are none, it is a word to search for
// in their names and descriptions.
std::vector<std::string> selected_names(const catalogue& known, const list_options& g) {
  std::vector<std::string> names;
  for (const std::string& word : g.locks) {
    const auto has_name = [&](const lock_kind& lock) { return matches_any(word, lock.name); };
    const auto has_word = [&](const lock_kind& lock) {
      const std::string text =
          fmt::format("{}\n{}\n{}\n{}\n{}\n{}", joined(lock.options, &lock_option::name), lock.name,
                      lock.summary, lock.algorithm, to_string(lock.has), name_of(lock.promises));
      return lower_case(text).find(lower_case(word)) != std::string::npos;
    };
    const bool is_name = std::ranges::any_of(known.locks(), has_name);
    if (!is_name && std::ranges::none_of(known.locks(), has_word)) {
      if (word.find('/') != std::string::npos) known.lock(word);  // throws
      throw usage_error("no lock has \"{}\" in its name or description; see lockmark list", word);
    }
    for (const lock_kind& lock : known.locks()) {
      if (is_name ? has_name(lock) : has_word(lock)) names.emplace_back(lock.name);
    }
  }
  return names;
}

std::vector<const lock_kind*> wanted(const catalogue& known, const list_options& g) {
  const std::vector<std::string> names = selected_names(known, g);
  const bool is_target = g.on.find_first_of(":=/") != g.on.npos;
  const std::string form = is_target ? expected_form(target_for(g.on, false)) : g.on;
  std::vector<const lock_kind*> all;
  for (const lock_kind& lock : known.locks()) {
    if (!g.locks.empty() && std::ranges::count(names, lock.name) == 0) continue;
    if (form.empty() || runs_on(lock, form)) all.push_back(&lock);
  }
  if (!all.empty()) return all;
  throw usage_error(
      "--on: no matching lock runs on \"{}\"; lockmark list --verbose shows the topologies of each "
      "lock",
      g.on);
}

std::string_view waiting_of(const lock_kind& lock) {
  if (lock.has.has(feature::optimistic)) return "conflict";
  return lock.has.has(feature::server_wait) ? "server-side wait" : "polling";
}

nlohmann::ordered_json as_json(const lock_kind& lock) {
  nlohmann::ordered_json j;
  j["lock"] = lock.name;
  j["summary"] = lock.summary;
  j["needs_write"] = lock.rows == row_place::only_rows;
  j["topologies"] = words_in(lock.topologies, " ");
  j["features"] = nlohmann::ordered_json::array();
  for (const auto& [bit, name] : feature_names) {
    if (lock.has.has(bit)) j["features"].push_back(name);
  }
  j["wait_mode"] = waiting_of(lock);
  j["safety_class"] = name_of(lock.promises);
  j["algorithm"] = lock.algorithm;
  if (lock.cost.commands > 0) {
    j["commands"] = lock.cost.commands;
    j["round_trips"] = lock.cost.round_trips;
  }
  j["options"] = nlohmann::ordered_json::array();
  for (const lock_option& o : lock.options) {
    j["options"].push_back(
        {{"name", o.name}, {"values", o.values}, {"default", o.preset}, {"help", o.help}});
  }
  return j;
}

void print_json(const std::vector<const lock_kind*>& locks) {
  auto all = nlohmann::ordered_json::array();
  for (const lock_kind* lock : locks) all.push_back(as_json(*lock));
  fmt::print("{}\n", all.dump(2));
}

void print_markdown(const std::vector<const lock_kind*>& locks) {
  fmt::print(
      "| lock | waiting | safety | lease | session-bound | fencing token | fair | reentrant | "
      "shared | commands (round trips) | based on |\n"
      "|---|---|---|---|---|---|---|---|---|---|---|\n");
  for (const lock_kind* lock : locks) {
    const auto mark = [&](feature f) { return lock->has.has(f) ? "x" : ""; };
    const std::string_view lease = lock->has.has(feature::renewable) ? "renewable"
                                   : lock->has.has(feature::lease)   ? "fixed"
                                                                     : "";
    const std::string cost = lock->cost.commands == 0 ? ""
                                                      : fmt::format("{} ({})", lock->cost.commands,
                                                                    lock->cost.round_trips);
    fmt::print("| `{}` | {} | {} | {} | {} | {} | {} | {} | {} | {} | {} |\n", lock->name,
               waiting_of(*lock), name_of(lock->promises), lease, mark(feature::session_bound),
               mark(feature::fencing_token), mark(feature::fair), mark(feature::reentrant),
               mark(feature::shared), cost, lock->algorithm);
  }
}

// The list of all locks only names the options of their libraries.
void print_options(const lock_kind& lock, bool is_selection) {
  const auto brief = is_selection ? std::vector<lock_option>{} : exec::library_options(lock.name);
  for (const lock_option& o : lock.options) {
    if (std::ranges::count(brief, o.name, &lock_option::name) > 0) continue;
    const std::string preset = o.preset.empty() ? "" : fmt::format("; default {}", o.preset);
    print_columns(fmt::format("  options.{} ({}{})\n      {}\n", o.name, o.values, preset, o.help));
  }
  if (brief.empty()) return;
  print_columns(fmt::format("  library options: {} (see lockmark list {})\n",
                            joined(brief, &lock_option::name), lock.name));
}

void print_text(const std::vector<const lock_kind*>& locks, bool is_selection) {
  for (const lock_kind* lock : locks) {
    print_columns(fmt::format("{}  {}\n", lock->name, lock->summary));
    print_columns(fmt::format("  runs on: {}; safety: {}; features: {}\n", lock->topologies,
                              name_of(lock->promises), to_string(lock->has)));
    if (lock->cost.commands > 0) {
      print_columns(fmt::format("  acquire and release take {} commands in {} round trips\n",
                                lock->cost.commands, lock->cost.round_trips));
    }
    print_options(*lock, is_selection);
  }
}

// The features that matter most in choosing a lock.
std::string main_features(const lock_kind& lock) {
  constexpr std::array shown{
      std::pair{feature::lease, "lease"},   std::pair{feature::fencing_token, "token"},
      std::pair{feature::fair, "fair"},     std::pair{feature::reentrant, "reentrant"},
      std::pair{feature::shared, "shared"}, std::pair{feature::optimistic, "optimistic"}};
  std::vector<std::string_view> found;
  for (const auto& [bit, name] : shown) {
    if (lock.has.has(bit)) found.emplace_back(name);
  }
  return found.empty() ? "-" : joined(found);
}

void print_one_line_each(const std::vector<const lock_kind*>& locks) {
  constexpr const char* columns = "{:<25}  {:<11}  {}\n";
  const bool is_terminal = is_brief(stdout, false);
  if (is_terminal) fmt::print(columns, "lock", "safety", "features");
  for (const lock_kind* lock : locks) {
    fmt::print(columns, lock->name, name_of(lock->promises),
               is_own_client(lock->name) ? "those of your own client" : main_features(*lock));
  }
  if (is_terminal) fmt::print("\nDescription and options: lockmark list {}\n", locks.front()->name);
}

}  // namespace

command_action list_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<list_options>();
  app.add_option("locks", g->locks,
                 "list only the locks that match these glob patterns, such as 'redis/*', or have "
                 "these words in their description");
  declare(app, "--on", g->on, "TARGET",
          "list only the locks that run on this target or topology, such as redis-cluster");
  declare_format(app, g->format, "output format", {"text", "json", "md"});
  app.add_flag("--verbose", g->verbose,
               "describe each lock and its options, which is the default for a single lock");
  app.footer("Examples:\n  lockmark list --on redis\n  lockmark list redis/lua");
  return [&known = c.known, g] {
    const auto locks = wanted(known, *g);
    if (g->format == "json") {
      print_json(locks);
    } else if (g->format == "md") {
      print_markdown(locks);
    } else if (!g->verbose && locks.size() > 1) {
      print_one_line_each(locks);
    } else {
      print_text(locks, !g->locks.empty());
      if (locks.size() < known.locks().size()) return 0;
      fmt::print("\nWorkloads:\n");
      for (const workload_kind& w : known.workloads())
        print_columns(fmt::format("{:<25}  {}\n", w.name, w.summary));
    }
    return 0;
  };
}

}  // namespace lockmark::cli
