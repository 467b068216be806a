#include "studies/table/table_sweep.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/settings.hpp"
#include "runner/jobs/short_options.hpp"

namespace lockmark::cli {
namespace {

constexpr std::size_t most_sweep_values = 50;

std::vector<std::string> split_sweep_values(std::string_view list) {
  std::vector<std::string> values(1);
  int depth = 0;
  for (const char c : list) {
    depth += c == '(' ? 1 : c == ')' ? -1 : 0;
    if (c == ',' && depth == 0) {
      values.emplace_back();
    } else if (c != ' ' || !values.back().empty()) {
      values.back() += c;
    }
  }
  return values;
}

std::vector<std::string> settings_at(const std::string& key, const std::string& value,
                                     const job_template& job, const command_options& others) {
  if (key == "clients") return settings_of({.clients = value}, job.draft(), others.set);
  if (key != "rate") return {key + "=" + value};
  // The other options may have chosen how attempts arrive.
  config::job chosen = job.draft();
  for (const std::string& setting : job.assignments(others, {})) config::apply_set(chosen, setting);
  return settings_of({.rate = value}, chosen, others.set);
}

void check_sweep_key(const std::string& key) {
  if (key == "lock") throw usage_error("--sweep: use --locks to compare locks");
  if (key == "clients" || key == "rate") return;
  if (const auto wrong = config::key_problem(key))
    throw usage_error("--sweep: {}", wrong->sentence);
}

}  // namespace

table_sweep read_sweep(const std::string& text, const job_template& job,
                       const command_options& given) {
  const std::size_t equals = text.find('=');
  const std::vector<std::string> values =
      split_sweep_values(equals == std::string::npos ? "" : text.substr(equals + 1));
  if (equals == 0 || std::ranges::count(values, "") > 0 || values.size() > most_sweep_values) {
    throw usage_error(
        "--sweep: expected a job key and 1 to {} values, such as clients=4,16,64 or "
        "hold=1ms,5ms",
        most_sweep_values);
  }
  job.check_values(given);
  table_sweep sweep{text.substr(0, equals), {}};
  check_sweep_key(sweep.key);
  for (const std::string& value : values) {
    const std::string redacted = config::redacted_argument(sweep.key + "=" + value);
    std::string shown = redacted.substr(redacted.find('=') + 1);
    if (std::ranges::count(values, value) > 1) {
      throw usage_error("--sweep: the value {} is given more than once", config::in_quotes(shown));
    }
    if (shown != value) shown += fmt::format(" ({})", sweep.points.size() + 1);
    try {
      sweep.points.push_back({shown, settings_at(sweep.key, value, job, given)});
      job.resolve(given,
                  {.defaults = {"stop.duration=1s"}, .overrides = sweep.points.back().settings});
    } catch (const std::runtime_error& e) {
      throw usage_error("--sweep {}: {}", redacted, e.what());
    }
  }
  return sweep;
}

}  // namespace lockmark::cli
