#include "studies/gate/bench/user_commit.hpp"

#include <array>
#include <csignal>
#include <cstdlib>

#include "deploy/local/error.hpp"
#include "deploy/local/process.hpp"
#include "harness/base/files.hpp"

namespace lockmark::cli {
namespace {

constexpr std::array commit_variables{
    "LOCKMARK_COMMIT",      //
    "GITHUB_SHA",           // GitHub Actions
    "CI_COMMIT_SHA",        // GitLab and Woodpecker
    "CIRCLE_SHA1",          // CircleCI
    "BUILDKITE_COMMIT",     // Buildkite
    "BUILD_SOURCEVERSION",  // Azure Pipelines
    "BITBUCKET_COMMIT",     // Bitbucket Pipelines
    "TRAVIS_COMMIT",        // Travis CI
    "GIT_COMMIT",           // Jenkins
};
constexpr std::chrono::seconds git_time_limit{10};

std::string head_of_working_directory(const std::filesystem::path& scratch) {
  local::launch git;
  git.argv = {local::find_program("git", "git"), "rev-parse", "--verify", "--quiet", "HEAD"};
  git.working_directory = std::filesystem::current_path();
  git.log = scratch / "git.log";
  child_process child = local::spawn(git);
  if (!child.exits_within(git_time_limit)) child.signal_group(SIGKILL);
  const int status = child.wait();
  std::string output = readable_text(git.log);
  std::filesystem::remove(git.log);
  if (status != 0 || output.empty()) return "";
  output.pop_back();
  return output.substr(output.rfind('\n') + 1);  // warnings come first
}

}  // namespace

std::string detect_user_commit(const std::filesystem::path& scratch) {
  for (const char* variable : commit_variables) {
    const char* const set = std::getenv(variable);
    std::string value = set == nullptr ? "" : set;
    // Buildkite passes "HEAD" to builds that were started by hand.
    if (!value.empty() && value != "HEAD") return value;
  }
  try {
    return head_of_working_directory(scratch);
  } catch (const local::start_error&) {
    return "";  // Git is not installed
  }
}

}  // namespace lockmark::cli
