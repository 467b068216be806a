#include "runner/saving/hidden_values.hpp"

#include <fmt/format.h>

#include <string>

#include "drivers/connection_string.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/target/target.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/saving/folder_origin.hpp"

namespace lockmark::cli {

std::string shown_target(const std::string& target) {
  std::string shown = config::redacted_target(target);
  if (shown != hidden) return shown;
  const auto read = connection_string::translate(target);
  return read ? read->target.redacted() : shown;
}

texts_by_name hidden_values_of(const config::job& job) {
  texts_by_name all;
  const auto settings = config::write_all(config::job_keys(), job);
  const texts_by_name values(settings.begin(), settings.end());
  for (const std::string& key : config::hidden_keys(config::redacted(job))) {
    if (!config::names_a_target(key)) all[key] = values.at(key);
  }
  return all;
}

texts_by_name hidden_values_of(const std::string& target) {
  const auto read = connection_string::translate(target);
  if (!read) return {};
  const config::target& whole = read->target;
  if (whole.hosts.empty() && is_hidden(whole.redacted())) return {{"the command", whole.path}};
  const auto settings = whole.query.find("options");
  if (settings == whole.query.end()) return {};
  return {{"the parameter options", settings->second}};
}

void check_hidden_values(result_index& index, bool is_own, const std::string& owner,
                         const texts_by_name& values) {
  for (const auto& [key, value] : values) {
    const std::string name = fmt::format("{} of {}", key, owner);
    // With the time, equal values have different digests in different folders.
    const std::string digest =
        private_digest(fmt::format("{}\n{}\n{}", index.started_utc, name, value));
    const auto [saved, is_new] = index.hidden_values.try_emplace(name, digest);
    if (index.runs.empty()) saved->second = digest;
    if (is_new || index.runs.empty()) continue;
    if (saved->second == digest && digest != no_signature) continue;
    if (is_own && saved->second != no_signature) {
      throw usage_error(
          "--resume: {} has changed since the saved runs were made; restore it, or start again "
          "with --out",
          printable(name));
    }
    print_message(fmt::format(
        "lockmark: warning: cannot check that {} is unchanged, because the folder was not signed "
        "with your key",
        printable(name)));
  }
}

bool is_less_redacted(const std::string& saved, const config::job& job) {
  config::job earlier;
  try {
    earlier = config::draft_job(saved, "the saved job");
  } catch (const config::config_error&) {
    return false;
  }
  config::job now = config::redacted(job);
  for (const auto& [name, value] : earlier.options) {
    if (job.options.contains(name) && job.options.at(name) == value) now.options[name] = value;
  }
  if (earlier.trace_columns == job.trace_columns) now.trace_columns = job.trace_columns;
  return config::print_job(now) == saved;
}

}  // namespace lockmark::cli
