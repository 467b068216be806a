#include "studies/gate/bench/gate_run.hpp"

#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <sstream>

#include "deploy/local/error.hpp"
#include "deploy/local/process.hpp"
#include "harness/base/files.hpp"
#include "harness/base/memory_file.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/values/quantity.hpp"
#include "runner/clients/client_check.hpp"
#include "runner/execution/execute.hpp"
#include "runner/jobs/job_template.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

// The rest of the last line with this prefix; empty if there is none.
std::string last_after(const std::string& log, std::string_view beginning) {
  std::istringstream lines(log);
  std::string found;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(beginning)) found = line.substr(beginning.size());
  }
  return found;
}

// The last error in the log, with the indented lines of its stack trace or compiler output.
std::string last_error(const std::string& log) {
  constexpr std::string_view beginning = "lockmark: ";
  std::istringstream lines(log);
  std::string found;
  bool continues = false;
  for (std::string line; std::getline(lines, line);) {
    const bool begins = line.starts_with(beginning);
    continues = begins || (continues && (line.empty() || line.starts_with(' ')));
    if (begins) {
      found = line.substr(beginning.size());
    } else if (continues && !line.empty()) {
      found += "\n" + line;
    }
  }
  return found;
}

void remove_if_present(const std::filesystem::path& file) {
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
}

// The keys that differ from their defaults, as --set would pass them.
std::string without_defaults(const config::job& job) {
  const auto options = config::job_keys();
  auto settings = config::write_all(options, job);
  for (const auto& preset : config::write_all(options, config::default_job())) {
    // Without this key, an open loop would choose the number of clients.
    if (preset.first != "load.clients" || job.sizes_clients) std::erase(settings, preset);
  }
  return config::print_settings(settings);
}

}  // namespace

// Assignments that may contain a secret go into a job file in memory, because arguments can be read
// by every user of the machine. A link gives it the job's name, and is removed with the object.
class private_job {
 public:
  private_job(const gate_run_request& e, const std::vector<std::string>& set)
      : job_(e.job), set_(set) {
    const auto is_open = [](const auto& text) { return config::redacted_setting(text) == text; };
    if (std::ranges::all_of(set, is_open)) return;
    const job_template source(e.job);
    const named_job whole{source.name(), source.resolve({}, {.defaults = set})};
    folder_ = e.runs / fmt::format(".{}-job", e.side.name);
    std::filesystem::remove_all(folder_);
    create_private_folders(folder_);
    const auto stem = whole.name.substr(whole.name.rfind('/') + 1);
    job_ = (folder_ / fmt::format("{}.yaml", stem)).string();
    set_.clear();
    std::filesystem::create_symlink(text_.emplace(without_defaults(whole.job)).path(), job_);
  }
  private_job(const private_job&) = delete;
  private_job& operator=(const private_job&) = delete;
  ~private_job() {
    std::error_code ignored;
    if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
  }

  const std::string& job() const { return job_; }
  const std::vector<std::string>& set() const { return set_; }

 private:
  std::string job_;
  std::vector<std::string> set_;
  std::filesystem::path folder_;
  std::optional<memory_file> text_;
};

namespace {

local::launch launch_of(const gate_run_request& e, const private_job& job,
                        const std::filesystem::path& log) {
  local::launch what;
  what.argv = {e.side.program, "run", job.job(), "--out", e.runs.string(), "--quiet"};
  for (const std::string& assignment : job.set())
    what.argv.insert(what.argv.end(), {"--set", assignment});
  what.argv.insert(what.argv.end(), e.arguments.begin(), e.arguments.end());
  what.working_directory = std::filesystem::current_path();
  what.log = log;
  what.environment = e.environment;
  // Every user of the machine can read a command line, but only its owner can read an environment.
  what.environment.push_back("LOCKMARK_TARGET=" + e.url);
  return what;
}

}  // namespace

side_process::side_process(gate_run_request request)
    : request_(std::move(request)),
      log_(request_.runs / fmt::format("{}.log", request_.side.name)),
      dependency_memo_(request_.runs / fmt::format(".{}-dependencies", request_.side.name)) {
  remove_if_present(dependency_memo_);  // left by a session that was killed
}

side_process::~side_process() {
  stop();
  remove_if_present(dependency_memo_);
}

void side_process::restart_for_each_block() {
  offers_channel_ = false;
  stop();
}

void side_process::limit_blocks(std::optional<duration> longest) {
  if (!longest && was_cut_short_) stop();
  longest_block_ = longest;
}

void side_process::start(std::uint64_t seed) {
  std::filesystem::remove(log_);
  std::vector<std::string> set{fmt::format("seed={}", seed)};
  set.insert(set.end(), request_.side.set.begin(), request_.side.set.end());
  if (longest_block_) set.push_back("stop.at_most=" + config::print_duration(*longest_block_));
  job_ = std::make_unique<private_job>(request_, set);
  local::launch what = launch_of(request_, *job_, log_);
  if (probe_.is_final) what.environment.push_back(probe_variable(*probe_.finding));
  what.environment.push_back(
      fmt::format("{}={}", dependency_memo_variable, dependency_memo_.string()));
  auto [ours, theirs] = gate_channel::create();
  if (offers_channel_) {
    what.input = theirs.descriptor();
    what.environment.push_back(fmt::format("{}=1", gate_channel::variable));
  }
  try {
    child_ = local::spawn(what);
  } catch (const local::start_error& error) {
    throw run_failure(fmt::format("the {}'s run failed: {}", request_.side.name, error.what()));
  }
  channel_ = std::move(ours);
  interrupts_passed_on_ = 0;
  is_first_block_ = true;
  limit_of_process_ = longest_block_;
}

report::recorded_run side_process::read_block(const std::string& folder) {
  report::recorded_run block = report::read_run(folder);
  const double window_s = block.run.window_s;
  was_cut_short_ = limit_of_process_ && window_s >= to_seconds(*limit_of_process_);
  const auto found = probe_of(block);
  if (std::exchange(is_first_block_, false) && found) probe_.add(*found);
  return block;
}

// Lets a waiting process clean up its servers, and prints any warning about that.
void side_process::stop() {
  if (child_.pid() == 0) return;
  interrupts_passed_on_ = interrupts();
  reap({});
  const std::string warning = last_after(readable_text(log_), "lockmark: ");
  if (!warning.empty()) fmt::print(stderr, "lockmark: the {}: {}\n", request_.side.name, warning);
  remove_if_present(log_);
}

void side_process::pass_on_interrupts() {
  if (interrupts() <= interrupts_passed_on_) return;
  interrupts_passed_on_ = interrupts();
  child_.signal(SIGINT);
}

// Returns the status as waitpid gives it.
int side_process::reap(const std::function<void()>& meanwhile) {
  channel_.reset();
  while (!child_.exits_within(200ms)) {
    if (meanwhile) meanwhile();
    pass_on_interrupts();
  }
  const int status = std::exchange(child_, {}).wait();
  job_.reset();
  return status;
}

report::recorded_run side_process::measure(std::uint64_t seed,
                                           const std::function<void()>& meanwhile) {
  if (child_.pid() == 0) {
    start(seed);
  } else {
    const auto is_seed = [](const std::string& text) { return text.starts_with("seed="); };
    const bool is_fixed = std::ranges::any_of(request_.side.set, is_seed);
    channel_->send(
        std::to_string(is_fixed ? find_job(request_.job, request_.side.set).job.seed : seed));
  }
  while (channel_->is_open() && !child_.exits_within(0ms)) {
    const std::optional<std::string> message = channel_->receive(200ms);
    if (message && *message != gate_channel::greeting) return read_block(*message);
    can_stay_running_ = can_stay_running_ || message.has_value();
    meanwhile();
    pass_on_interrupts();
  }
  const int status = reap(meanwhile);
  const std::string said = readable_text(log_);
  const std::string folder = last_after(said, "run folder: ");
  const int exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  const bool has_hung = exit_code == 2 && request_.side.name == "candidate" &&
                        has_file(std::filesystem::path(folder) / "run.json") &&
                        gate::has_hung_client(report::read_run(folder));
  if (folder.empty() || exit_code < 0 || (exit_code == 2 && !has_hung)) {
    const std::string sentence = last_error(said);
    const bool may_be_too_old =
        request_.side.program != this_lockmark && folder.empty() && !can_stay_running_;
    const std::string why = fmt::format(
        "the {}'s run failed: {}{}", request_.side.name,
        sentence.empty() ? local::describe_status(status) : sentence,
        may_be_too_old ? "\n  If with= names a lockmark before 1.0.0, upgrade it." : "");
    // An interrupted side has the same status, and only its log tells the two apart.
    const bool is_other_code =
        exit_code == 3 && verdicts::kind_of_stored_error(sentence) == verdicts::kind::same_code;
    if (is_other_code && interrupts() == 0) throw other_code_error(why);
    throw run_failure(why);
  }
  std::filesystem::remove(log_);
  return read_block(folder);
}

}  // namespace lockmark::cli
