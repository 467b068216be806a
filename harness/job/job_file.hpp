// A job file that is parsed once and then resolved with different assignments.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::config {

class job_file {
 public:
  // `name` appears in error messages. Throws config_error if the text is not valid YAML. Errors in
  // its keys and values are kept, so that they are reported together with those of the options.
  job_file(const std::string& yaml, std::string name);

  // The keys of the file and the defaults, without a consistency check. Throws config_error.
  const job& draft() const;
  bool sets(const std::string& key) const { return places_.contains(key); }
  const std::vector<setting>& settings() const { return settings_; }
  // Throws a config_error that lists the invalid keys and values of the file and the assignments,
  // and `other_errors`, if there are any.
  void check_values(const std::vector<std::string>& assignments,
                    const std::vector<std::string>& other_errors = {}) const;
  // The same as parse_job. Throws config_error.
  job resolve(const std::vector<std::string>& assignments) const;

 private:
  std::string name_;
  job draft_ = default_job();
  std::map<std::string, std::string, std::less<>> places_;  // where the file sets each key
  std::vector<setting> settings_;
  std::vector<std::string> errors_;
};

// A single error as it is, or several with one line for each.
std::string error_list(const std::vector<std::string>& errors);

}  // namespace lockmark::config
