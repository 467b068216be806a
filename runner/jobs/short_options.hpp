// The options that describe the load. Each stands for settings of the job, which --set may change
// again. Only the total of --clients always holds.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::cli {

struct short_options {
  std::string duration{};
  std::string clients{};
  std::string rate{};
  std::string hold{};
  std::string keys{};
  std::string wait{};
  std::string lease{};
  std::vector<std::string> stages{};
  std::string trace{};
  std::string columns{};
  std::string speed{};
  std::string connections{};
  std::string prefix{};
  std::string seed{};

  bool operator==(const short_options&) const = default;
};

// An option that has the value of one job key.
struct option_setting {
  std::string option;
  std::string key;
  std::string value;
};

// Those that were given, with unchecked values. Throws usage_error.
std::vector<option_setting> stated_settings(const short_options& given);

// The KEY of KEY=VALUE.
std::string_view key_in(std::string_view setting);

// What these options, apart from --seed, set in this job. `later` has the settings that will be
// applied after them. Throws usage_error and config_error.
std::vector<std::string> settings_of(const short_options& given, const config::job& job,
                                     const std::vector<std::string>& later);

// Returns "KEY=VALUE". Throws a usage_error that names the option if the value is invalid.
std::string setting_of(std::string_view option, std::string_view key, const std::string& value);

}  // namespace lockmark::cli
