#include "harness/output/metrics/push_instance.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "harness/base/url_text.hpp"
#include "harness/measure/host/host.hpp"

namespace lockmark::metrics {
namespace {

constexpr std::string_view name_separators = " \t\r\n/\\|&.,:;'\"()[]{}";

struct ci_system {
  const char* marker;                // a variable that this system sets
  std::array<const char*, 3> names;  // variables that stay the same for all runs of a job
};

constexpr auto ci_systems = std::to_array<ci_system>({
    {"GITHUB_ACTIONS", {"GITHUB_REPOSITORY", "GITHUB_WORKFLOW", "GITHUB_JOB"}},
    {"GITLAB_CI", {"CI_PROJECT_PATH", "CI_JOB_NAME"}},
    {"JENKINS_URL", {"JOB_NAME"}},
    {"CIRCLECI", {"CIRCLE_PROJECT_REPONAME", "CIRCLE_JOB"}},
    {"BUILDKITE", {"BUILDKITE_PIPELINE_SLUG", "BUILDKITE_STEP_KEY"}},
    {"TF_BUILD", {"SYSTEM_TEAMPROJECT", "BUILD_DEFINITIONNAME", "SYSTEM_PHASENAME"}},
    {"TEAMCITY_VERSION", {"TEAMCITY_PROJECT_NAME", "TEAMCITY_BUILDCONF_NAME"}},
    {"CI", {}},
});

std::string variable(const char* name) {
  const char* const value = name == nullptr ? nullptr : std::getenv(name);
  return value == nullptr ? "" : value;
}

bool is_running_in(const ci_system& system) {
  const std::string value = variable(system.marker);
  return !value.empty() && value != "false" && value != "0";
}

bool is_valid_utf8(const std::string& text) {
  using on_error = nlohmann::json::error_handler_t;
  const nlohmann::json value = text;
  return value.dump(-1, ' ', false, on_error::ignore) ==
         value.dump(-1, ' ', false, on_error::replace);
}

// Separators become hyphens, because a slash would end the label's value in the group's URL. Other
// characters stay, since they may be all that distinguishes two jobs.
std::string job_name(const ci_system& system) {
  std::string name = "ci";
  for (const char* part : system.names) {
    if (const std::string value = variable(part); !value.empty()) name += "-" + value;
  }
  const auto is_separator = [](char c) { return name_separators.find(c) != std::string::npos; };
  std::ranges::replace_if(name, is_separator, '-');
  // The Pushgateway refuses a label that is not valid UTF-8.
  return is_valid_utf8(name) ? name : percent_encoded(name);
}

}  // namespace

std::string default_push_instance() {
  const auto system = std::ranges::find_if(ci_systems, is_running_in);
  return system == ci_systems.end() ? run::describe_host().host_name : job_name(*system);
}

}  // namespace lockmark::metrics
