// Makes the runs of one command. The command decides which runs to make and what to conclude. The
// runner owns the servers, the agents, the progress display, Ctrl-C, the metrics, the live report
// and saving.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "runner/agents/agents.hpp"
#include "runner/console/output_file.hpp"
#include "runner/console/progress.hpp"
#include "runner/context.hpp"
#include "runner/execution/execute.hpp"
#include "runner/jobs/options.hpp"
#include "runner/live/live_report.hpp"
#include "runner/live/watching.hpp"
#include "runner/saving/command_ledger.hpp"
#include "runner/saving/result_folder.hpp"
#include "runner/servers/probe_memory.hpp"
#include "runner/servers/silent_targets.hpp"

namespace lockmark::cli {

struct planned_run {
  std::string row;  // shown in progress messages; identifies the run together with `repetition`
  std::uint64_t repetition = 0;
  std::string scenario;
  config::job job;
  bool is_trial = false;  // it only helps to plan other runs, so no metric keeps its results
};

// Follows the result in the text format.
struct epilogue {
  std::string of_summary{};
  std::string of_full_text{};
};

class runner {
 public:
  // Checks the output options and opens the folder of --resume. Starts nothing. `run` saves its
  // run folder but no index. Throws usage_error.
  runner(const context& c, const command_options& given, const std::string& command);

  // Calls `body` and returns its exit status. If it throws, the JUnit file gets the error as a test
  // case with this suite and name, and the exception propagates.
  int conduct(const std::string& suite, const std::string& name, const std::function<int()>& body);

  // Call it before conduct().
  void export_conclusion(conclusion_export how) { metrics_.set_conclusion_export(std::move(how)); }

  const machine& host() const { return *context_.host; }
  time_point now() const { return host().now(); }
  result_folder& folder() { return folder_; }
  prometheus_export& metrics() { return metrics_; }
  command_ledger& ledger() { return ledger_; }
  static bool is_interrupted() { return interrupts() > 0; }

  // Throws usage_error if the job cannot run on this target. Reads its trace, but starts nothing.
  void check(config::job job, const std::string& target) const;

  // Starts the metrics endpoint and waits for the agents, unless that has been done. Call it
  // directly to do so before any servers start. Throws usage_error.
  void start();
  // Starts the servers of a `local:` target. Calls with the same target share them until
  // stop_servers(). Throws usage_error and local::start_error.
  resolved_target& servers(const std::string& target, const inject::fault_needs& needs = {});
  // The same for the second target of a job that writes. Null if it needs none.
  const resolved_target* resource_for(config::job job, const resolved_target& where);
  void stop_servers() { servers_.clear(); }

  // Makes one run. `request` may set a pacer, limits or other special requirements. Throws as
  // execute() does.
  executed measure(const planned_run& plan, resolved_target& where, run_request request = {});
  // Makes a run in the folder `parent` that is no part of the command's results or metrics.
  // `on_progress` gets the completed part of it. Throws as execute() does.
  executed measure_aside(const planned_run& plan, resolved_target& where,
                         const std::filesystem::path& parent,
                         const std::function<void(double)>& on_progress);
  // Records a run that another process made in this folder.
  void add(const planned_run& plan, const report::recorded_run& run);
  // The run that --resume found for this plan. Of several, the last one that the hypervisor did not
  // disturb is preferred. If `undisturbed_only`, others are ignored. Throws usage_error.
  std::optional<report::recorded_run> resumed(const planned_run& plan,
                                              bool undisturbed_only = false);
  // Resumes or makes a run on fresh servers, so that earlier faults cannot affect it. `query` is
  // appended to their URL. Returns nothing if the run could not be made; see fail().
  std::optional<report::recorded_run> run_isolated(const planned_run& plan,
                                                   const std::string& target,
                                                   const std::string& query = "",
                                                   const std::vector<gate::threshold>& limits = {});
  // Records and prints that a run could not be made. The command can continue with other runs.
  // It prints nothing if `is_in_result`.
  void fail(const planned_run& plan, const std::string& why, verdicts::kind of,
            bool is_in_result = false);
  // Whether the result is text that will follow the messages, so that an error needs only one of
  // the two places.
  bool prints_result_beside_messages() const;

  // Replaces the progress line of each run by one bar for all of them.
  series_progress& use_progress_bar();
  void announce(const std::string& title, const std::string& activity);
  void clear_progress();
  // Prints a line to standard error, unless --quiet was given.
  void say(const std::string& line);
  // The same for set-up, method and single steps. A terminal shows them only with --verbose.
  void log(const std::string& line);
  // A line that is shown only where log() shows nothing.
  void say_instead_of_log(const std::string& line);

  // Shows the results so far in the live report and in the metrics. It renders nothing on this
  // thread, so a run may be in progress. Returns them as those of an unfinished command.
  report::output publish(report::output so_far);
  // The result with the obligations of the whole command, for its last files.
  report::output ended(report::output result) const;
  // Replaces the live report by the final one.
  void save_report(const report::output& result);
  // The same for `run`, whose page is made from its folder.
  void save_run_page(const std::string& page, const report::output& result);
  bool has_live_report() const { return !live_.file().empty(); }

  void save(const std::string& name, const std::string& text);
  void save_index();
  // Replaces the run.json of a finished run with its record, after a change to that.
  void save_run(executed& done);
  // Reports of a thousand runs take seconds to render. This is false until the runs since the last
  // save() have taken ten times as long as that save.
  bool is_time_to_save() const;
  // Completes the index, writes the JUnit file, prints the result in the requested format, and
  // waits for a last scrape. The last line names the page. Returns the exit status.
  int finish(const report::output& result, const epilogue& after = {});
  // The same for a command that has printed its result.
  int finish_printed(const report::output& result);

 private:
  executed execute_unless_silent(resolved_target& where, run_request request);
  executed execute_with_enough_clients(resolved_target& where, run_request request);
  void record(const planned_run& plan, const report::recorded_run& run);
  void start_live_report(const std::filesystem::path& run_folder = {});
  executed execute_and_check_files(resolved_target& where, run_request request);
  void claim_folder();
  void save_error(const verdicts::ledger& obligations);
  std::string save_verdict(const verdicts::ledger& obligations);
  report::output save_ending(const report::output& result);
  void name_saved_results();
  int finish_with(const report::output& whole, const std::string& text);
  void show(const planned_run& plan, run::progress now, bool is_paced);

  const context& context_;
  const command_options& given_;
  const std::string command_;
  const output_file junit_;
  result_folder folder_;
  command_ledger ledger_;
  std::vector<report::test_case> cases_;  // of the runs so far, in case the command fails
  bool has_claimed_folder_ = false;
  bool is_started_ = false;
  bool is_finished_ = false;
  time_point last_run_ended_ = now();
  time_point next_save_{};
  prometheus_export metrics_;
  live_report live_;
  std::unique_ptr<agent_group> agents_;
  std::map<std::string, resolved_target> servers_;
  probe_memory probes_;
  silent_targets silent_;
  std::optional<series_progress> bar_;
  std::optional<progress_display> line_;
  std::string line_title_;
};

// Adds an obligation and a JUnit case for each run that could not be made.
report::output with_failures(report::output result, const std::vector<failed_run>& failures);

}  // namespace lockmark::cli
