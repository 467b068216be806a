#include "studies/table/saved_table.hpp"

#include <algorithm>
#include <array>

#include "harness/base/errors.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/input_file.hpp"
#include "harness/config/redaction.hpp"
#include "studies/table/sweep_gaps.hpp"

namespace lockmark::cli {
namespace {

using table_json = nlohmann::ordered_json;

// In the order of report::layout.
constexpr std::array<std::string_view, 4> layout_names{"overview", "topologies", "sweep",
                                                       "by_scenario"};
constexpr std::array<std::pair<const char*, std::string recorded_row::*>, 9> row_texts{{
    {"name", &recorded_row::lock_name},
    {"lock", &recorded_row::lock},
    {"client_file", &recorded_row::client_file},
    {"implementation", &recorded_row::implementation},
    {"safety_class", &recorded_row::safety_class},
    {"scenario", &recorded_row::scenario},
    {"target", &recorded_row::target},
    {"sweep_value", &recorded_row::sweep_value},
    {"failure", &recorded_row::failure},
}};

report::recorded_run run_named(const table_json& name, const std::filesystem::path& file) {
  return report::read_run(file.parent_path() /
                          checked_run_name(name.get<std::string>(), file.string()));
}

table_record table_in_index(const table_json& details, const std::filesystem::path& file) {
  table_record table;
  const auto* const shape =
      std::ranges::find(layout_names, details.at("layout").get<std::string>());
  if (shape == layout_names.end()) throw usage_error("{}: has an unknown layout", file.string());
  table.shape = static_cast<report::layout>(shape - layout_names.begin());
  details.at("repeats").get_to(table.repeats);
  details.at("fastest_first").get_to(table.fastest_first);
  details.at("full").get_to(table.full);
  details.at("sweep_key").get_to(table.sweep_key);
  details.at("sweep_values").get_to(table.sweep_values);
  for (const table_json& scenario : details.at("scenarios")) {
    table.scenarios.emplace_back(
        scenario.at("title").get<std::string>(),
        config::parse_job(scenario.at("job").get<std::string>(), file.string()));
  }
  for (const table_json& saved : details.at("rows")) {
    recorded_row& row = table.rows.emplace_back();
    for (const auto& [name, member] : row_texts) saved.at(name).get_to(row.*member);
    for (const table_json& name : saved.at("runs")) row.add(row.runs.size(), run_named(name, file));
    for (const table_json& name : saved.value("trials", table_json()))
      row.add_trial(run_named(name, file));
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

std::string text_or_empty(const table_json& object, const char* key) {
  return object.contains(key) && object.at(key).is_string() ? object.at(key).get<std::string>()
                                                            : "";
}

recorded_row row_in_table_json(const table_json& saved, table_record& table) {
  recorded_row row{};
  row.lock = row.lock_name = saved.at("lock").get<std::string>();
  row.implementation = text_or_empty(saved, "implementation");
  row.safety_class = text_or_empty(saved, "safety_class");
  saved.at("scenario").get_to(row.scenario);
  saved.at("topology").get_to(row.target);
  if (const std::string sweep = text_or_empty(saved, "sweep"); !sweep.empty()) {
    table.sweep_key = sweep.substr(0, sweep.find('='));
    row.sweep_value = sweep.substr(sweep.find('=') + 1);
  }
  if (text_or_empty(saved, "run").empty()) {
    row.failure = saved.at("reasons").empty() ? "unknown" : saved.at("reasons").back();
    constexpr std::string_view label = "not measured: ";
    if (row.failure.starts_with(label)) row.failure.erase(0, label.size());
  }
  return row;
}

table_record table_in_table_json(const std::filesystem::path& file) {
  table_record table;
  std::vector<std::string> arguments;
  std::map<std::string, std::string> first_run_at;  // by sweep value
  for (const table_json& saved : table_json::parse(read_input_file(file, max_result_bytes))) {
    recorded_row& row = table.rows.emplace_back(row_in_table_json(saved, table));
    if (!row.sweep_value.empty()) first_run_at.try_emplace(row.sweep_value, "~");
    if (!row.failure.empty()) continue;
    const bool has_several = saved.contains("runs") && !saved.at("runs").empty();
    for (const table_json& name : has_several ? saved.at("runs") : table_json{saved.at("run")}) {
      const report::recorded_run run = run_named(name, file);
      row.add(row.runs.size(), run);
      run.content.at("run").at("arguments").get_to(arguments);
      if (!row.sweep_value.empty()) {
        first_run_at[row.sweep_value] = std::min(first_run_at[row.sweep_value], run.name);
      }
      const auto is_known = [&row](const auto& scenario) { return scenario.first == row.scenario; };
      if (std::ranges::any_of(table.scenarios, is_known)) continue;
      const std::string yaml = run.content.at("provenance").at("job");
      table.scenarios.emplace_back(row.scenario, config::draft_job(yaml, run.name));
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
  table_json details{{"layout", layout_names.at(static_cast<std::size_t>(table.shape))},
                     {"repeats", table.repeats},
                     {"fastest_first", table.fastest_first},
                     {"full", table.full},
                     {"sweep_key", table.sweep_key},
                     {"sweep_values", table.sweep_values},
                     {"scenarios", table_json::array()},
                     {"rows", table_json::array()}};
  for (const auto& [title, job] : table.scenarios) {
    details["scenarios"].push_back(
        {{"title", title}, {"job", config::print_job(config::redacted(job))}});
  }
  for (const recorded_row& row : table.rows) {
    if (!row.has_result()) continue;
    table_json& saved = details["rows"].emplace_back();
    for (const auto& [name, member] : row_texts) saved[name] = row.*member;
    saved["runs"] = table_json::array();
    for (const auto& [repetition, run] : row.runs) saved["runs"].push_back(run.run);
    for (const auto& [clients, run] : row.trials) saved["trials"].push_back(run.run);
  }
  return details;
}

table_record read_table(const std::filesystem::path& folder) {
  const std::optional<result_index> index = read_index(folder, "table");
  const bool is_indexed = index && index->details.contains("rows");
  const std::filesystem::path file =
      is_indexed ? index_file(folder, "table") : folder / "table.json";
  try {
    table_record table =
        is_indexed ? table_in_index(index->details, file) : table_in_table_json(file);
    if (table.rows.empty()) throw usage_error("{}: the table has no rows", file.string());
    return with_sweep_gaps(std::move(table));
  } catch (const table_json::exception&) {
    throw usage_error("{}: is damaged, or was not written by lockmark", file.string());
  }
}

}  // namespace lockmark::cli
