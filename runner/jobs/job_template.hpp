// A job that is read once, and from which a command derives the job of each run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/job/job_file.hpp"
#include "runner/jobs/jobs.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark::cli {

// What a command changes in one run. Each string is KEY=VALUE.
struct job_changes {
  std::vector<std::string> defaults{};   // the user's options take precedence over these
  std::vector<std::string> overrides{};  // these take precedence over the user's options
  // Counts from 0. Each repetition has its own seed, and its faults begin at a different time.
  std::optional<std::uint64_t> repetition{};
};

class job_template {
 public:
  // Throws usage_error and config_error.
  explicit job_template(const std::string& path_or_name);

  const std::string& name() const { return text_.name; }
  const job_text& text() const { return text_; }
  const config::job& draft() const { return file_.draft(); }
  // What the user's own file sets. A built-in job has no such settings.
  std::vector<config::setting> own_settings() const;
  bool file_sets(const std::string& key) const { return !text_.is_built_in && file_.sets(key); }

  // Throws a config_error that lists every invalid key and value of the file and the options.
  void check_values(const command_options& given) const;

  // In the order in which they apply: defaults, load options, --set, overrides. Throws usage_error.
  std::vector<std::string> assignments(const command_options& given,
                                       const job_changes& changes) const;
  // Throws usage_error and config_error.
  config::job resolve(const command_options& given, const job_changes& changes) const;
  // For commands that test one lock: includes --lock or --client.
  config::job resolve(const command_options& given) const;

 private:
  job_text text_;
  config::job_file file_;
};

// The job that a command names, or the replay job if it has only --trace. Throws usage_error.
job_template job_or_replay(const std::string& path_or_name, const command_options& given);

// The value of --seed. Throws usage_error.
std::optional<std::uint64_t> seed_option(const command_options& given);

}  // namespace lockmark::cli
