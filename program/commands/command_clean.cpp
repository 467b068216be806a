// lockmark clean: lists the data that earlier runs left on a target and removes it.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <exception>
#include <memory>

#include "harness/base/async/cleanup.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/run_id.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/engine/housekeeping/survey.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/execute.hpp"
#include "runner/execution/resource.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/servers/admins.hpp"
#include "runner/servers/any_server.hpp"

namespace lockmark::cli {
namespace {

using housekeeping::surveyed_run;

constexpr duration removal_timeout = std::chrono::minutes{10};
constexpr duration disconnect_timeout = std::chrono::seconds{1};

struct clean_options : command_options {
  std::vector<std::string> runs;
  bool yes = false;
};

bool confirm_removal(std::ptrdiff_t count) {
  if (isatty(STDIN_FILENO) == 0) {
    print_result("Nothing was removed. Add --yes to remove the abandoned runs.\n");
    return false;
  }
  const bool agreed =
      ask_yes_or_no(fmt::format("Remove {} abandoned run{}?", count, count == 1 ? "" : "s"));
  if (!agreed) print_result("Nothing was removed.\n");
  return agreed;
}

// Returns whether every abandoned run was removed.
task<bool> remove_abandoned(loop& l, server_admin& admin, const std::vector<surveyed_run>& runs) {
  bool complete = true;
  for (const surveyed_run& run : runs) {
    if (run.in_progress) {
      print_result(fmt::format("Kept {}, which is in progress.\n", run.stored.id));
      continue;
    }
    try {
      co_await admin.remove_run(run.stored.id, l.now() + removal_timeout);
      print_result(fmt::format("Removed {}.\n", run.stored.id));
    } catch (const std::exception& e) {
      fmt::print(stderr, "lockmark: could not remove run {}: {}\n", run.stored.id, e.what());
      complete = false;
    }
  }
  co_return complete;
}

// A listing covers only one server of a split target, and the marker of a run in progress may be on
// another one.
task<void> refuse_split_target(loop& l, server_admin& admin) {
  cluster_status status;
  try {
    const time_point deadline = l.now() + housekeeping::contact_timeout;
    status = co_await admin.inspect_cluster(inspection::thorough, deadline);
  } catch (const std::runtime_error& e) {
    fmt::print(stderr, "lockmark: could not check that the target is one cluster: {}\n", e.what());
  }
  if (status.is != cluster_status::defect::split) co_return;
  throw usage_error("{}. Each server may have data, so clean each of them separately",
                    status.reason);
}

task<int> list_and_remove(loop& l, server_admin& admin, const clean_options& g,
                          bool lists_every_server) {
  std::vector<surveyed_run> runs = co_await housekeeping::survey(l, admin, g.runs);
  if (!lists_every_server) co_await refuse_split_target(l, admin);
  if (runs.empty()) {
    const char* const hint =
        g.load.prefix.empty() ? " If the runs used a prefix, add --prefix." : "";
    print_result(fmt::format("Nothing to remove.{}\n", hint));
    co_return 0;
  }
  for (const surveyed_run& run : runs) {
    print_result(fmt::format("{:<18}  {:<11}  {}\n", run.stored.id,
                             run.in_progress ? "in progress" : "abandoned", run.stored.contents));
  }
  const auto abandoned = std::ranges::count(runs, false, &surveyed_run::in_progress);
  if (abandoned > 0 && !g.yes) {
    if (!confirm_removal(abandoned)) co_return 0;
    co_await housekeeping::refresh(l, admin, runs);
  }
  const bool complete = co_await remove_abandoned(l, admin, runs);
  const bool kept_named_run =
      !g.runs.empty() && std::ranges::any_of(runs, &surveyed_run::in_progress);
  co_return complete && !kept_named_run ? 0 : 1;
}

task<void> clean_and_disconnect(loop& l, server_admin& admin, const clean_options& g,
                                bool lists_every_server, int& status) {
  const auto disconnect = [&] { return admin.close(l.now() + disconnect_timeout); };
  status = co_await with_cleanup(list_and_remove(l, admin, g, lists_every_server), disconnect);
}

int clean_target(const std::string& target, const config::job& job, const clean_options& g) {
  const resolved_target where = resolve_target(target);
  if (where.form == any_server_form) {
    throw usage_error(
        "lockmark cannot list the data of a tcp:// target; with the server's own tools, delete the "
        "keys that start with {}lockmark-{}",
        job.prefix, g.runs.size() == 1 ? g.runs.front() + "-" : "");
  }
  const admin_maker make_admin = admin_for(where, job, new_run_id());
  if (!make_admin) {
    throw usage_error("this target keeps no data between runs; give the URL of a running server");
  }
  print_message(fmt::format("Looking for runs on {} and checking whether they are in progress...",
                            where.redacted));
  const real_clock clock;
  loop l{clock};
  const auto admin = make_admin(l);
  int status = 0;
  const bool lists_every_server = where.redacted.starts_with("mysql");
  run_to_end(l, clean_and_disconnect(l, *admin, g, lists_every_server, status));
  return status;
}

int clean_targets(clean_options g) {
  if (!std::ranges::all_of(g.runs, is_run_id)) {
    throw usage_error(
        "--run: expected a run id such as 20261225101500ab12; omit --run to list the ids");
  }
  // Only a job that writes may have a resource.target.
  const auto is_resource_key = [](const std::string& s) { return s.starts_with("resource."); };
  if (std::ranges::any_of(g.set, is_resource_key)) g.set.emplace_back("resource.write=locked");
  const config::job job = job_template("contended").resolve(g);
  g.load.prefix = job.prefix;
  const std::string target = target_for(g.required_target(), false);
  if (job.resource_target.empty()) return clean_target(target, job, g);
  refuse_hidden(job);
  check_resource_target(job.resource_target);
  // A problem with one target must not leave data on the other.
  int status = 0;
  for (const auto& [name, url] :
       {std::pair{"", target}, {"resource.target: ", job.resource_target}}) {
    try {
      status = std::max(status, clean_target(url, job, g));
    } catch (const std::runtime_error& e) {
      print_message(fmt::format("lockmark: {}{}", name, without_logins(e.what())));
      status = 2;
    }
  }
  return status;
}

}  // namespace

command_action clean_command(CLI::App& app, const context& /*unused*/) {
  const auto g = std::make_shared<clean_options>();
  declare_target_argument(app, *g);
  declare_set(app, *g);
  declare_each(app, "--run", g->runs, "ID", "remove only the run with this id (repeatable)");
  app.add_flag("--yes", g->yes, "remove abandoned runs without asking");
  app.footer(
      "Runs in progress are never removed. If standard input is not a terminal, nothing is removed "
      "unless you pass --yes. With --set resource.target=URL, that database is cleaned too.\n\n"
      "Exit status:\n"
      "  0  success\n"
      "  1  a run could not be removed\n"
      "  2  usage error, or the server was unreachable\n\n"
      "Example:\n"
      "  lockmark clean zookeeper://zk1,zk2,zk3/app --yes");
  return checked_action(app, *g, [g] { return clean_targets(*g); });
}

}  // namespace lockmark::cli
