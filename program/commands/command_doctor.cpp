// lockmark doctor: checks a target and tries the lock with two clients, without load.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "harness/base/async/scope.hpp"
#include "harness/base/session_override.hpp"
#include "harness/engine/doctor/diagnosis.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/output/text/style.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/execute.hpp"
#include "runner/execution/resource.hpp"
#include "runner/execution/traces.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/servers/admins.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "runner/servers/transport.hpp"

namespace lockmark::cli {
namespace {

struct doctor_options : command_options {
  std::string job = "contended";
  std::string format = "text";
};

struct doctor_report {
  std::string lock;
  std::string target;  // redacted
  std::vector<std::string> permissions;
  doctor::diagnosis found{};
};

using doctor::check_status;

struct status_label {
  std::string_view json;
  std::string_view text;
  report::tone tone;
};

status_label label_for(check_status status) {
  switch (status) {
    case check_status::ok: return {"ok", "ok", report::tone::good};
    case check_status::warning: return {"warning", "warning", report::tone::doubtful};
    case check_status::failed: return {"failed", "failed", report::tone::bad};
    case check_status::unchecked: break;
  }
  return {"unchecked", "not tested", report::tone::plain};
}

std::string checklist_text(const doctor::checklist& checks, std::size_t width,
                           const report::style& style) {
  constexpr std::size_t name_width = 12;
  constexpr std::size_t narrowest_detail = 30;
  std::size_t status_width = 0;
  for (const auto& c : checks) {
    status_width = std::max(status_width, label_for(c.status).text.size() + 2);
  }
  const std::size_t indent = status_width + name_width;
  const std::size_t detail_width = std::max(width, indent + narrowest_detail) - indent;
  std::string text;
  for (const auto& c : checks) {
    const status_label label = label_for(c.status);
    const std::string status = fmt::format("{:<{}}", label.text, status_width);
    const std::vector<std::string> lines = report::wrapped(c.detail, detail_width);
    text += fmt::format("{}{:<{}}{}\n", style.paint(status, label.tone), c.name, name_width,
                        fmt::join(lines, "\n" + std::string(indent, ' ')));
  }
  return text;
}

std::string_view doctor_conclusion(const doctor::checklist& checks) {
  if (count_of(checks, check_status::failed) > 0) return "Fix the failed checks before a run.";
  if (count_of(checks, check_status::warning) > 0) {
    return "A run is possible, but the warnings may affect its result.";
  }
  if (count_of(checks, check_status::unchecked) > 0) {
    return "No problems found, but the server did not allow every check.";
  }
  return "No problems found.";
}

// Details wrap at `width` columns. Permission commands do not, so that they can be pasted.
std::string doctor_text(const doctor_report& r, std::size_t width, const report::style& style) {
  std::string text = fmt::format("{} on {}\n", r.lock, r.target);
  for (const auto& [name, value] : r.found.server)
    text += fmt::format("  {:<32} {}\n", name, value);
  text += "\n" + checklist_text(r.found.checks, width, style);
  if (!r.permissions.empty()) {
    text += fmt::format(
        "\n"
        "Minimum privileges for {}:\n  {}\n",
        r.lock, fmt::join(r.permissions, "\n  "));
  }
  return fmt::format("{}\n{}\n", text, doctor_conclusion(r.found.checks));
}

std::string doctor_json(const doctor_report& r) {
  using document = nlohmann::ordered_json;
  document all{{"lock", r.lock},
               {"target", r.target},
               {"server", document::object()},
               {"checks", document::array()},
               {"permissions", r.permissions}};
  for (const auto& [name, value] : r.found.server) all["server"][name] = value;
  for (const auto& c : r.found.checks) {
    all["checks"].push_back(
        {{"name", c.name}, {"status", label_for(c.status).json}, {"detail", c.detail}});
  }
  return all.dump(2, ' ', false, document::error_handler_t::replace) + "\n";
}

// Fills in the parts of `what` that depend on the target, and runs its checks.
doctor::diagnosis diagnose_on(const resolved_target& where, const config::job& job,
                              doctor::subject& what) {
  const real_clock clock;
  loop l{clock};
  const admin_maker make_admin = admin_for(where, job, what.run_names.run);
  what.admin = make_admin ? make_admin(l) : nullptr;
  what.target = where.redacted;
  doctor::diagnosis found;
  run_to_end(l, doctor::diagnose(l, what, found));
  return found;
}

// Adds the checks of the database that has the job's rows, unless the lock has them.
void diagnose_resource(const resolved_target& lock_is, const lock_kind& lock,
                       const driver& lock_driver, const config::job& job, doctor_report& r) {
  const std::string target = resource_target_of(job, lock, lock_is);
  const resolved_target second = target.empty() ? resolved_target{} : resolve_target(target);
  const resolved_target& where = target.empty() ? lock_is : second;
  const names run_names{new_run_id(), {}, job.prefix};
  const auto rows = make_resource(job, lock, where.url, run_names.run);
  if (!rows) return;
  doctor::subject what{.lock = *rows,
                       .run_names = run_names,
                       .load = run::demand_on_resource(job, lock_is.redacted, where.redacted),
                       .has_only_rows = true};
  const doctor::diagnosis found = diagnose_on(where, job, what);
  r.found.server.emplace_back("resource.target", where.redacted);
  for (const auto& [name, value] : found.server)
    r.found.server.emplace_back("resource." + name, value);
  for (const doctor::check_result& check : found.checks)
    r.found.checks.push_back({"resource", check.status, check.detail});
  if (const auto few = run::judge_shared_descriptors(job, lock_driver))
    r.found.checks.push_back({"resource", doctor::check_status::failed, few->sentence});
  if (!r.found.setup_error) r.found.setup_error = found.setup_error;
  for (std::string& grant : rows->permissions()) {
    if (std::ranges::count(r.permissions, grant) == 0) r.permissions.push_back(std::move(grant));
  }
}

doctor_report diagnose_target(const catalogue& known, const resolved_target& where,
                              config::job job) {
  const lock_kind& lock = lock_for(known, where, job);
  option_values options = lock_options(lock, job);
  std::string url = where.url;
  const bool is_plain = backend_of(lock.name) == "exec" && settle_transport(url, options);
  if (job.writes()) run::check_fit(job, lock, known.workload(known.natural_workload(lock, job)));
  const names one_key{new_run_id(), {"k0"}, job.prefix};
  const auto lock_driver =
      lock.make({url, one_key, options, "", stock_of(job), job.session_timeout});
  doctor::subject what{.lock = *lock_driver,
                       .run_names = one_key,
                       .load = run::demand_of(job),
                       .plan = {.run_id = one_key.run,
                                .has = lock.has,
                                .promises = lock.promises,
                                .holders = lock.holders == nullptr ? 1 : lock.holders(options),
                                .with_readers = job.read_share > 0,
                                .session_timeout = job.session_timeout},
                       .client_declares_features = is_own_client(lock.name),
                       .is_external_client = backend_of(lock.name) == "exec",
                       .stand_in = stand_in_for(known, where, job),
                       .has_only_rows = lock.rows == row_place::only_rows};
  doctor_report r{std::string(lock.name), where.redacted, {}};
  r.found = diagnose_on(where, job, what);
  if (is_plain) r.found.server.emplace_back(session_fact::transport, session_fact::plain_text);
  r.permissions = lock_driver->permissions();
  diagnose_resource(where, lock, *lock_driver, job, r);
  if (where.form != any_server_form) return r;
  for (doctor::check_result& check : r.found.checks) {
    if (check.status != doctor::check_status::ok) continue;
    if (check.name == "settings")
      check.detail =
          "the adapter supports the job; the server's own settings are unknown to lockmark";
    if (check.name == "clean-up") check.detail = "the adapter was asked to remove the test data";
  }
  return r;
}

// The privileges stay if a check failed, because granting them may be the fix.
void remove_details(doctor_report& r) {
  r.found.server.clear();
  if (count_of(r.found.checks, doctor::check_status::failed) == 0) r.permissions.clear();
}

int examine(const context& c, const doctor_options& g) {
  interrupts();  // the checks are short, so Ctrl-C lets them finish and clean up
  const job_template source(g.job);
  const config::job job = job_with_lock(c.known, source, g);
  report_unused(unused_settings(source, g, job), g);
  preview_trace(job);
  const std::string target = target_for(g.required_target(), is_own_client(job.lock));
  doctor_report r = diagnose_target(c.known, resolve_target(target), job);
  if (g.format == "text" && is_brief(stdout, g.output.verbose)) remove_details(r);
  const std::size_t width =
      isatty(STDOUT_FILENO) != 0 ? width_of(stdout) : std::numeric_limits<int>::max();
  print_result(g.format == "json" ? doctor_json(r)
                                  : doctor_text(r, width, style_of(screen_of(stdout))));
  if (r.found.setup_error) std::rethrow_exception(r.found.setup_error);
  return count_of(r.found.checks, doctor::check_status::failed) > 0 ? 1 : 0;
}

}  // namespace

command_action doctor_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<doctor_options>();
  declare_target_argument(app, *g);
  declare(app, "--job", g->job, "JOB", "check that the servers can run this job");
  declare_locks(app, *g, how_many::one);
  declare_load(app, *g);
  declare_set(app, *g);
  declare_format(app, g->format, "output format", {"text", "json"});
  app.add_flag("--verbose", g->output.verbose,
               "also print the server's settings and the minimum privileges");
  app.footer(
      "The checks include acquiring and releasing the lock with two clients.\n\n"
      "Exit status:\n"
      "  0  no check failed\n"
      "  1  a check failed\n"
      "  2  usage error, or the server was unreachable\n\n"
      "Example:\n"
      "  lockmark doctor redis://10.0.0.1:6379 --lock redis/redisson --prefix app:");
  return checked_action(app, *g, [c, g] { return examine(c, *g); });
}

}  // namespace lockmark::cli
