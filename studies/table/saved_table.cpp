#include "studies/table/saved_table.hpp"

#include <algorithm>
#include <array>
#include <ranges>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/input_file.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::cli {
namespace {

using table_json = nlohmann::ordered_json;

// In the order of report::layout.
constexpr std::array<std::string_view, 4> layout_names{"overview", "topologies", "sweep",
                                                       "by_scenario"};

struct saved_row {
  std::string name, lock, client_file, implementation, safety_class, scenario, target, sweep_value,
      failure;
  std::vector<std::string> runs{}, trials{};
  LOCKMARK_FIELDS(name, lock, client_file, implementation, safety_class, scenario, target,
                  sweep_value, failure, runs, trials)
};

struct saved_scenario {
  std::string title, job;
  LOCKMARK_FIELDS(title, job)
};

// The `details` of the index.
struct saved_table {
  std::string layout;
  std::uint64_t repeats = 1;
  bool fastest_first = false, full = false;
  std::string sweep_key;
  std::vector<std::string> sweep_values;
  std::vector<saved_scenario> scenarios{};
  std::vector<saved_row> rows{};
  LOCKMARK_FIELDS(layout, repeats, fastest_first, full, sweep_key, sweep_values, scenarios, rows)
};

// A row of table.json, which is all that older versions saved.
struct exported_row {
  std::string lock, implementation, safety_class, scenario, topology, sweep, run;
  std::vector<std::string> runs, reasons;
  LOCKMARK_FIELDS(lock, implementation, safety_class, scenario, topology, sweep, run, runs, reasons)
};

// Both formats have the options at the end of the text: "two scripts [release=del]".
report::lock_implementation read_implementation(const std::string& text, const std::string& lock) {
  // The label or the path of the user's own client may itself contain " [".
  const std::size_t at = lock == "exec/lock" ? text.find(" [") : text.rfind(" [");
  report::lock_implementation read{text.substr(0, at)};
  if (at == std::string::npos) return read;
  const std::string items = text.substr(at + 2, text.size() - at - 3);
  for (const auto part : std::views::split(items, std::string_view(", "))) {
    const std::string item(std::from_range, part);
    const std::size_t sign = item.find('=', 1);
    read.options.emplace_back(sign == item.npos ? "" : item.substr(0, sign), item.substr(sign + 1));
  }
  return read;
}

report::recorded_run run_named(const std::string& name, const std::filesystem::path& file) {
  return report::read_run(file.parent_path() / checked_run_name(name, file.string()));
}

table_record table_in_index(const saved_table& saved, const std::filesystem::path& file) {
  table_record table;
  const auto* const shape = std::ranges::find(layout_names, saved.layout);
  if (shape == layout_names.end()) throw usage_error("{}: has an unknown layout", file.string());
  table.shape = static_cast<report::layout>(shape - layout_names.begin());
  table.repeats = saved.repeats;
  table.fastest_first = saved.fastest_first;
  table.full = saved.full;
  table.sweep_key = saved.sweep_key;
  table.sweep_values = saved.sweep_values;
  for (const auto& [title, job] : saved.scenarios)
    table.scenarios.emplace_back(title, config::parse_job(job, file.string()));
  for (const saved_row& s : saved.rows) {
    recorded_row& row = table.rows.emplace_back(
        recorded_row{s.name, s.lock, s.client_file, read_implementation(s.implementation, s.lock),
                     s.safety_class, s.scenario, s.target, s.sweep_value, s.failure});
    row.refutes = verdicts::kind_of_stored_error(row.failure);
    for (const std::string& name : s.runs) row.add(row.runs.size(), run_named(name, file));
    for (const std::string& name : s.trials) row.add_trial(run_named(name, file));
  }
  return table;
}

// Older versions saved their options only as the command line of each run.
void infer_layout(const std::vector<std::string>& arguments, table_record& table) {
  const auto has = [&arguments](std::string_view globs) {
    return std::ranges::any_of(arguments, [globs](const auto& w) { return matches_any(globs, w); });
  };
  const auto is_peak = [](const recorded_row& r) { return r.scenario == report::peak_scenario; };
  const bool is_reshaped =
      has("--full --scenarios* --clients* --keys* *keys=* *load.clients=* *load.instances=*");
  table.full = has("--full");
  table.shape = has("--preset*")           ? report::layout::topologies
                : !table.sweep_key.empty() ? report::layout::sweep
                : is_reshaped || std::ranges::none_of(table.rows, is_peak)
                    ? report::layout::by_scenario
                    : report::layout::overview;
  table.fastest_first = has("speed --order=speed") || !has("--full --preset* *article");
}

recorded_row row_in_table_json(const exported_row& s, table_record& table) {
  recorded_row row{
      s.lock,         s.lock,     "",         read_implementation(s.implementation, s.lock),
      s.safety_class, s.scenario, s.topology, ""};
  if (const std::string& sweep = s.sweep; !sweep.empty()) {
    table.sweep_key = sweep.substr(0, sweep.find('='));
    row.sweep_value = sweep.substr(sweep.find('=') + 1);
  }
  if (s.run.empty()) {
    row.failure = s.reasons.empty() ? "unknown" : s.reasons.back();
    constexpr std::string_view label = "not measured: ";
    if (row.failure.starts_with(label)) row.failure.erase(0, label.size());
    row.refutes = verdicts::kind_of_stored_error(row.failure);
  }
  return row;
}

table_record table_in_table_json(const std::filesystem::path& file) {
  table_record table;
  std::vector<std::string> arguments;
  std::map<std::string, std::string> first_run_at;  // by sweep value
  const auto rows = table_json::parse(read_input_file(file, max_result_bytes));
  for (const auto& saved : stored::decode<std::vector<exported_row>>(rows)) {
    recorded_row& row = table.rows.emplace_back(row_in_table_json(saved, table));
    if (!row.sweep_value.empty()) first_run_at.try_emplace(row.sweep_value, "~");
    if (!row.failure.empty()) continue;
    for (const std::string& name : saved.runs.empty() ? std::vector{saved.run} : saved.runs) {
      const report::recorded_run run = run_named(name, file);
      row.add(row.runs.size(), run);
      arguments = run.run.arguments;
      if (!row.sweep_value.empty()) {
        first_run_at[row.sweep_value] = std::min(first_run_at[row.sweep_value], run.name);
      }
      const auto is_known = [&row](const auto& scenario) { return scenario.first == row.scenario; };
      if (std::ranges::any_of(table.scenarios, is_known)) continue;
      table.scenarios.emplace_back(row.scenario, config::draft_job(run.provenance.job, run.name));
    }
    table.repeats = std::max<std::uint64_t>(table.repeats, row.runs.size());
  }
  // Run names begin with their time, and the first round measures a sweep in its given order.
  for (const auto& [value, run] : first_run_at) table.sweep_values.push_back(value);
  std::ranges::stable_sort(table.sweep_values, {}, [&](const auto& v) { return first_run_at[v]; });
  infer_layout(arguments, table);
  return table;
}

}  // namespace

nlohmann::ordered_json table_details(const table_record& table) {
  saved_table saved{std::string(layout_names.at(static_cast<std::size_t>(table.shape))),
                    table.repeats,
                    table.fastest_first,
                    table.full,
                    table.sweep_key,
                    table.sweep_values};
  for (const auto& [title, job] : table.scenarios)
    saved.scenarios.push_back({title, config::print_job(config::redacted(job))});
  for (const recorded_row& r : table.rows) {
    if (!r.has_result()) continue;
    saved.rows.push_back({r.lock_name, r.lock, r.client_file, r.implementation.text(),
                          r.safety_class, r.scenario, r.target, r.sweep_value, r.failure});
    for (const auto& [repetition, run] : r.runs) saved.rows.back().runs.push_back(run.run);
    for (const auto& [clients, run] : r.trials) saved.rows.back().trials.push_back(run.run);
  }
  return stored::encode(saved);
}

table_record read_table(const std::filesystem::path& folder) {
  const std::optional<result_index> index = read_index(folder, "table");
  const bool is_indexed = index && index->details.contains("rows");
  const std::filesystem::path file =
      is_indexed ? index_file(folder, "table") : folder / "table.json";
  try {
    table_record table = is_indexed
                             ? table_in_index(stored::decode<saved_table>(index->details), file)
                             : table_in_table_json(file);
    if (table.rows.empty()) throw usage_error("{}: the table has no rows", file.string());
    return with_sweep_gaps(std::move(table));
  } catch (const table_json::exception&) {
    throw usage_error("{}: is damaged, or was not written by lockmark", file.string());
  }
}

}  // namespace lockmark::cli
