#include "harness/output/metrics/pusher.hpp"

#include <curl/curl.h>
#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "harness/base/url_text.hpp"
#include "harness/measure/host/host.hpp"

namespace lockmark::metrics {
namespace {

using namespace std::chrono_literals;

constexpr duration push_every = 1s;
constexpr long push_within_ms = 2'000;
constexpr std::size_t longest_answer = 200;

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

// The `instance` label if the URL names none: the host name, or in CI the name of the CI job. A
// Pushgateway never forgets a group, and CI hosts get a new name for each run.
std::string default_push_instance() {
  const auto system = std::ranges::find_if(ci_systems, is_running_in);
  return system == ci_systems.end() ? run::describe_host().host_name : job_name(*system);
}

// The gateway groups pushed metrics by the names in the path.
std::string group_url(const gateway& to) {
  const std::string name = to.instance.empty() ? default_push_instance() : to.instance;
  char* const escaped = curl_easy_escape(nullptr, name.c_str(), static_cast<int>(name.size()));
  std::string url = fmt::format("{}/metrics/job/lockmark", to.url);
  if (escaped != nullptr && *escaped != '\0') url += fmt::format("/instance/{}", escaped);
  curl_free(escaped);
  return url;
}

// Keeps the beginning of the reply, which is the text of an error.
std::size_t keep_answer(char* bytes, std::size_t, std::size_t size, void* into) {
  auto& answer = *static_cast<std::string*>(into);
  answer.append(bytes, std::min(size, longest_answer - std::min(longest_answer, answer.size())));
  return size;
}

std::string first_line(const std::string& text) {
  return text.substr(0, text.find_first_of("\r\n"));
}

// Replaces the group by the text. Returns why the gateway refused it; empty: it did not.
std::string put(const std::string& url, const gateway& to, const std::string& text) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(),
                                                                 curl_easy_cleanup);
  curl_slist* list = curl_slist_append(nullptr, "Content-Type: text/plain; version=0.0.4");
  list = curl_slist_append(list, "Expect:");
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(list,
                                                                            curl_slist_free_all);
  char error[CURL_ERROR_SIZE] = "";
  std::string answer;
  CURL* const c = curl.get();
  curl_easy_setopt(c, CURLOPT_ERRORBUFFER, error);
  curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(c, CURLOPT_TIMEOUT_MS, push_within_ms);
  // Otherwise a push that has timed out still waits for its name lookup.
  curl_easy_setopt(c, CURLOPT_QUICK_EXIT, 1L);
  curl_easy_setopt(c, CURLOPT_URL, url.c_str());
  curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, "PUT");
  curl_easy_setopt(c, CURLOPT_HTTPHEADER, list);
  curl_easy_setopt(c, CURLOPT_POSTFIELDSIZE, static_cast<long>(text.size()));
  curl_easy_setopt(c, CURLOPT_POSTFIELDS, text.data());
  curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, keep_answer);
  curl_easy_setopt(c, CURLOPT_WRITEDATA, &answer);
  if (!to.user.empty() || !to.password.empty()) {
    curl_easy_setopt(c, CURLOPT_USERNAME, to.user.c_str());
    curl_easy_setopt(c, CURLOPT_PASSWORD, to.password.c_str());
  }
  const CURLcode code = curl_easy_perform(c);
  if (code != CURLE_OK) return *error != '\0' ? error : curl_easy_strerror(code);
  long status = 0;
  curl_easy_getinfo(c, CURLINFO_RESPONSE_CODE, &status);
  if (status / 100 == 2) return {};
  return fmt::format("HTTP status {}, {}", status, first_line(answer));
}

}  // namespace

pusher::pusher(gateway to, const std::string& command, std::shared_ptr<const published> shown,
               std::shared_ptr<const published> results, sentence_sink say)
    : to_(std::move(to)),
      url_(group_url(to_)),
      results_url_(url_ + "/command/" + command),
      shown_(std::move(shown)),
      results_(std::move(results)),
      say_(std::move(say)) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
  thread_ = std::thread([this] { work(); });
}

pusher::~pusher() {
  {
    const std::lock_guard guard(mutex_);
    closing_ = true;
  }
  wake_.notify_one();
  thread_.join();
  curl_global_cleanup();
}

void pusher::work() {
  const real_clock clock;
  time_point next = clock.now();
  for (bool last = false; !last;) {
    {
      std::unique_lock lock(mutex_);
      last = wake_.wait_until(lock, next, [this] { return closing_; });
    }
    push_shown(last);
    next = std::max(next + push_every, clock.now());
  }
}

// Does not push an empty page, so that a run that never began leaves the last run's metrics in
// place.
void pusher::push_shown(bool is_last) {
  const auto results = results_->shown();
  const bool are_results_due = !results->empty() && (is_last || results != pushed_results_);
  const auto now = shown_->shown();
  if (now->empty() && !are_results_due) return;
  std::string failure;
  if (are_results_due) {
    failure = put(results_url_, to_, prometheus::TextSerializer().Serialize(*results));
  }
  if (failure.empty() && !now->empty()) {
    failure = put(url_, to_, prometheus::TextSerializer().Serialize(*now));
  }
  // A gateway that was down may have lost the results.
  pushed_results_ = failure.empty() ? results : nullptr;
  tell(failure);
}

void pusher::tell(const std::string& failure) {
  if (failure.empty() == !failing_) return;
  failing_ = !failing_;
  if (failing_) {
    say_(fmt::format("cannot push metrics to the Pushgateway at {}: {}; the run continues", to_.url,
                     failure));
  } else {
    say_(fmt::format("the Pushgateway at {} is accepting metrics again", to_.url));
  }
}

}  // namespace lockmark::metrics
