// A job file that is parsed once and then resolved with different assignments.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "harness/config/job.hpp"

namespace lockmark::config {

class job_file {
 public:
  // `name` appears in error messages. Throws config_error.
  job_file(const std::string& yaml, std::string name);

  // The keys of the file and the defaults, without a consistency check.
  const job& draft() const { return draft_; }
  bool sets(const std::string& key) const { return places_.contains(key); }
  // The same as parse_job. Throws config_error.
  job resolve(const std::vector<std::string>& assignments) const;

 private:
  std::string name_;
  job draft_ = default_job();
  std::map<std::string, std::string, std::less<>> places_;  // where the file sets each key
};

}  // namespace lockmark::config
